"""Locks and elections, with the keys of etcd's package `concurrency`.

Each candidate writes `NAME/LEASE`. The oldest key is the owner. Each other candidate waits for the deletion of the key
before its own, so a release wakes one of them.
"""

import asyncio
import time
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import suppress

from grpc import StatusCode

from ._batch import Condition, Get, Put, compare, execute, missing
from ._calls import Calls
from ._errors import CompactedError, ConcordError, LeaseLostError, RejectedError
from ._keys import Data, KeyRange, KeyValue, Page, prefix, to_page
from ._lease import AsyncLease, grant
from ._member import T
from ._resource import Resource
from ._router import abandon
from ._watch import open_watch
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest

_RETRY_SECONDS = 0.2


class AsyncLock(Resource):
    """A lock or a leadership, until it is closed or its lease is lost."""

    def __init__(self, calls: Calls, lease: AsyncLease, pair: KeyValue) -> None:
        self.key = pair.key
        self.fencing_token = pair.create_revision
        """It is greater than that of each earlier holder."""
        self.guard: Condition = compare(pair.key, "create_revision", "=", pair.create_revision)
        """A condition for a batch that only the holder may execute."""
        self._calls = calls
        self._lease = lease

    @property
    def held(self) -> bool:
        """Whether the lease is certain to last. It becomes false before the lease can expire."""
        return self._lease.alive

    async def wait_ended(self) -> LeaseLostError:
        """Waits until the lock is lost or closed, and returns the reason."""
        return await self._lease.wait_ended()

    async def proclaim(self, value: Data) -> None:
        """Replaces the value that `leader` and `observe` return."""
        if not await execute(self._calls, [Put(self.key, value, self._lease.id)], [self.guard]):
            raise LeaseLostError(f"this client no longer holds {self.key!r}")

    async def close(self) -> None:
        """Releases the lock. If no member answers, it is released when its lease expires."""
        await self._lease.close()


async def acquire(calls: Calls, name: str, value: Data, ttl: float, timeout: float | None) -> AsyncLock:
    deadline = None if timeout is None else time.monotonic() + timeout
    if await calls.sharded():  # the revisions of several shards give the queue no order
        raise RejectedError("a sharded keyspace has no locks and elections: use another one", StatusCode.UNIMPLEMENTED)
    lease = await grant(calls, ttl)
    queued = asyncio.create_task(_until_answered(lambda: _win(calls, lease, name, value, deadline), deadline))
    lost = asyncio.create_task(lease.wait_ended())
    try:
        await asyncio.wait([queued, lost], return_when=asyncio.FIRST_COMPLETED)
        if not lease.alive:
            calls.router.require_open()
            raise await lost
        return AsyncLock(calls, lease, queued.result())
    except BaseException:
        abandon(queued)
        await lease.close()
        raise
    finally:
        abandon(lost)


async def _win(calls: Calls, lease: AsyncLease, name: str, value: Data, deadline: float | None) -> KeyValue:
    """Enters the queue unless the key is there, so a second run keeps the place. Returns the key as the owner."""
    key = f"{name}/{lease.id:x}"
    entry = await execute(calls, [Put(key, value, lease.id), Get(key)], [missing(key)], [Get(key)])
    own = entry.reads[0][0]
    while True:
        page = await read_queue(calls, name, until=own.create_revision)
        if not page.pairs or page.pairs[0].key != own.key:
            raise LeaseLostError(f"the key {key} was deleted while it waited")
        if len(page.pairs) == 1:
            return own
        try:
            async with asyncio.timeout(None if deadline is None else deadline - time.monotonic()):
                await _await_change(calls, KeyRange(page.pairs[1].key), page.revision)
        except TimeoutError:
            raise TimeoutError(f"another client still holds {name}") from None


async def read_queue(calls: Calls, name: str, until: int = 0) -> Page:
    """Reads the owner; with `until`, the last two candidates up to this revision."""
    keys = prefix(f"{name}/")
    request = RangeRequest(
        key=keys.start, range_end=keys.end, sort_target=RangeRequest.CREATE, max_create_revision=until
    )
    request.sort_order, request.limit = (RangeRequest.DESCEND, 2) if until else (RangeRequest.ASCEND, 1)
    return to_page(await calls.read(KV.Range, request))


async def observe(calls: Calls, name: str) -> AsyncGenerator[KeyValue, None]:
    last: KeyValue | None = None

    async def next_leader() -> KeyValue:
        while True:
            page = await read_queue(calls, name)
            if page.pairs and page.pairs[0] != last:
                return page.pairs[0]
            await _await_change(calls, KeyRange(page.pairs[0].key) if page.pairs else prefix(f"{name}/"), page.revision)

    while True:
        last = await _until_answered(next_leader, None)
        yield last


async def _await_change(calls: Calls, keys: KeyRange, revision: int) -> None:
    with suppress(CompactedError):  # the caller reads the queue again
        async with await open_watch(calls, keys, revision) as watch:
            await anext(watch)


async def _until_answered(step: Callable[[], Awaitable[T]], deadline: float | None) -> T:
    """The queue outlives elections and restarts, and so does a waiting candidate."""
    while True:
        try:
            return await step()
        except ConcordError as error:
            if not error.temporary or isinstance(error, LeaseLostError) or (deadline and time.monotonic() > deadline):
                raise
        await asyncio.sleep(_RETRY_SECONDS)
