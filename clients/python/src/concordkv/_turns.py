"""Lets the transactions of one client take turns at hot keys, since concurrent runs would only conflict.

After a conflict, the keys that the run has both read and written join a group with a FIFO queue. A transaction enters
the queue before its rerun, or in its first run before it reads such a key. It holds at most one turn, so there is no
deadlock. Turns only save runs: a commit checks its reads in any case.
"""

import asyncio
import time
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TypeAlias

from ._keys import KeyRange

ScopedKey: TypeAlias = tuple[str, bytes]
"""A key with the name of its keyspace."""

_MAX_GROUP_KEYS = 16
_MAX_KEYS = 1000
_MEMORY_SECONDS = 5
_MAX_HOLD_SECONDS = 1


@dataclass(eq=False)
class _Group:
    keys: set[ScopedKey] = field(default_factory=set)
    queue: deque["Turn"] = field(default_factory=deque)
    """The holder is first."""
    held_since: float = 0


@dataclass
class _HotKey:
    group: _Group
    expiry: float
    delays_first_runs: bool = True


class HotKeys:
    """The keys of recent conflicts, on one event loop."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.clock = clock
        self._keys: dict[ScopedKey, _HotKey] = {}
        """In the order of their last conflicts."""

    def note_conflict(self, keys: list[ScopedKey]) -> _Group | None:
        """Returns the group of the keys."""
        self._evict()
        group = next((self._keys[key].group for key in keys if key in self._keys), None) or _Group()
        for key in keys:
            if (known := self._keys.pop(key, None)) or len(group.keys) < _MAX_GROUP_KEYS:
                self._keys[key] = hot = _HotKey(known.group if known else group, self.clock() + _MEMORY_SECONDS)
                hot.group.keys.add(key)
        self._evict()
        return group if keys else None

    def find(self, keyspace: str, keys: KeyRange) -> _HotKey | None:
        """Returns a key of the range for which first runs wait."""
        self._evict()
        names = [each for each in self._keys if each[0] == keyspace and each[1] in keys] if keys.end else []
        found = map(self._keys.get, names or [(keyspace, keys.start)])
        return next((hot for hot in found if hot and hot.delays_first_runs), None)

    def _evict(self) -> None:
        while self._keys:
            key, hot = next(iter(self._keys.items()))
            if len(self._keys) <= _MAX_KEYS and self.clock() < hot.expiry:
                return
            del self._keys[key]
            hot.group.keys.remove(key)


class Turn:
    """The place of one transaction in a queue. Each wait lasts at most `patience` seconds; with 0, it takes no turn."""

    def __init__(self, hot_keys: HotKeys, patience: float) -> None:
        self._hot_keys = hot_keys
        self._patience = patience
        self._group: _Group | None = None
        self._guess: _HotKey | None = None
        """The key for which the first run has taken the turn."""
        self._may_guess = True
        self._changed = asyncio.Event()

    async def before_read(self, keyspace: str, keys: KeyRange) -> bool:
        """Takes the turn at the first hot key of a first run. Returns whether another transaction held it."""
        if not self._may_guess or not (hot := self._hot_keys.find(keyspace, keys)):
            return False
        self._may_guess, busy = False, bool(hot.group.queue)
        if await self._acquire(hot.group):
            self._guess = hot
        return busy

    async def after_conflict(self, contended: list[ScopedKey]) -> bool:
        """Returns whether this call has taken the turn, which replaces the pause before the rerun."""
        self._may_guess = False
        group = self._hot_keys.note_conflict(contended)
        if self._guess and not self._guess.group.keys.isdisjoint(contended):
            self._guess = None
        return group is not None and self._group is None and await self._acquire(group)

    def end(self, written: Iterable[ScopedKey]) -> None:
        if self._guess and self._guess.group.keys.isdisjoint(written):
            self._guess.delays_first_runs = False
        self._guess, self._may_guess = None, False
        self._leave()

    async def _acquire(self, group: _Group) -> bool:
        if not self._patience:
            return False
        clock = self._hot_keys.clock
        self._group, deadline = group, clock() + self._patience
        if not group.queue:
            group.held_since = clock()
        group.queue.append(self)
        try:
            while self._group and group.queue[0] is not self:
                if (seconds := min(deadline, group.held_since + _MAX_HOLD_SECONDS) - clock()) <= 0:
                    self._leave()
                    break
                self._changed.clear()
                with suppress(TimeoutError):
                    async with asyncio.timeout(seconds):
                        await self._changed.wait()
        except asyncio.CancelledError:
            self._leave()
            raise
        return self._group is not None

    def _leave(self) -> None:
        if not (group := self._group):
            return
        held = group.queue[0] is self
        group.queue.remove(self)
        self._group = None
        self._changed.set()
        if held and group.queue:
            group.held_since = self._hot_keys.clock()
            group.queue[0]._changed.set()
