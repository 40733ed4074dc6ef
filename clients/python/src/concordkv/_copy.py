"""Local copies of a range.

In a sharded keyspace, a load takes a snapshot, opens a watch after it, and scans it. Otherwise, and if the members have
no snapshots, it opens a watch, scans the range, and skips the events that the scan has shown. After each failure of the
watch, the copy is loaded again.
"""

import asyncio
import inspect
import logging
import threading
from collections.abc import Callable
from contextlib import suppress

from grpc import StatusCode

from ._backoff import jitter
from ._calls import Calls
from ._errors import ClosedError, CompactedError, ConcordError, RejectedError
from ._keys import Data, KeyRange, KeyValue, to_bytes
from ._resource import Resource
from ._router import abandon
from ._scan import pages, take_snapshot
from ._watch import AsyncWatch, Event, open_watch

MAX_COPY_BYTES = 64 << 20

_MAX_FIRST_LOADS = 3
_MIN_PAUSE_SECONDS = 0.1
_MAX_PAUSE_SECONDS = 10


class AsyncLocalCopy(Resource):
    """The pairs of a range in memory, which follow their changes. Any thread may read them."""

    _watch: AsyncWatch

    def __init__(self, calls: Calls, keys: KeyRange, max_bytes: int) -> None:
        self._calls = calls
        self._router = calls.router
        self._keys = keys
        self._max_bytes = max_bytes
        self._pairs: dict[bytes, KeyValue] = {}
        self._bytes = 0
        self._scanned = 0
        """The revision of the scan; 0 in a sharded keyspace."""
        self._changing = threading.Lock()
        self._stale: ConcordError | None = None
        self._closed = False
        self._listeners: list[Callable[[list[Event]], object]] = []
        self._unreported: dict[bytes, Event] = {}
        """One event for each key, so a slow listener needs no growing queue."""
        self._news = asyncio.Event()
        self._tasks: list[asyncio.Task[None]] = []

    def get(self, key: Data) -> KeyValue | None:
        """Returns a pair without a call. A key outside of the range is an error."""
        if (name := to_bytes(key)) not in self._keys:
            raise ValueError(f"{name!r} is outside of the range of this copy: give the whole key, with its prefix")
        self._router.require_own_process()
        with self._changing:
            return self._pairs.get(name)

    def pairs(self) -> list[KeyValue]:
        """Returns all pairs of one moment, in the order of their keys."""
        self._router.require_own_process()
        with self._changing:
            pairs = [*self._pairs.values()]
        return sorted(pairs, key=lambda pair: pair.key)

    @property
    def stale(self) -> bool:
        """Whether the copy does not follow the changes at the moment."""
        return self.stale_reason is not None

    @property
    def stale_reason(self) -> ConcordError | None:
        try:
            self._router.require_own_process()
        except ClosedError as error:
            return error
        return self._stale

    def add_listener(self, listener: Callable[[list[Event]], object]) -> None:
        """Calls a function or coroutine function after changes, with one event for each changed key.

        The changes during a call are reported together. The list is empty if only `stale` has changed.
        """
        self._router.require_own_process()
        self._listeners.append(listener)

    async def close(self) -> None:
        """Ends the watch. The copy keeps its pairs, and is stale."""
        if not self._router.inherited:
            self._end("the copy is closed")

    def _end(self, reason: str) -> None:
        if not self._closed:
            self._closed, self._stale = True, ClosedError(reason)
            self._watch._receiver.stop()
            abandon(*self._tasks)

    async def _open(self) -> None:
        for _ in range(_MAX_FIRST_LOADS - 1):
            with suppress(CompactedError):
                await self._load()
                break
        else:
            await self._load()
        self._tasks = [self._router.spawn(self._follow()), self._router.spawn(self._notify())]
        self._tasks[0].add_done_callback(lambda _: self._end("the client is closed"))

    async def _snapshot(self) -> str | None:
        """An ordinary keyspace needs none: its scan shows one revision."""
        try:
            return await take_snapshot(self._calls, self._keys) if await self._calls.sharded() else None
        except RejectedError as error:
            if error.code != StatusCode.UNIMPLEMENTED:
                raise
            return None

    async def _load(self) -> None:
        snapshot = await self._snapshot()
        watch = await open_watch(self._calls, self._keys, snapshot)
        pairs: dict[bytes, KeyValue] = {}
        size = scanned = 0
        try:
            async for page in pages(self._calls, self._keys, snapshot=snapshot):
                scanned = scanned or page.revision
                pairs.update((pair.key, pair) for pair in page.pairs)
                self._require_room(size := size + sum(map(_size, page.pairs)))
        except BaseException:
            watch._receiver.stop()
            raise
        with self._changing:
            old, self._pairs = self._pairs, pairs
        self._watch, self._bytes, self._scanned = watch, size, 0 if watch._receiver.cursor.positions else scanned
        watch._receiver.observer = self._set_stale
        if self._listeners:
            for key in old.keys() - pairs.keys():
                self._report(Event("delete", KeyValue(key, b"", 0, 0, 0, 0), old[key]))
            for pair in pairs.values():
                self._report(Event("put", pair, old.get(pair.key)))
        self._set_stale(watch.interruption)

    async def _follow(self) -> None:
        pause, loaded = _MIN_PAUSE_SECONDS, True
        while True:
            try:
                if not loaded:
                    await self._load()
                async for events in self._watch:
                    self._apply(events)
                    pause = _MIN_PAUSE_SECONDS
            except Exception as error:  # a function for the password can raise anything
                self._watch._receiver.stop()
                self._set_stale(error if isinstance(error, ConcordError) else ConcordError(repr(error)))
            await asyncio.sleep(jitter(pause))
            pause, loaded = min(2 * pause, _MAX_PAUSE_SECONDS), False

    def _apply(self, events: list[Event]) -> None:
        changes: dict[bytes, Event] = {}
        for event in events:
            stored = self._pairs.get(event.pair.key)
            if event.pair.mod_revision > max(self._scanned, stored.mod_revision if stored else 0):
                changes[event.pair.key] = Event(event.type, event.pair, stored)
        size = self._bytes + sum(_size(_result(each)) - _size(each.previous) for each in changes.values())
        self._require_room(size)
        self._bytes = size
        with self._changing:
            for key, change in changes.items():
                if change.type == "put":
                    self._pairs[key] = change.pair
                else:
                    self._pairs.pop(key, None)
        if self._listeners:
            for change in changes.values():
                self._report(change)

    def _require_room(self, size: int) -> None:
        if size > self._max_bytes:
            raise ConcordError(f"the range has more than {self._max_bytes} bytes: raise max_bytes, or copy fewer keys")

    def _set_stale(self, reason: ConcordError | None) -> None:
        if not self._closed:
            if (reason is None) != (self._stale is None):
                self._news.set()
            self._stale = reason

    def _report(self, event: Event) -> None:
        if earlier := self._unreported.pop(event.pair.key, None):
            event = Event(event.type, event.pair, earlier.previous)
        if _result(event) != event.previous:
            self._unreported[event.pair.key] = event
            self._news.set()

    async def _notify(self) -> None:
        while await self._news.wait():
            self._news.clear()
            events, self._unreported = self._unreported, {}
            for listener in self._listeners[:]:
                try:
                    if inspect.isawaitable(result := listener([*events.values()])):
                        await result
                except Exception, SystemExit:
                    logging.getLogger("concordkv").exception("a listener of a local copy has failed")


async def open_copy(calls: Calls, keys: KeyRange, max_bytes: int) -> AsyncLocalCopy:
    if not isinstance(keys, KeyRange):
        raise TypeError(f"a local copy takes a range: use prefix({keys!r})")
    if not max_bytes > 0:
        raise ValueError(f"max_bytes is {max_bytes}: give a positive number")
    copy = AsyncLocalCopy(calls, keys, max_bytes)
    await copy._open()
    return copy


def _result(event: Event) -> KeyValue | None:
    return event.pair if event.type == "put" else None


def _size(pair: KeyValue | None) -> int:
    return len(pair.key) + len(pair.value) if pair else 0
