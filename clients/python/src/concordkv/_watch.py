"""Watches that continue at another member.

Each watch receives its events ahead of its reader, and resumes whenever its stream ends. So a busy reader does not let
a compaction overtake its watch. With too many unread events, the watch ends at the member. It resumes when the reader
has taken half of them. A watch has a task only while it reconnects.
"""

import asyncio
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Literal, Self

from grpc import StatusCode

from ._backoff import backoff
from ._calls import Calls
from ._cursor import Cursor, parse_cursor
from ._errors import (
    CompactedError,
    ConcordError,
    ForeignCursorError,
    RejectedError,
    UnreachableError,
    is_unclear,
    refuses_token,
    with_restart_advice,
)
from ._history import History
from ._keys import KeyRange, KeyValue, to_pair
from ._notifier import Notifier
from ._resource import Resource
from ._watch_streams import Response, WatchCall
from .proto.concord import store_pb2
from .proto.concord.store_pb2 import WatchRangeRequest, WatchRangeResponse
from .proto.etcd import kv_pb2
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest, WatchCreateRequest, WatchResponse

MAX_UNREAD_BYTES = 4 << 20
# The memory of a decoded list beyond its encoded size.
_LIST_BYTES = 1024


@dataclass(frozen=True, slots=True)
class Event:
    type: Literal["put", "delete"]
    pair: KeyValue
    """After a deletion, it has only the key and `mod_revision`."""
    previous: KeyValue | None


class AsyncWatch(Resource):
    """Yields lists of events, for one reader. A list has complete revisions; no event is missed or repeated.

    It also ends when the program has no reference to it any more.
    """

    def __init__(self, receiver: _Receiver) -> None:
        self._receiver = receiver

    @property
    def cursor(self) -> str:
        """The position behind the last list. `watch(keys, after=cursor)` continues there, also in another process."""
        return str(self._receiver.cursor)

    @property
    def interruption(self) -> ConcordError | None:
        """The reason why no member serves the watch at the moment."""
        return self._receiver.interruption

    def __del__(self) -> None:
        self._receiver.router.finalize(self._receiver.stop)

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> list[Event]:
        return [_to_event(each) for each in await self._receiver.take()]

    async def close(self) -> None:
        """Ends the iteration, also for a waiting reader."""
        self._receiver.stop()


class _Receiver:
    """The state of a watch. It has no reference to the `AsyncWatch`, so a forgotten one is finalized."""

    def __init__(self, calls: Calls, keys: KeyRange, start: Cursor, previous: bool) -> None:
        self.router = calls.router
        self.interruption: ConcordError | None = None
        self.observer: Callable[[ConcordError | None], None] = _ignore
        self.history = History(name=start.history)
        self.cursor, self._received = start, Cursor(start.next_revision, start.positions.values())
        self._calls, self._keys, self._previous = calls, keys, previous
        self._unread: list[tuple[Sequence[kv_pb2.Event], Cursor, int]] = []
        """The lists, each with its progress and its bytes."""
        self._unread_bytes = self._incomplete_bytes = 0
        self._fragments: list[kv_pb2.Event] = []
        self._failure: Exception | None = None
        self._changed = Notifier()
        self._call: WatchCall | None = None
        self._task: asyncio.Task[None] | None = None
        self._closed = self._paused = False
        self._retries = 0
        self._attempted = time.monotonic()

    async def take(self) -> Sequence[kv_pb2.Event]:
        while not self._closed:
            self.router.require_open()
            if self._unread:
                events, progress, size = self._unread.pop(0)
                self.cursor.advance(progress)
                self._unread_bytes -= size
                self._paused &= self._unread_bytes > MAX_UNREAD_BYTES / 2
                self._resume()
                return events
            if failure := self._failure:
                self._failure = None  # a further read tries again
                raise failure
            self._resume()
            await self._changed.wait()
        raise StopAsyncIteration

    def stop(self) -> None:
        self._closed = True
        self._unread.clear()
        if not self.router.inherited:
            self._disconnect()
            self._changed.notify()
            if self._task:
                self._task.cancel()

    @property
    def _needs_call(self) -> bool:
        return not (self._call or self._paused or self._failure or self._closed)

    def _resume(self) -> None:
        if self._needs_call and (not self._task or self._task.done()):
            self._task = self.router.spawn(self._reconnect())
            self._task.add_done_callback(self._reconnected)

    def _reconnected(self, task: asyncio.Task[None]) -> None:
        if task is self._task:
            self._task = None
        self._changed.notify()

    def _drain(self) -> None:
        """Handles a change of the call."""
        cancelled = self._call and self._call.stream.cancelled
        try:
            while self._call and self._call.ready:
                if self._unread_bytes > MAX_UNREAD_BYTES:
                    self._paused = True
                    self._disconnect()
                else:
                    self._receive(self._call)
            if self._call:
                self._interrupt(self._call.stream.interruption)
        except Exception as error:
            self._fail(error)
        if cancelled:
            self._changed.notify()  # only a reader may resume it: a new task could outlive its event loop
        else:
            self._resume()

    def _fail(self, error: Exception) -> None:
        self._failure = error
        self._disconnect()
        self._changed.notify()

    def _interrupt(self, reason: ConcordError | None) -> None:
        self.interruption = reason
        self.observer(reason)

    def _advance(self, progress: Cursor, events: Sequence[kv_pb2.Event] = ()) -> None:
        """The cursor of the reader gets the progress with the last unread list."""
        self._received.advance(progress)
        if events:
            self._unread.append((events, progress, size := self._incomplete_bytes + _LIST_BYTES))
            self._unread_bytes += size
            self._changed.notify()
        else:
            (self._unread[-1][1] if self._unread else self.cursor).advance(progress)
        self._incomplete_bytes = 0

    async def locate(self) -> None:
        """Turns the revision of a range in one shard into a position, which stays valid after a split."""
        if self.cursor.next_revision and self._keys.end and await self._calls.sharded():
            call = await self._open_shards()
            first = call.peek()
            call.close()
            # Members reject a revision for several shards.
            if isinstance(first, WatchRangeResponse) and len(first.cursor) == 1:
                first.cursor[0].revision = max(1, self.cursor.next_revision - 1)
                self._advance(Cursor(positions=first.cursor))

    async def connect(self) -> None:
        try:
            call = await self._open()
        except RejectedError as error:
            if self.history.name and not error.temporary:  # a new keyspace refuses the cursor of the old one
                with suppress(RejectedError):
                    await self.require_history()
            raise
        first, stream = call.peek(), call.stream
        header = first.header if isinstance(first, WatchResponse) and not stream.member.sharded else None
        if not self.history.admit(stream.call.headers, header):
            call.close()
            await self.require_history()
            raise UnreachableError(f"{stream.member.endpoint.text} has not reached the state of the watch yet")
        self._call, self.cursor.history = call, self.history.name
        self._receive(call)  # the first answer has the position, and no events
        call.listener = self._drain
        self._drain()

    async def _open(self) -> WatchCall:
        start = self._received.next_revision
        if self._received.positions or (not start and await self._calls.sharded()):
            return await self._open_shards()
        create = WatchCreateRequest(key=self._keys.start, range_end=self._keys.end, start_revision=start)
        create.prev_kv, create.progress_notify, create.fragment = self._previous, True, True
        return await self._calls.watch(create, _require_active, self._retries > 0)

    async def _open_shards(self) -> WatchCall:
        span = store_pb2.KeyRange(key=self._keys.start, range_end=self._keys.end)
        request = WatchRangeRequest(range=span, cursor=self._received.positions.values(), prev_kv=self._previous)
        try:
            return await self._calls.watch(request, _require_active, self._retries > 0)
        except CompactedError as error:
            raise _compacted(str(error), error.name) from None
        except RejectedError as error:
            if error.code != StatusCode.OUT_OF_RANGE:
                raise
            raise ForeignCursorError(
                with_restart_advice(error.reason), error.code, error.endpoint, name="FOREIGN_SNAPSHOT"
            ) from None

    async def require_history(self, reached: int = 0) -> None:
        """Tells a lagging member from another history, in which the key may not have `reached` a revision."""
        request = RangeRequest(key=self._keys.start, count_only=True)
        answer, headers = await self._calls.read_with_headers(KV.Range, request)
        sharded = self._received.positions or await self._calls.sharded()
        if self.history.differs(headers, None if sharded else answer.header) or answer.header.revision < reached:
            raise _compacted("the keyspace has another history, as after a restore", "")

    def _disconnect(self) -> None:
        if self._call:
            self._call.close()
        self._call, self._fragments, self._incomplete_bytes = None, [], 0

    async def _reconnect(self) -> None:
        while self._needs_call:
            self._retries += 1
            await asyncio.sleep(self._attempted + backoff(self._retries) - time.monotonic())
            self._attempted = time.monotonic()
            try:
                await self.connect()
                self._retries = 0
            except Exception as error:  # a function for the password can raise anything
                if isinstance(error, ConcordError) and error.temporary:
                    self._interrupt(error)
                else:
                    self._fail(error)

    def _receive(self, call: WatchCall) -> None:
        try:
            message, size = call.take()
        except RejectedError as error:
            self._disconnect()
            if error.code == StatusCode.OUT_OF_RANGE:
                raise _compacted(error.reason, error.name) from None
            if not is_unclear(error) and not refuses_token(error):
                raise
            self._interrupt(error)
            return
        self._interrupt(None)
        self._incomplete_bytes += size
        if isinstance(message, WatchRangeResponse):
            self._advance(Cursor(positions=message.cursor), message.events)
            return
        _require_active(message)
        reached = message.events[-1].kv.mod_revision if message.events else message.header.revision
        self.history.reach(max(message.header.revision, reached))
        self._fragments += message.events
        if message.created:
            self._advance(Cursor(self._received.next_revision or reached + 1))
        elif not message.fragment and (message.events or not self._fragments):
            events, self._fragments = self._fragments, []
            self._advance(Cursor(reached + 1), events)


async def open_watch(
    calls: Calls, keys: KeyRange, after: int | str | None, previous: bool = False, reported: int = 0
) -> AsyncWatch:
    """`reported` is a revision that a member has reported already."""
    start = Cursor() if after is None else parse_cursor(str(after))
    receiver = _Receiver(calls, keys, start, previous)
    if isinstance(after, str) and start.next_revision:  # unlike a revision, a cursor cannot be in the future
        await receiver.require_history(start.next_revision - 1)
    receiver.history.reach(reported)
    await receiver.locate()
    await receiver.connect()
    return AsyncWatch(receiver)


def _ignore(_: ConcordError | None) -> None:
    pass


def _compacted(reason: str, name: str) -> CompactedError:
    return CompactedError(with_restart_advice(reason))._named(name)


def _require_active(message: Response) -> None:
    if isinstance(message, WatchRangeResponse):
        return
    if message.compact_revision:
        reason = "etcdserver: mvcc: required revision has been compacted"
        raise _compacted(f"{reason}; the oldest one is {message.compact_revision}", "COMPACTED")
    if message.canceled:
        raise RejectedError(message.cancel_reason, StatusCode.CANCELLED)


def _to_event(event: kv_pb2.Event) -> Event:
    previous = to_pair(event.prev_kv) if event.HasField("prev_kv") else None
    return Event("put" if event.type == kv_pb2.Event.PUT else "delete", to_pair(event.kv), previous)
