"""A light replacement of `asyncio.Event` with `asyncio.timeout`, for the waits of each call and each watch."""

import asyncio
import math
import time


class Notifier:
    __slots__ = ("_waiters",)

    def __init__(self) -> None:
        self._waiters: list[asyncio.Future[bool]] = []

    def notify(self) -> None:
        for waiter in self._waiters:
            _wake(waiter, True)

    async def wait(self, deadline: float = math.inf) -> bool:
        """Waits for the next notification. Returns false at the `deadline`, which is a monotonic time."""
        loop = asyncio.get_running_loop()
        waiter: asyncio.Future[bool] = loop.create_future()
        self._waiters.append(waiter)
        timer = loop.call_later(deadline - time.monotonic(), _wake, waiter, False) if deadline < math.inf else None
        try:
            return await waiter
        finally:
            self._waiters.remove(waiter)
            if timer:
                timer.cancel()


def _wake(waiter: asyncio.Future[bool], notified: bool) -> None:
    if not waiter.done():
        waiter.set_result(notified)
