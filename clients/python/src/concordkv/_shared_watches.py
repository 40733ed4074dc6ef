"""Chooses the stream for each watch, and checks the members that have such streams.

The watches at one member share a stream of etcd's `Watch`, and in a sharded keyspace one of `Store/Watches`.
"""

import asyncio
import time

from grpc import StatusCode

from ._errors import ConcordError
from ._http2 import Headers
from ._member import Member
from ._notifier import Notifier
from ._router import Router
from ._watch_streams import EtcdWatchStream, RangeWatchStream, Request, StoreWatchStream, WatchCall, WatchStream
from .proto.concord.store_pb2 import WatchRangeRequest

_CHECK_PERIOD_SECONDS = 3
# A larger request gets its own stream, because its refusal would end all watches.
_MAX_SHARED_REQUEST_BYTES = 64 << 10
# Watches stay on the stream of an earlier token, because a compaction could overtake them during a move.
_MAX_REPLACED_STREAMS = 16


class SharedWatches:
    def __init__(self, router: Router) -> None:
        self._router = router
        self._streams: dict[Member, set[WatchStream]] = {}
        self._shared: dict[object, WatchStream] = {}

    async def open(
        self, member: Member, request: Request, headers: Headers, deadline: float, resumes: bool
    ) -> WatchCall:
        """Starts a watch, and returns when its first message has arrived.

        One that `resumes` waits while the member confirms others. A retry would only make their queue longer.
        """
        seconds, changed = deadline - time.monotonic(), Notifier()
        watch = (await self._stream_for(member, request, headers, deadline)).add(request, changed.notify)
        try:
            while not watch.ready:
                end = max(deadline, watch.stream.last_confirmed + seconds) if resumes else deadline
                if end <= time.monotonic():
                    raise member.overdue()
                await changed.wait(end)
            watch.peek()
        except BaseException:
            watch.close()
            raise
        member.served()
        watch.stream.last_confirmed = time.monotonic()
        return watch

    async def _stream_for(self, member: Member, request: Request, headers: Headers, deadline: float) -> WatchStream:
        kind: type[WatchStream] = RangeWatchStream if isinstance(request, WatchRangeRequest) else EtcdWatchStream
        shares = request.ByteSize() <= _MAX_SHARED_REQUEST_BYTES
        if shares and (member.sharded or kind is RangeWatchStream):
            kind = StoreWatchStream
        # Calls of `Store` can have the tokens of further keyspaces.
        key = (member, kind, *(name for name, _ in headers)) if shares else object()

        def usable() -> WatchStream | None:
            stream = self._shared.get(key)
            return stream if stream and not stream.call.ended and stream.sent_headers == headers else None

        if stream := usable():
            return stream
        self._shared.pop(key, None)
        older = [each for each in self._streams.get(member, set()) - {*self._shared.values()} if each.watches]
        if len(older) > _MAX_REPLACED_STREAMS:
            smallest = min(older, key=lambda each: len(each.watches))
            smallest.end(smallest.call.connection.error("the watch moves to the stream of a newer login"))
        connection = member.connection()
        await connection.await_stream(deadline, unless=usable)
        if stream := usable():
            return stream
        self._shared[key] = opened = kind(member, connection.open(member.path(kind.path), headers), headers)
        if member not in self._streams:
            self._streams[member] = set()
            self._router.spawn(self._monitor(member))
        self._streams[member].add(opened)

        def forget(task: asyncio.Task[None]) -> None:
            opened.cancelled = task.cancelled()
            opened.end(connection.error("the client is closed", StatusCode.CANCELLED))
            self._streams[member].discard(opened)
            if self._shared.get(key) is opened:
                del self._shared[key]

        self._router.spawn(opened.dispatch()).add_done_callback(forget)
        return opened

    async def _monitor(self, member: Member) -> None:
        """Checks a member once for all its watches, and ends its silent streams if only another member responds."""
        router, streams = self._router, self._streams[member]
        while True:
            await asyncio.sleep(_CHECK_PERIOD_SECONDS)
            if not streams:
                del self._streams[member]
                return
            start, found, failure = time.monotonic(), member, None
            try:
                candidates = sorted(router.members, key=lambda each: each is not member)
                found = await router.find(candidates, start + _CHECK_PERIOD_SECONDS, patience=1)
            except ConcordError as error:
                failure = error
            for stream in [each for each in streams if each.heard < start]:
                stream.interrupt(failure)
                connection = stream.call.connection
                if found is not member or (not failure and connection.failure and connection.unanswered):
                    router.prefer(found)
                    stream.end(connection.error(f"{member.endpoint.text} does not serve the watch"))
                elif connection.failure:
                    connection.ping()  # the checks use a newer connection
