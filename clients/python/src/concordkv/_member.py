"""The connection to one member."""

import asyncio
import time
from collections.abc import Callable, Coroutine
from typing import Any

from google.protobuf.message import Message
from grpc import StatusCode

from ._dial import Dialer
from ._errors import NO_KEYSPACES, NotSentError, RejectedError, is_network_failure, lacks_own_services
from ._http2 import Call, Connection, Headers
from ._method import Method
from ._options import Endpoint
from .proto.grpc.health import Health
from .proto.grpc.health_pb2 import HealthCheckRequest

type Spawn = Callable[[Coroutine[Any, Any, Any]], asyncio.Task[Any]]

KEYSPACE = "concord-keyspace"
NEEDS_LEADER = ("hasleader", "true")

# Headers that etcd never sends. A cluster has no history in its first moments.
_OWN_HEADERS = ("concord-history", "concord-member", "concord-leader")
# The time after an answer in which a member gets requests without a check.
_FRESH_SECONDS = 0.25
_CHECK_SECONDS = 5
# A proxy can retire a connection during a check.
_MAX_CHECK_CONNECTIONS = 3
_MIN_RECONNECT_SECONDS = 0.1
_MAX_RECONNECT_SECONDS = 0.5


class Generations:
    """The newest primary that a client has seen. An older one has missed a failover, and would lose writes."""

    def __init__(self) -> None:
        self._newest = 0

    def is_outdated(self, header: str) -> bool:
        """Notes the answer to a check. A primary has a positive generation, a standby 0, a rebuilt cluster none."""
        if not header.isdecimal():
            return self._newest > 0
        generation = int(header)
        self._newest = max(self._newest, generation)
        return 0 < generation < self._newest


class Member:
    """Calls fail with the plain status as a `RejectedError`. The router decides what this means for a write."""

    def __init__(
        self, endpoint: Endpoint, dialer: Dialer, selection: Headers, generations: Generations, spawn: Spawn
    ) -> None:
        self.endpoint = endpoint
        self.sharded: bool | None = None
        """Whether the keyspace of the client is sharded, as of the last successful check or a later response."""
        self.has_store = False
        """Whether that check has had a header of ConcordKV, which etcd never sends."""
        self.txn_until = 0.0
        """The monotonic time until which transactions commit with `Txn`, because the member has rejected `Store`."""
        self.id = 0
        """The ID from that check. It is 0 while routes avoid the member, and unless the keyspace is sharded."""
        self.generation = self.datacenter = ""
        self._dialer = dialer
        self._selection = selection
        # An etcd would ignore the selection.
        self._needs_keyspaces = dict(selection).get(KEYSPACE) not in (None, "", "default")
        self._prefixed = False
        self._generations = generations
        self._spawn = spawn
        self._connection: Connection | None = None
        self._fresh_until = 0.0
        self._pause = 0.0
        self._connect_at = 0.0
        self._check: asyncio.Task[RejectedError | None] | None = None
        self._retired = False
        self._second: Member | None = None

    @property
    def fresh(self) -> bool:
        return time.monotonic() < self._fresh_until and self._connection is not None and not self._connection.failure

    @property
    def outdated(self) -> bool:
        """Whether a newer primary has appeared since the last successful check."""
        return self._generations.is_outdated(self.generation)

    @property
    def shortage(self) -> str:
        """Why a new call would have to wait; empty if a stream is free."""
        return self._connection.shortage if self._connection else ""

    def connection(self) -> Connection:
        if self._connection is None:
            raise NotSentError("there is no connection", self.endpoint.text)
        return self._connection

    def path(self, plain: str) -> str:
        """Returns the path of a call. With a keyspace, it is one that etcd lacks, if the member has offered that."""
        return f"/concordkv.{plain[1:]}" if self._prefixed and plain.startswith("/etcdserverpb.") else plain

    def for_renewals(self) -> Member:
        """Returns the same member with a second connection."""
        if self._second is None:
            self._second = Member(self.endpoint, self._dialer, self._selection, self._generations, self._spawn)
        return self._second

    async def unary[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, headers: Headers, deadline: float
    ) -> tuple[A, dict[str, str]]:
        """Returns the answer with its headers."""
        call = await self.start(method, request, headers, deadline, single=True)
        if not call.answers:
            raise RejectedError("the call ended without a response", StatusCode.INTERNAL, self.endpoint.text)
        if method is not Health.Check:
            self.served()
        if "concord-member" in call.headers and all(each in self._selection for each in headers if each[0] == KEYSPACE):
            self.sharded = True
        return call.decode(call.take(), method.response), call.headers

    async def start[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, headers: Headers, deadline: float, single: bool = False
    ) -> Call:
        """Sends one request. Returns when the first answer has arrived; for a `single` one, when the call has ended."""
        if not isinstance(request, method.request):
            raise TypeError(f"{method.name} takes a {method.request.__name__}, not {type(request).__name__}")
        connection, body = self.connection(), request.SerializeToString()
        await connection.await_stream(deadline)
        call = connection.open(self.path(method.path), headers, deadline - time.monotonic() if single else None)
        call.send(body, last=True)
        try:
            if not await call.wait(deadline, for_end=single):
                raise self.overdue()
        except BaseException:
            call.cancel()
            raise
        if self._needs_keyspaces and "concord-prefixed" in call.headers:
            self._prefixed = True
        if call.failure and (single or not call.answers):
            raise self.failed(call.failure)
        return call

    def served(self) -> None:
        self._fresh_until = time.monotonic() + _FRESH_SECONDS

    def overdue(self) -> RejectedError:
        return self.failed(RejectedError("no response in time", StatusCode.DEADLINE_EXCEEDED, self.endpoint.text))

    def failed(self, error: RejectedError) -> RejectedError:
        """Has the member checked before its next request, and returns the error to raise."""
        self._fresh_until = 0
        return NotSentError(NO_KEYSPACES, self.endpoint.text) if self._prefixed and lacks_own_services(error) else error

    async def check(self) -> RejectedError | None:
        """Connects, and returns why the member cannot serve. Concurrent callers share one check."""
        if self._check is None or self._check.done():
            self._check = self._spawn(self._ask())
        await asyncio.wait([check := self._check])
        return NotSentError("the client is closed", self.endpoint.text) if check.cancelled() else check.result()

    async def _ask(self) -> RejectedError | None:
        try:
            received = await self._ask_health()
        except RejectedError as error:
            if error.code == StatusCode.DEADLINE_EXCEEDED and self._connection and self._connection.unanswered:
                self._connection.drain("the connection is silent")  # a firewall may have forgotten it
            if error.code == StatusCode.DEADLINE_EXCEEDED or is_network_failure(error):
                return error
            if self._needs_keyspaces and not error._has_trailer:
                return self.failed(NotSentError(NO_KEYSPACES, self.endpoint.text))
            # Any other refusal is an answer, such as that of a proxy without the health service.
            return error if error.name == "NO_LEADER" else None
        if self._needs_keyspaces and received.keys().isdisjoint(_OWN_HEADERS):
            return self.failed(NotSentError(NO_KEYSPACES, self.endpoint.text))
        if self._generations.is_outdated(received.get("concord-generation", "")):
            return self.failed(RejectedError("another cluster has become the primary", StatusCode.UNAVAILABLE))
        self.sharded, self.has_store = "concord-member" in received, "concord-history" in received
        self.id = int(text) if (text := received.get("concord-member", "")).isdecimal() else 0
        self.generation = received.get("concord-generation", "")
        self.datacenter = received.get("concord-datacenter-bin", "")
        return None

    async def _ask_health(self, connections: int = _MAX_CHECK_CONNECTIONS) -> dict[str, str]:
        if self._connection is None or self._connection.failure:
            await self._connect()
        headers, deadline = (*self._selection, NEEDS_LEADER), time.monotonic() + _CHECK_SECONDS
        try:
            return (await self.unary(Health.Check, HealthCheckRequest(), headers, deadline))[1]
        except RejectedError as error:
            if connections == 1 or self.shortage or not is_network_failure(error):
                raise
        return await self._ask_health(connections - 1)

    async def _connect(self) -> None:
        await asyncio.sleep(self._connect_at - time.monotonic())
        self._fresh_until = 0
        self._pause = min(max(_MIN_RECONNECT_SECONDS, 2 * self._pause), _MAX_RECONNECT_SECONDS)
        self._connect_at = time.monotonic() + self._pause
        self._connection = connection = await self._dialer.connect(self.endpoint)
        self._pause = 0
        keeper = self._spawn(connection.keep())
        keeper.add_done_callback(lambda _: connection.abort("the client is closed", StatusCode.CANCELLED))
        if self._retired:
            self.retire()

    def retire(self) -> None:
        """Ends the connection after its open calls."""
        self._retired = True
        if self._second:
            self._second.retire()
        if self._connection:
            self._connection.drain("the member has left the cluster")
