"""Leases that the client renews."""

import asyncio
import math
import secrets
import time

from grpc import StatusCode

from ._backoff import backoff
from ._calls import Calls, positive
from ._errors import ConcordError, LeaseLostError, RejectedError, UnreachableError
from ._resend import keeping_unknown
from ._resource import Resource
from .proto.etcd.rpc import KV, Lease
from .proto.etcd.rpc_pb2 import LeaseGrantRequest, LeaseKeepAliveRequest, LeaseRevokeRequest, PutRequest, PutResponse

_RENEWALS_PER_TTL = 3
_MAX_OPEN_CALLS = 5
_UNKNOWN_LEASE = "the cluster no longer has the lease"


class AsyncLease(Resource):
    """A lease that is renewed until it is closed or lost.

    It ends here when its time to live has passed since the last successful renewal was sent. The cluster counts from
    the arrival of this request, so it keeps the keys for longer.
    """

    def __init__(self, calls: Calls, lease_id: int, ttl: int, sent: float) -> None:
        self.id = lease_id
        self._calls = calls
        self._router = calls.router
        self._ttl = ttl
        self._renewed = sent
        self._reason = "no renewal was acknowledged in time"
        self._ended = asyncio.Event()
        self._revocation: asyncio.Task[None] | None = None
        self._attempts = 0
        """The renewals since the last successful one. They alternate between the shared stream and a call."""
        self._open_calls = 0
        self._renewals = renewals = calls.renewals
        renewals.count(1)
        self._keeper = calls.router.spawn(self._keep())
        self._keeper.add_done_callback(lambda _: self._end("the client is closed"))
        self._keeper.add_done_callback(lambda _: renewals.count(-1))

    @property
    def alive(self) -> bool:
        """Whether the cluster is certain to keep the lease. Once false, it stays false."""
        return not self._ended.is_set() and not self._router.inherited and time.monotonic() < self._renewed + self._ttl

    async def wait_ended(self) -> LeaseLostError:
        """Waits until the lease is lost or closed, and returns the reason."""
        if self._router.inherited:
            return LeaseLostError(f"the lease {self.id:x} belongs to the parent process")
        if not self._ended.is_set():
            self._router.require_own_loop()
            await self._ended.wait()
        return LeaseLostError(f"the lease {self.id:x} has ended: {self._reason}")

    async def close(self) -> None:
        """Revokes the lease, which deletes its keys. After a failure, the client keeps trying in the background."""
        self._revoke("it was closed")
        if self._revocation and not self._revocation.done() and not self._router.inherited:
            await asyncio.wait([self._revocation])

    def _revoke(self, reason: str) -> None:
        """Ends the lease at once. The call runs in the background, where no cancellation reaches it."""
        if not self._revocation and not self._router.inherited:
            self._router.require_own_loop()
            self._end(reason)
            self._revocation = self._router.spawn(_revoke(self._calls, self.id), cleanup=True)

    def _end(self, reason: str) -> None:
        if not self._ended.is_set():
            self._reason = reason
            self._ended.set()
            self._keeper.cancel()

    async def _keep(self) -> None:
        while self.alive:
            now = time.monotonic()
            due = self._renewed + self._ttl / _RENEWALS_PER_TTL
            if now >= due:
                self._router.spawn(self._renew())
                due = now + min(1, self._ttl / (2 * _RENEWALS_PER_TTL))
            await asyncio.sleep(min(due, self._renewed + self._ttl) - now)
        self._end(self._reason)

    async def _renew(self) -> None:
        sent, ttl = time.monotonic(), None
        self._attempts += 1
        if self._attempts % 2 or self._open_calls >= _MAX_OPEN_CALLS:
            ttl = await self._renewals.renew(self.id)
            if ttl is None and self._attempts == 1 and self._open_calls < _MAX_OPEN_CALLS and self.alive:
                await self._renew()  # the first call follows at once
        else:
            ttl = await self._renew_by_call()
        if ttl is not None and ttl <= 0:
            self._end(_UNKNOWN_LEASE)
        elif ttl and self.alive:  # otherwise the owner may already know that the lease is lost
            self._renewed, self._attempts = max(self._renewed, sent), 0

    async def _renew_by_call(self) -> int | None:
        self._open_calls += 1
        try:
            return await _renew_once(self._calls, self.id)
        except LeaseLostError:
            return 0
        except ConcordError as error:
            if self.alive:
                self._reason = str(error)
            return None
        finally:
            self._open_calls -= 1


async def _renew_once(calls: Calls, lease_id: int) -> int:
    try:
        if (ttl := (await calls.read(Lease.LeaseKeepAlive, LeaseKeepAliveRequest(ID=lease_id))).TTL) > 0:
            return ttl
    except RejectedError as error:
        if error.code != StatusCode.NOT_FOUND:
            raise
    raise LeaseLostError(_UNKNOWN_LEASE)


async def grant(calls: Calls, ttl: float) -> AsyncLease:
    lease_id, granted, sent = await _grant_once(calls, ttl)
    if time.monotonic() - sent >= granted / _RENEWALS_PER_TTL:
        sent = time.monotonic()
        granted = await _renew_once(calls, lease_id)
    return AsyncLease(calls, lease_id, granted, sent)


async def grant_unrenewed(calls: Calls, keyspace: str, ttl: float) -> int:
    """Returns the ID of a new lease in any keyspace."""
    if keyspace == calls.keyspace:
        return (await _grant_once(calls, ttl))[0]
    return (await calls.selecting(keyspace).read(Lease.LeaseGrant, LeaseGrantRequest(TTL=math.ceil(ttl)))).ID


async def put_expiring(calls: Calls, request: PutRequest, ttl: float, key: str | None) -> PutResponse:
    """Puts a key with a lease of its own, which nobody renews."""
    if request.lease:
        raise ValueError("give either a lease or a ttl")
    with keeping_unknown(key):
        request.lease, _, _ = await _grant_once(calls, ttl)
    try:
        return await calls.write(KV.Put, request, key=key)
    except RejectedError, UnreachableError:
        calls.router.spawn(_revoke_once(calls, request.lease), cleanup=True)  # the lease has no key
        raise


async def _revoke(calls: Calls, lease_id: int, retries: int = 0) -> None:
    """Returns after the first attempt. Further ones follow until the lease is gone or the client is closed."""
    if retries:
        await asyncio.sleep(backoff(retries - 1))
    if not await _revoke_once(calls, lease_id):
        calls.router.spawn(_revoke(calls, lease_id, retries + 1))


async def _revoke_once(calls: Calls, lease_id: int) -> bool:
    """Returns whether the result is final. After a permanent failure, the lease expires."""
    try:
        await calls.read(Lease.LeaseRevoke, LeaseRevokeRequest(ID=lease_id))
    except Exception as error:  # a function for the password can raise anything
        return not (isinstance(error, ConcordError) and (error.temporary or error.name == "MEMORY_LIMIT"))
    return True


async def _grant_once(calls: Calls, ttl: float) -> tuple[int, int, float]:
    """Returns the id, the time to live (0 if it is unknown), and the time of the request."""
    # The client chooses the id, so a repeated request grants no second lease.
    request = LeaseGrantRequest(TTL=math.ceil(positive("ttl", ttl)), ID=secrets.randbits(63) or 1)
    if await calls.sharded():
        request.ID = 0  # such a keyspace chooses it; an unused lease just expires
    sent = time.monotonic()
    try:
        answer = await calls.read(Lease.LeaseGrant, request)
    except RejectedError as error:
        if error.name != "LEASE_EXISTS":
            raise
        return request.ID, 0, sent
    return answer.ID, answer.TTL, sent
