"""Forks and threads."""

import asyncio
import contextvars
import os
import socket
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress

_forks = 0
_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def this_process() -> tuple[int, int]:
    """Differs from the value of each ancestor, also if the system has reused its id."""
    return os.getpid(), _forks


def private_socket(family: int) -> socket.socket:
    """Returns a socket that no forked child can read, write or keep open."""
    _sockets.add(created := socket.socket(family))
    created.setblocking(False)
    return created


def _leave_parent() -> None:
    global _forks
    _forks += 1
    # The inherited objects close their descriptors later, so the numbers must stay in use.
    with open(os.devnull, "rb") as nothing:
        for inherited in _sockets:
            if inherited.fileno() >= 0:
                os.dup2(nothing.fileno(), inherited.fileno(), inheritable=False)
    _sockets.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_parent)


async def in_thread[T](function: Callable[[], T]) -> T:
    """Runs a function that may block. Unlike `asyncio.to_thread`, it delays neither other work nor the exit."""
    loop, done = asyncio.get_running_loop(), asyncio.Event()
    outcome: list[T] = []
    failure: list[BaseException] = []

    def run() -> None:
        try:
            outcome.append(function())
        except BaseException as error:
            failure.append(error)
        with suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(done.set)

    threading.Thread(target=contextvars.copy_context().run, args=(run,), name="concordkv-call", daemon=True).start()
    await done.wait()
    if failure:
        raise failure[0]
    return outcome[0]
