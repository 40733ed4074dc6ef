"""The streams that carry watches. Each watch on them still looks like a call of its own.

A stream never waits for a reader. If one falls too far behind, its watch ends at the member. The reader gets the
buffered messages, and then resumes from its position. A stream ends with its last watch.
"""

import asyncio
import copy
import itertools
import time
from abc import ABC, abstractmethod
from collections import deque
from typing import TypeAlias

from google.protobuf.message import DecodeError
from grpc import StatusCode

from ._errors import ConcordError, RejectedError
from ._http2 import Call, Headers, status_code
from ._member import Member
from .proto.concord.store_pb2 import WatchesRequest, WatchesResponse, WatchRangeRequest, WatchRangeResponse
from .proto.etcd.rpc_pb2 import WatchCancelRequest, WatchCreateRequest, WatchRequest, WatchResponse

Request: TypeAlias = WatchCreateRequest | WatchRangeRequest
Response: TypeAlias = WatchResponse | WatchRangeResponse

MAX_BUFFERED_BYTES = 4 << 20
# The memory of a decoded message beyond its encoded size.
_MESSAGE_BYTES = 1024
_NO_ID = -1


class WatchCall:
    """One watch of a stream. After an end without a failure, it should resume at once: its member has no fault."""

    __slots__ = ("_buffer", "_buffered_bytes", "_failure", "_partial", "_waiters", "confirmed", "ended", "id", "stream")

    def __init__(self, stream: "WatchStream") -> None:
        self.stream = stream
        self.id = _NO_ID
        self.confirmed = self.ended = self._partial = False
        self._failure: RejectedError | None = None
        self._buffer: deque[tuple[Response, int]] = deque()
        self._buffered_bytes = 0
        self._waiters: list[asyncio.Future[None]] = []

    @property
    def ready(self) -> bool:
        return self.ended or bool(self._buffer)

    async def changed(self) -> None:
        """Waits for a message, the end, or a change of the stream's `interruption`."""
        self._waiters.append(waiter := asyncio.get_running_loop().create_future())
        try:
            await waiter
        finally:
            self._waiters.remove(waiter)

    def wake(self) -> None:
        for waiter in self._waiters:
            if not waiter.done():
                waiter.set_result(None)

    def peek(self) -> Response | None:
        """Returns the next message of a watch that is `ready`; `None` at the end."""
        if self._buffer:
            return self._buffer[0][0]
        if self._failure:
            raise self.stream.member.failed(copy.copy(self._failure))  # other watches share it
        return None

    def take(self) -> Response | None:
        if (message := self.peek()) is not None:
            self._buffered_bytes -= self._buffer.popleft()[1]
        return message

    def deliver(self, message: Response, size: int) -> None:
        # The reader discards incomplete fragments, so it would never get past a revision above the limit.
        if self._buffered_bytes > MAX_BUFFERED_BYTES and not self._partial:
            self.close()
            return
        if not self.confirmed:
            self.stream.last_confirmed = time.monotonic()
        self._buffer.append((message, size + _MESSAGE_BYTES))
        self._buffered_bytes += size + _MESSAGE_BYTES
        self.confirmed, self._partial = True, isinstance(message, WatchResponse) and message.fragment
        self.wake()
        if self.stream.retired:
            self.close()

    def close(self) -> None:
        if not self.ended:
            self.stream.withdraw(self)
            self.finish(None)

    def finish(self, failure: RejectedError | None) -> None:
        self.ended, self._failure = True, failure
        self.wake()
        self.stream.watches.discard(self)
        if not self.stream.watches:
            self.stream.call.cancel()


class WatchStream(ABC):
    def __init__(self, member: Member, call: Call, headers: Headers) -> None:
        self.member = member
        self.call = call
        self.sent_headers = headers
        self.watches: set[WatchCall] = set()
        self.heard = time.monotonic()
        self.last_confirmed = 0.0
        self.interruption: ConcordError | None = None
        """Why no member passes a check at the moment."""
        self.retired = False
        self._by_id: dict[int, WatchCall] = {}

    def add(self, request: Request) -> WatchCall:
        self.watches.add(watch := WatchCall(self))
        self._create(watch, request)
        return watch

    def withdraw(self, watch: WatchCall) -> None:
        """Ends a watch at the member."""
        if self._by_id.pop(watch.id, None):
            self._cancel(watch)

    def retire(self) -> None:
        """Has the watches resume on another stream. A new one first gets the response to its creation."""
        self.retired = True
        for watch in [each for each in self.watches if each.confirmed]:
            watch.close()

    def interrupt(self, reason: ConcordError | None) -> None:
        changed, self.interruption = bool(reason) != bool(self.interruption), reason
        if changed:
            for watch in self.watches:
                watch.wake()

    def end(self, failure: RejectedError) -> None:
        self._by_id.clear()
        self.call.cancel()
        for watch in [*self.watches]:
            watch.finish(failure)

    async def dispatch(self) -> None:
        """Passes the responses on to their watches, until the stream ends."""
        call = self.call
        try:
            while call.answers or not call.ended:
                await call.changed()
                self.heard = time.monotonic()
                while call.answers and self.watches:
                    self.interrupt(None)
                    self._receive(call.take())
                call.answers.clear()
        except DecodeError as error:
            self.end(call.connection.error(f"the response is unreadable: {error}", StatusCode.INTERNAL))
        self.end(call.failure or self._ended())

    def _ended(self) -> RejectedError:
        return self.call.connection.error("the member has ended the watch")

    @abstractmethod
    def _create(self, watch: WatchCall, request: Request) -> None: ...

    @abstractmethod
    def _cancel(self, watch: WatchCall) -> None: ...

    @abstractmethod
    def _receive(self, data: bytes) -> None: ...


class EtcdWatchStream(WatchStream):
    """A stream of etcd's `Watch`. The member chooses the ids, and confirms new watches in order."""

    def __init__(self, member: Member, call: Call, headers: Headers) -> None:
        super().__init__(member, call, headers)
        self._creating: deque[WatchCall] = deque()

    def _create(self, watch: WatchCall, request: Request) -> None:
        assert isinstance(request, WatchCreateRequest)
        self._creating.append(watch)
        self.call.send(WatchRequest(create_request=request).SerializeToString())

    def _cancel(self, watch: WatchCall) -> None:
        self.call.send(WatchRequest(cancel_request=WatchCancelRequest(watch_id=watch.id)).SerializeToString())

    def _receive(self, data: bytes) -> None:
        response = WatchResponse.FromString(data)
        if response.created and self._creating:
            created = self._creating.popleft()
            if not response.canceled:
                created.id = response.watch_id
                self._by_id[created.id] = created
            if created.ended:
                self.withdraw(created)
            else:
                created.deliver(response, len(data))
        elif watch := self._by_id.get(response.watch_id):
            watch.deliver(response, len(data))
        elif response.canceled and response.watch_id == _NO_ID:
            for each in [*self.watches]:
                each.deliver(response, len(data))


class StoreWatchStream(WatchStream):
    """A stream of `Store/Watches`, on which each watch ends with a status of its own."""

    def __init__(self, member: Member, call: Call, headers: Headers) -> None:
        super().__init__(member, call, headers)
        self._ids = itertools.count(1)

    def _create(self, watch: WatchCall, request: Request) -> None:
        watch.id = next(self._ids)
        self._by_id[watch.id] = watch
        if isinstance(request, WatchRangeRequest):
            self.call.send(WatchesRequest(id=watch.id, range=request).SerializeToString())
        else:
            self.call.send(WatchesRequest(id=watch.id, keys=request).SerializeToString())

    def _cancel(self, watch: WatchCall) -> None:
        self.call.send(WatchesRequest(id=watch.id, cancel=True).SerializeToString())

    def _receive(self, data: bytes) -> None:
        response = WatchesResponse.FromString(data)
        if not (watch := self._by_id.get(response.id)) or not (kind := response.WhichOneof("response")):
            return
        if kind != "end":
            watch.deliver(getattr(response, kind), len(data))
            return
        del self._by_id[watch.id]
        end, endpoint = response.end, self.member.endpoint.text
        code = status_code(str(end.code))
        watch.finish(
            RejectedError(end.message or code.name, code, endpoint, name=end.name) if end.code else self._ended()
        )


class RangeWatchStream(WatchStream):
    """A call of `Store/Watch`, which carries one watch."""

    def _create(self, watch: WatchCall, request: Request) -> None:
        self.call.send(request.SerializeToString(), last=True)

    def _cancel(self, watch: WatchCall) -> None:
        self.call.cancel()

    def _receive(self, data: bytes) -> None:
        next(iter(self.watches)).deliver(WatchRangeResponse.FromString(data), len(data))
