"""The streams that carry watches. Each watch on them still looks like a call of its own.

A stream never waits for a reader, and ends with its last watch.
"""

import copy
import itertools
import time
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable

from ._errors import ConcordError, RejectedError
from ._http2 import Call, Headers, status_code
from ._member import Member
from .proto.concord.store import Store
from .proto.concord.store_pb2 import WatchesRequest, WatchesResponse, WatchRangeRequest, WatchRangeResponse
from .proto.etcd.rpc import Watch
from .proto.etcd.rpc_pb2 import WatchCancelRequest, WatchCreateRequest, WatchRequest, WatchResponse

type Request = WatchCreateRequest | WatchRangeRequest
type Response = WatchResponse | WatchRangeResponse

_NO_ID = -1


class WatchCall:
    """One watch of a stream. Its one reader takes the messages at once, or closes it."""

    __slots__ = ("_buffer", "failure", "id", "listener", "stream")

    def __init__(self, stream: WatchStream, listener: Callable[[], None]) -> None:
        self.stream = stream
        self.id = _NO_ID
        self.failure: RejectedError | None = None
        self.listener = listener
        """Called after a message, the end, or a change of the stream's `interruption`, but not after `close`."""
        self._buffer: list[tuple[Response, int]] = []

    @property
    def ready(self) -> bool:
        return bool(self._buffer or self.failure)

    def peek(self) -> Response:
        """Returns the next message of a watch that is `ready`, or raises the reason of its end."""
        if self.failure and not self._buffer:
            raise self.stream.member.failed(copy.copy(self.failure))  # other watches share it
        return self._buffer[0][0]

    def take(self) -> tuple[Response, int]:
        """As `peek`, with the encoded size."""
        return self.peek(), self._buffer.pop(0)[1]

    def deliver(self, message: Response, size: int) -> None:
        self._buffer.append((message, size))
        self.listener()

    def close(self) -> None:
        self.listener = lambda: None
        if not self.failure:
            self.stream.withdraw(self)
            self.finish(self.stream.ended())

    def finish(self, failure: RejectedError) -> None:
        self.failure = failure
        self.stream.watches.discard(self)
        if not self.stream.watches:
            self.stream.call.cancel()
        self.listener()


class WatchStream(ABC):
    path: str

    def __init__(self, member: Member, call: Call, headers: Headers) -> None:
        self.member = member
        self.call = call
        self.sent_headers = headers
        self.watches: set[WatchCall] = set()
        self.heard = time.monotonic()
        self.last_confirmed = 0.0
        self.interruption: ConcordError | None = None
        """Why no member passes a check at the moment."""
        self.cancelled = False
        """Whether its task was cancelled, as at the end of the client or its event loop."""
        self._by_id: dict[int, WatchCall] = {}

    def add(self, request: Request, listener: Callable[[], None]) -> WatchCall:
        self.watches.add(watch := WatchCall(self, listener))
        self._create(watch, request)
        return watch

    def interrupt(self, reason: ConcordError | None) -> None:
        changed, self.interruption = bool(reason) != bool(self.interruption), reason
        if changed:
            for watch in [*self.watches]:
                watch.listener()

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
                await call.wait()
                self.heard = time.monotonic()
                while call.answers and self.watches:
                    self.interrupt(None)
                    self._receive(call.take())
                call.answers.clear()
            self.end(call.failure or self.ended())
        except RejectedError as error:
            self.end(error)

    def ended(self) -> RejectedError:
        return self.call.connection.error("the member has ended the watch")

    @abstractmethod
    def _create(self, watch: WatchCall, request: Request) -> None: ...

    @abstractmethod
    def withdraw(self, watch: WatchCall) -> None:
        """Ends a watch at the member."""

    @abstractmethod
    def _receive(self, data: bytes) -> None: ...


class EtcdWatchStream(WatchStream):
    """A stream of etcd's `Watch`. The member chooses the ids, and confirms new watches in order."""

    path = Watch.Watch.path

    def __init__(self, member: Member, call: Call, headers: Headers) -> None:
        super().__init__(member, call, headers)
        self._creating: deque[WatchCall] = deque()

    def _create(self, watch: WatchCall, request: Request) -> None:
        assert isinstance(request, WatchCreateRequest)
        self._creating.append(watch)
        self.call.send(WatchRequest(create_request=request).SerializeToString())

    def withdraw(self, watch: WatchCall) -> None:
        if self._by_id.pop(watch.id, None):
            self.call.send(WatchRequest(cancel_request=WatchCancelRequest(watch_id=watch.id)).SerializeToString())

    def _receive(self, data: bytes) -> None:
        response = self.call.decode(data, WatchResponse)
        if response.created and self._creating:
            created = self._creating.popleft()
            if not response.canceled:
                created.id = response.watch_id
                self._by_id[created.id] = created
            if created.failure:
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

    path = Store.Watches.path
    _ids = itertools.count(1)

    def _create(self, watch: WatchCall, request: Request) -> None:
        watch.id = next(self._ids)
        self._by_id[watch.id] = watch
        if isinstance(request, WatchRangeRequest):
            self.call.send(WatchesRequest(id=watch.id, range=request).SerializeToString())
        else:
            self.call.send(WatchesRequest(id=watch.id, keys=request).SerializeToString())

    def withdraw(self, watch: WatchCall) -> None:
        if self._by_id.pop(watch.id, None):
            self.call.send(WatchesRequest(id=watch.id, cancel=True).SerializeToString())

    def _receive(self, data: bytes) -> None:
        response = self.call.decode(data, WatchesResponse)
        if not (watch := self._by_id.get(response.id)) or not (kind := response.WhichOneof("response")):
            return
        if kind != "end":
            watch.deliver(getattr(response, kind), len(data))
            return
        del self._by_id[watch.id]
        end, endpoint = response.end, self.member.endpoint.text
        code = status_code(str(end.code))
        watch.finish(
            RejectedError(end.message or code.name, code, endpoint, name=end.name) if end.code else self.ended()
        )


class RangeWatchStream(WatchStream):
    """A call of `Store/Watch`, which carries one watch."""

    path = Store.Watch.path

    def _create(self, watch: WatchCall, request: Request) -> None:
        self.call.send(request.SerializeToString(), last=True)

    def withdraw(self, watch: WatchCall) -> None:
        self.call.cancel()

    def _receive(self, data: bytes) -> None:
        next(iter(self.watches)).deliver(self.call.decode(data, WatchRangeResponse), len(data))
