"""Lets the transactions of one client take turns at hot keys, since concurrent runs would only conflict.

After a conflict, the keys that the run has both read and written join a group with a FIFO queue. A transaction enters
the queue before its rerun, or in its first run before it reads such a key. It holds at most one turn, so there is no
deadlock. Turns only save runs: a commit checks its reads in any case. `clients/contract/turns.tsv` has the rules.
"""

import asyncio
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field

from ._keys import KeyRange

type ScopedKey = tuple[str, bytes]
"""A key with the name of its keyspace."""

_MAX_GROUP_KEYS = 16
_MAX_KEYS = 1000
_MEMORY_SECONDS = 5
_MAX_HOLD_SECONDS = 1
_MAX_GUESS_SECONDS = 0.1
"""The time after which first runs pass a holder that has not written."""
_MAX_NESTING = 16

_enclosing: ContextVar[tuple[object, ...]] = ContextVar("enclosing", default=())


@contextmanager
def inside_block(owner: object) -> Iterator[None]:
    """Keeps nested transactions from waiting for the turn of `owner`."""
    token = _enclosing.set((*_enclosing.get(), owner)[-_MAX_NESTING:])  # tasks inherit it, and can start further ones
    try:
        yield
    finally:
        _enclosing.reset(token)


@dataclass(eq=False)
class _Group:
    keys: set[ScopedKey] = field(default_factory=set)
    queue: deque[Turn] = field(default_factory=deque)
    """The holder is first."""
    held_since: float = 0


@dataclass
class _HotKey:
    key: ScopedKey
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
                self._keys[key] = hot = _HotKey(key, known.group if known else group, self.clock() + _MEMORY_SECONDS)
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
    """The place of one transaction in a queue. Its waits end after half of `timeout`; with 0, it takes no turn."""

    def __init__(self, hot_keys: HotKeys, timeout: float, owner: object = None) -> None:
        self._hot_keys = hot_keys
        self._deadline = hot_keys.clock() + timeout / 2 if timeout else None
        self._owner = owner
        self._group: _Group | None = None
        self._guess: ScopedKey | None = None
        """The key for which the first run has entered the queue, until it writes a key of the group."""
        self._may_guess = True
        self._changed = asyncio.Event()

    async def before_read(self, keyspace: str, keys: KeyRange) -> bool:
        """Takes the turn at the first hot key of a first run. Returns whether another transaction held it."""
        if not self._may_guess or not (hot := self._hot_keys.find(keyspace, keys)):
            return False
        self._may_guess, busy = False, bool(hot.group.queue)
        await self._acquire(hot.group, hot.key)
        return busy

    async def after_conflict(self, contended: list[ScopedKey]) -> bool:
        """Returns whether this call has taken the turn, which replaces the pause before the rerun."""
        self._may_guess = False
        group = self._hot_keys.note_conflict(contended)
        self.wrote(contended)
        return group is not None and self._group is None and await self._acquire(group, None)

    def wrote(self, keys: Iterable[ScopedKey]) -> None:
        if self._guess and self._group and not self._group.keys.isdisjoint(keys):
            self._guess = None

    def end(self, written: Iterable[ScopedKey]) -> None:
        self.wrote(written)
        if self._guess and self._group and self._group.queue[0] is self:
            if hot := self._hot_keys.find(self._guess[0], KeyRange(self._guess[1])):
                hot.delays_first_runs = False
            for waiter in [each for each in self._group.queue if each is not self and each._guess == self._guess]:
                waiter._leave()
        self._may_guess = False
        self._leave()

    async def _acquire(self, group: _Group, guess: ScopedKey | None) -> bool:
        if self._deadline is None:
            return False
        clock = self._hot_keys.clock
        self._group, self._guess = group, guess
        if not group.queue:
            group.held_since = clock()
        group.queue.append(self)
        try:
            while self._group and (holder := group.queue[0]) is not self:
                hold = _MAX_GUESS_SECONDS if guess and holder._guess else _MAX_HOLD_SECONDS
                seconds = min(self._deadline, group.held_since + hold) - clock()
                if seconds <= 0 or holder._owner in _enclosing.get():
                    self._leave()
                    break
                self._changed.clear()
                with suppress(TimeoutError):
                    async with asyncio.timeout(min(seconds, _MAX_GUESS_SECONDS)):  # the next holder can have that limit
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
        self._group = self._guess = None
        self._changed.set()
        if held and group.queue:
            group.held_since = self._hot_keys.clock()
            group.queue[0]._changed.set()
