"""Watches that continue at another member."""

import asyncio
import base64
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Literal, Self

from google.protobuf.message import DecodeError
from grpc import StatusCode

from ._calls import Calls, refuses_token
from ._errors import CompactedError, ConcordError, RejectedError
from ._keys import KeyRange, KeyValue, to_pair
from ._member import Stream, is_unclear
from ._resource import Resource
from ._router import COMPACTED
from .proto.concord import store_pb2
from .proto.concord.store import Store
from .proto.concord.store_pb2 import WatchPosition, WatchRangeRequest, WatchRangeResponse
from .proto.etcd import kv_pb2
from .proto.etcd.rpc import Watch
from .proto.etcd.rpc_pb2 import WatchCreateRequest, WatchRequest, WatchResponse

# The time without a message after which the member is checked.
_QUIET_SECONDS = 3
_PAUSE_SECONDS = 0.1
_SHARDS = "shards:"


@dataclass(frozen=True, slots=True)
class Event:
    type: Literal["put", "delete"]
    pair: KeyValue
    """After a deletion, it has only the key and `mod_revision`."""
    previous: KeyValue | None


class AsyncWatch(Resource):
    """Yields lists of events, for one reader. A list has complete revisions; no event is missed or repeated."""

    def __init__(self, calls: Calls, keys: KeyRange, after: int | str | None, previous: bool) -> None:
        self.interruption: ConcordError | None = None
        """The reason why no member serves the watch at the moment."""
        self._calls = calls
        self._keys = keys
        self._previous = previous
        self._next_revision = 0
        self._positions: dict[bytes, WatchPosition] = {}
        self._fragments: list[kv_pb2.Event] = []
        self._stream: Stream[WatchResponse] | Stream[WatchRangeResponse] | None = None
        self._closed = False
        self._heard = 0.0
        self._repair: asyncio.Task[ConcordError | None] | None = None
        if after is not None:
            self._restore(str(after))

    @property
    def cursor(self) -> str:
        """The position behind the last list. `watch(keys, after=cursor)` continues there, also in another process."""
        if not self._positions:
            return str(self._next_revision - 1)
        return (
            _SHARDS + base64.b64encode(WatchRangeRequest(cursor=self._positions.values()).SerializeToString()).decode()
        )

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> list[Event]:
        while not self._closed:
            self._calls.router.require_open()
            if repair := self._repair:
                # It is a task, so that a reader with a short timeout does not begin it again each time.
                if not repair.done():
                    await asyncio.wait([repair])
                self._repair = None
                if not repair.cancelled() and (failure := repair.result()):
                    raise failure
            elif self._stream and await self._stream.ready(self._heard + _QUIET_SECONDS - time.monotonic()):
                if events := self._receive():
                    return [_to_event(each) for each in events]
            elif not self._closed:
                self._repair = self._calls.router.spawn(self._find_member())
        raise StopAsyncIteration

    async def close(self) -> None:
        """Ends the iteration, also for a waiting reader."""
        self._closed = True
        self._disconnect()
        if self._repair:
            self._repair.cancel()

    def _restore(self, cursor: str) -> None:
        with suppress(ValueError, DecodeError):
            if cursor.startswith(_SHARDS):
                self._advance(WatchRangeRequest.FromString(base64.b64decode(cursor.removeprefix(_SHARDS))).cursor)
            else:
                self._next_revision = int(cursor) + 1
        if self._next_revision <= 0 and not self._positions:
            raise ValueError(f"after is {cursor!r}: give a revision, or the cursor of a watch")

    def _advance(self, positions: Sequence[WatchPosition]) -> None:
        self._positions.update((getattr(each, "from"), each) for each in positions)

    async def _connect(self) -> Self:
        start, end = self._keys.start, self._keys.end
        if self._positions or (not self._next_revision and await self._calls.sharded()):
            span = store_pb2.KeyRange(key=start, range_end=end)
            request = WatchRangeRequest(range=span, cursor=self._positions.values(), prev_kv=self._previous)
            self._stream = await self._calls.open(Store.Watch, request)
        else:
            create = WatchCreateRequest(key=start, range_end=end, start_revision=self._next_revision)
            create.prev_kv, create.progress_notify, create.fragment = self._previous, True, True
            self._stream = await self._calls.open(Watch.Watch, WatchRequest(create_request=create), _require_active)
        self.interruption = None
        self._receive()  # the first answer has the position, and no events
        return self

    def _disconnect(self) -> None:
        if self._stream:
            self._stream.close()
        self._stream, self._fragments = None, []

    async def _find_member(self) -> ConcordError | None:
        """Leaves a silent member, and connects if there is no stream. Returns a failure that ends the watch."""
        router = self._calls.router
        try:
            if self._stream:
                present = self._stream.member
                candidates = sorted(router.members, key=lambda member: member is not present)
                found = await router.find(candidates, time.monotonic() + _QUIET_SECONDS, patience=1)
                if found is not present:
                    router.prefer(found)
                    self._disconnect()
            if not self._stream:
                await asyncio.sleep(_PAUSE_SECONDS)
                await self._connect()
            self.interruption = None
        except ConcordError as error:
            if not error.temporary:
                return error
            self.interruption = error
        self._heard = time.monotonic()
        return None

    def _receive(self) -> Sequence[kv_pb2.Event]:
        self._heard = time.monotonic()
        try:
            message = self._stream.take() if self._stream else None
        except RejectedError as error:
            self._disconnect()
            if error.code == StatusCode.OUT_OF_RANGE:
                raise CompactedError(error.reason) from None
            if not is_unclear(error) and not refuses_token(error):
                raise
            self.interruption = error
            return []
        if isinstance(message, WatchRangeResponse):
            self._advance(message.cursor)
            return message.events
        if message is None or message.canceled or message.compact_revision:
            self._disconnect()
        return [] if message is None else self._accept(message)

    def _accept(self, message: WatchResponse) -> Sequence[kv_pb2.Event]:
        _require_active(message)
        if message.created:
            self._next_revision = self._next_revision or message.header.revision + 1
            return []
        self._fragments += message.events
        if message.fragment or (self._fragments and not message.events):
            return []
        events, self._fragments = self._fragments, []
        reached = events[-1].kv.mod_revision if events else message.header.revision
        self._next_revision = max(self._next_revision, reached + 1)
        return events


async def open_watch(calls: Calls, keys: KeyRange, after: int | str | None, previous: bool = False) -> AsyncWatch:
    return await AsyncWatch(calls, keys, after, previous)._connect()


def _require_active(message: WatchResponse) -> None:
    if message.compact_revision:
        raise CompactedError(f"{COMPACTED}; the oldest one is {message.compact_revision}")
    if message.canceled:
        raise RejectedError(message.cancel_reason, StatusCode.CANCELLED)


def _to_event(event: kv_pb2.Event) -> Event:
    previous = to_pair(event.prev_kv) if event.HasField("prev_kv") else None
    return Event("put" if event.type == kv_pb2.Event.PUT else "delete", to_pair(event.kv), previous)
