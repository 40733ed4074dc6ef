"""One stream for the renewals of all leases of a client.

It has a connection of its own to the preferred member, so no other call can delay it. It repeats nothing: a lease whose
renewal fails or is late here sends a call of its own, which searches for a member and logs in as each read does.
"""

import asyncio
import time
from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import NamedTuple

from ._http2 import Call, Headers
from ._member import Member
from ._router import Router
from .proto.etcd.rpc import Lease
from .proto.etcd.rpc_pb2 import LeaseKeepAliveRequest, LeaseKeepAliveResponse

# A stream is replaced if a renewal has waited this long.
_PATIENCE_SECONDS = 2


class _Renewal(NamedTuple):
    id: int
    sent: float
    ttl: asyncio.Future[int | None]


class Renewals:
    def __init__(self, router: Router, headers: Callable[[], Awaitable[Headers]]) -> None:
        self._router = router
        self._headers = headers
        self._stream: _RenewalStream | None = None
        self._leases = 0

    def count(self, change: int) -> None:
        """Counts the open leases. The stream ends with the last one."""
        self._leases += change
        if not self._leases and self._stream:
            self._stream.task.cancel()
            self._stream = None

    async def renew(self, lease_id: int) -> int | None:
        """Returns the new time to live; `None` after a failure."""
        if not self._leases:
            return None
        member = self._router.members[0].for_renewals()
        if not self._stream or not self._stream.serves(member):
            if self._stream:
                self._stream.task.cancel()
            self._stream = _RenewalStream(self._router, member, self._headers)
        return await self._stream.add(lease_id)


class _RenewalStream:
    """In a sharded keyspace, the responses can have another order than the requests."""

    def __init__(self, router: Router, member: Member, headers: Callable[[], Awaitable[Headers]]) -> None:
        self._member = member
        self._pending: deque[_Renewal] = deque()
        self._call: Call | None = None
        self.task = router.spawn(self._run(headers))
        self.task.add_done_callback(self._end)

    def serves(self, member: Member) -> bool:
        late = self._pending and time.monotonic() - self._pending[0].sent > _PATIENCE_SECONDS
        return member is self._member and not (self.task.done() or late or (self._call and member.outdated))

    def add(self, lease_id: int) -> asyncio.Future[int | None]:
        self._pending.append(renewal := _Renewal(lease_id, time.monotonic(), asyncio.Future()))
        self._send(renewal)
        return renewal.ttl

    def _send(self, renewal: _Renewal) -> None:
        if self._call:
            self._call.send(LeaseKeepAliveRequest(ID=renewal.id).SerializeToString())

    async def _run(self, headers: Callable[[], Awaitable[Headers]]) -> None:
        with suppress(Exception):  # the call of each lease reports it; a function for the password can raise anything
            if await self._member.check():
                return
            sent, connection = await headers(), self._member.connection()
            await connection.await_stream(time.monotonic() + _PATIENCE_SECONDS)
            self._call = call = connection.open(self._member.path(Lease.LeaseKeepAlive.path), sent)
            for renewal in self._pending:
                self._send(renewal)
            while await call.wait() and call.answers:
                answer = LeaseKeepAliveResponse.FromString(call.take())
                if not (answered := next((each for each in self._pending if each.id == answer.ID), None)):
                    return
                self._complete(answered, answer.TTL)

    def _complete(self, renewal: _Renewal, ttl: int | None) -> None:
        self._pending.remove(renewal)
        if not renewal.ttl.done():
            renewal.ttl.set_result(ttl)

    def _end(self, _: object) -> None:
        if self._call:
            self._call.cancel()
        while self._pending:
            self._complete(self._pending[0], None)
