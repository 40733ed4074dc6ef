"""Runs the code for asyncio on one background thread, so leases are renewed while a caller blocks."""

import asyncio
import functools
import os
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator
from typing import Concatenate, Generic, ParamSpec, Self, TypeVar

from ._member import T
from ._resource import R

P = ParamSpec("P")
Inner = TypeVar("Inner")

_MAX_ITEMS_PER_SWITCH = 1000
_THREAD = "concordkv-client"
_starting = threading.Lock()


@functools.cache
def _start_loop() -> tuple[asyncio.AbstractEventLoop, int]:
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, name=_THREAD, daemon=True).start()
    return loop, os.getpid()


def wait(work: Awaitable[T]) -> T:
    """Blocks until `work` is done. An interrupt cancels it."""
    with _starting:
        loop, owner = _start_loop()
    if owner != os.getpid():
        raise RuntimeError("gRPC does not survive a fork: make the first call after it, or spawn the process")
    if threading.current_thread().name == _THREAD:
        raise RuntimeError("a generator among the arguments of a call uses the client: pass a list")

    async def run() -> T:
        return await work

    future = asyncio.run_coroutine_threadsafe(run(), loop)
    try:
        return future.result()
    finally:
        future.cancel()


def iterate(items: AsyncGenerator[T, None], at_once: int = 1) -> Iterator[T]:
    """An abandoned generator needs no care: its loop closes it."""

    async def take() -> list[T]:
        taken = []
        async for item in items:
            taken.append(item)
            if len(taken) == at_once:
                break
        return taken

    while taken := wait(take()):
        yield from taken


class Blocking(Generic[Inner]):
    def __init__(self, inner: Inner) -> None:
        self._inner = inner


class BlockingResource(Blocking[R]):
    def close(self) -> None:
        wait(self._inner.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *failure: object) -> None:
        self.close()


def blocking(method: Callable[Concatenate[Inner, P], Awaitable[T]]) -> Callable[Concatenate[Blocking[Inner], P], T]:
    """Returns the blocking form of a method, with its signature and its documentation."""

    @functools.wraps(method)
    def call(self: Blocking[Inner], /, *args: P.args, **kwargs: P.kwargs) -> T:
        return wait(method(self._inner, *args, **kwargs))

    return call


def iterating(
    method: Callable[Concatenate[Inner, P], AsyncGenerator[T, None]], at_once: int = _MAX_ITEMS_PER_SWITCH
) -> Callable[Concatenate[Blocking[Inner], P], Iterator[T]]:
    @functools.wraps(method)
    def call(self: Blocking[Inner], /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        return iterate(method(self._inner, *args, **kwargs), at_once)

    return call
