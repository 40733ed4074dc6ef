"""Runs the code for asyncio on one background thread, so leases are renewed while a caller blocks."""

import asyncio
import functools
import sys
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator
from typing import Concatenate, Self

from ._errors import ClosedError
from ._process import this_process
from ._resource import Resource

_MAX_ITEMS_PER_SWITCH = 1000
_THREAD = "concordkv-client"
# The loops of the ancestors stay, so that no finalizer runs their tasks. A lock could stay locked after a fork.
_loops: dict[tuple[int, int], asyncio.AbstractEventLoop] = {}
_closing: set[asyncio.Task[None]] = set()


def _loop() -> asyncio.AbstractEventLoop:
    if (monkey := sys.modules.get("gevent.monkey")) and any(map(monkey.is_module_patched, ("threading", "socket"))):
        raise RuntimeError("Client cannot work after the patches of gevent: use workers with threads or processes")
    if threading.current_thread().name == _THREAD:
        raise RuntimeError("a generator among the arguments of a call uses the client: pass a list")
    if (process := this_process()) not in _loops:
        loop = asyncio.new_event_loop()
        threading.Thread(target=_serve, args=(loop,), name=_THREAD, daemon=True).start()
        if _loops.setdefault(process, loop) is not loop:
            loop.call_soon_threadsafe(loop.stop)
    return _loops[process]


def _serve(loop: asyncio.AbstractEventLoop) -> None:
    loop.run_forever()
    loop.close()


class _Job[T]:
    """Work on the loop for a caller that a signal handler can interrupt at any point.

    A `concurrent.futures.Future` would not do: an interruption can leave it locked, and `cancel` drops its result.
    """

    def __init__(self, work: Awaitable[T]) -> None:
        self._work = work
        try:
            self._loop = _loop()
        except RuntimeError:
            self._drop_work()
            raise
        self._task: asyncio.Task[T] | None = None
        self._running = threading.Lock()
        self._running.acquire()

    def run(self) -> T:
        self._loop.call_soon_threadsafe(self._start)
        self._running.acquire()
        assert self._task
        return self._task.result()

    def abandon(self, undo: Callable[[T], object] = lambda _: None) -> None:
        """Cancels the work. `undo` gets its result on the loop, if there is one all the same."""

        def cancel() -> None:
            if task := self._task:
                task.cancel()
                task.add_done_callback(lambda _: task.cancelled() or task.exception() or undo(task.result()))
            else:
                self._drop_work()

        self._loop.call_soon_threadsafe(cancel)

    def _drop_work(self) -> None:
        """Avoids the warning about a coroutine that was never awaited."""
        self._work.__await__().close()

    def _start(self) -> None:
        async def run(work: Awaitable[T]) -> T:
            return await work

        self._task = self._loop.create_task(run(self._work), eager_start=True)
        self._task.add_done_callback(lambda _: self._running.release())


def wait[T](work: Awaitable[T]) -> T:
    """Blocks until `work` is done. An interruption cancels it."""
    job = _Job(work)
    try:
        return job.run()
    except BaseException:
        job.abandon()
        raise


def wait_opened[R: Resource, T](opening: Awaitable[R], handle: Callable[[R], T]) -> T:
    """As `wait`. After an interruption it closes the resource, which nobody has received."""
    job = _Job(opening)
    try:
        return handle(job.run())
    except BaseException:
        job.abandon(_close_later)
        raise


def _close_later(resource: Resource) -> None:
    _closing.add(task := asyncio.create_task(resource.close()))
    task.add_done_callback(_closing.discard)


def iterate[T](items: AsyncGenerator[T], at_once: int = 1) -> Iterator[T]:
    """An abandoned generator needs no care: its loop closes it."""

    async def take() -> list[T]:
        taken = []
        async for item in items:
            taken.append(item)
            if len(taken) == at_once:
                break
        return taken

    process = this_process()
    while taken := wait(take()):
        yield from taken
        if process != this_process():
            raise ClosedError("this iterator belongs to the parent process: open another one after the fork")


class Blocking[Inner]:
    def __init__(self, inner: Inner) -> None:
        self._inner = inner


class BlockingResource[R: Resource](Blocking[R]):
    def close(self) -> None:
        wait(self._inner.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *failure: object) -> None:
        self.close()


def _forward[Inner, **P, U, T](
    method: Callable[Concatenate[Inner, P], U], finish: Callable[[U], T]
) -> Callable[Concatenate[Blocking[Inner], P], T]:
    """Returns the blocking form of a method, with its signature and its documentation."""

    @functools.wraps(method)
    def call(self: Blocking[Inner], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return finish(method(self._inner, *args, **kwargs))

    return call


def direct[Inner, **P, T](method: Callable[Concatenate[Inner, P], T]) -> Callable[Concatenate[Blocking[Inner], P], T]:
    return _forward(method, lambda result: result)


def blocking[Inner, **P, T](
    method: Callable[Concatenate[Inner, P], Awaitable[T]],
) -> Callable[Concatenate[Blocking[Inner], P], T]:
    return _forward(method, wait)


def iterating[Inner, **P, T](
    method: Callable[Concatenate[Inner, P], AsyncGenerator[T]], at_once: int = _MAX_ITEMS_PER_SWITCH
) -> Callable[Concatenate[Blocking[Inner], P], Iterator[T]]:
    return _forward(method, lambda items: iterate(items, at_once))
