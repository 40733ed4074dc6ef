"""Locks and elections, with the keys of etcd's package `concurrency`.

Each candidate writes `NAME/LEASE`. The oldest key is the owner. Each other candidate waits for the deletion of the key
before its own, so a release wakes one of them. The owner watches its own key.
"""

import asyncio
import functools
import itertools
import math
import time
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import suppress

from grpc import StatusCode

from ._backoff import backoff
from ._batch import Condition, Get, GetOldest, Put, compare, execute, missing
from ._buckets import lock_name_advice
from ._calls import Calls
from ._errors import ClosedError, CompactedError, ConcordError, LeaseLostError, OutcomeUnknownError, RejectedError
from ._keys import Data, KeyRange, KeyValue, Page, prefix, to_bytes, to_page
from ._lease import AsyncLease, grant
from ._resource import Resource
from ._router import abandon
from ._watch import open_watch
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest

# A shorter hold costs no watch.
_UNWATCHED_SECONDS = 0.1


class AsyncLock(Resource):
    """A lock or a leadership, until it is closed, its lease is lost or its key is deleted."""

    def __init__(self, calls: Calls, lease: AsyncLease, pair: KeyValue, won: int) -> None:
        self.key = pair.key
        self.fencing_token = pair.create_revision
        """It is greater than that of each earlier holder."""
        self.guard: Condition = compare(pair.key, "create_revision", "=", pair.create_revision)
        """A condition for a batch that only the holder may execute."""
        self._calls = calls
        self._lease = lease
        self._closed = False
        sentinel = calls.router.spawn(self._end_with_key(won))
        lease._keeper.add_done_callback(lambda _: sentinel.cancel())

    @property
    def held(self) -> bool:
        """It becomes false before the lease can expire, and a moment after the deletion of the key."""
        return self._lease.alive

    async def wait_ended(self) -> LeaseLostError:
        """Waits until the lock is lost or closed, and returns the reason."""
        return await self._lease.wait_ended()

    async def proclaim(self, value: Data) -> None:
        """Replaces the value that `leader` and `observe` return."""
        self._lease._router.require_own_process()
        if not await execute(self._calls, [Put(self.key, value, self._lease.id)], [self.guard]):
            raise LeaseLostError(f"this client no longer holds {self.key!r}")

    async def close(self) -> None:
        """Releases the lock. After a failure, the client keeps trying in the background.

        The first call raises `LeaseLostError` if the lock was lost before.
        """
        first, self._closed = not self._closed, True
        try:
            if first and (loss := await self._find_loss()):
                raise LeaseLostError(f"the lock with the key {self.key!r} was lost before its release: {loss}")
        finally:
            await self._lease.close()

    async def __aexit__(self, *failure: object) -> None:
        self._closed |= failure[0] is not None  # a loss must not replace the exception of the block
        await self.close()

    async def _find_loss(self) -> str:
        """Reads the key, since the watch reports a deletion late, and a short hold has none."""
        if self._lease._router.closing or self._lease._router.inherited:
            return ""
        if not self.held:
            return self._lease._reason
        with suppress(Exception):  # without a response, the lease decides
            answer = await self._calls.read(KV.Range, RangeRequest(key=self.key, keys_only=True))
            if not answer.kvs or answer.kvs[0].create_revision != self.fencing_token:
                return "the key was deleted"
        return ""

    async def _end_with_key(self, revision: int) -> None:
        await asyncio.sleep(_UNWATCHED_SECONDS)
        try:
            await self._await_deletion(revision)
            self._lease._revoke(f"the key {self.key!r} was deleted")
        except Exception as error:  # a function for the password can raise anything
            self._lease._revoke(f"the key {self.key!r} cannot be read: {error}")

    async def _await_deletion(self, revision: int) -> None:
        """The key has existed at `revision`."""
        for retries in itertools.count():
            with suppress(ConcordError):
                async with await open_watch(self._calls, KeyRange(self.key), revision - 1, reported=revision) as watch:
                    async for events in watch:
                        if any(event.type == "delete" for event in events):
                            return
            answer = await _until_answered(lambda: self._calls.read(KV.Range, RangeRequest(key=self.key)), None)
            if not answer.kvs or answer.kvs[0].create_revision != self.fencing_token:
                return
            await asyncio.sleep(backoff(retries))
            revision = answer.header.revision


async def check_name(calls: Calls, name: str) -> None:
    """Rejects a queue that can span shards: their revisions would give it no order."""
    if not calls.keyspace or not await calls.sharded():
        return
    try:
        keyspace = await calls.describe()
    except RejectedError:  # members reject the queue themselves once it spans shards
        return
    if keyspace.HasField("partitioning") and (advice := lock_name_advice(keyspace.partitioning, name)):
        reason = f'the keys of the lock or election "{name}" can be in several shards: {advice}'
        raise RejectedError(reason, StatusCode.FAILED_PRECONDITION, name="KEYSPACE_IS_SHARDED")


async def acquire(calls: Calls, name: str, value: Data, ttl: float, timeout: float | None) -> AsyncLock:
    if timeout is not None and math.isnan(timeout):
        raise ValueError("timeout is nan: give a number of seconds, or None")
    deadline, value = None if timeout is None else time.monotonic() + timeout, to_bytes(value)
    await check_name(calls, name)
    router, lease = calls.router, await grant(calls, ttl)
    release = functools.partial(lease._revoke, "the client is closed")
    router.before_close.add(release)
    lease._keeper.add_done_callback(lambda _: router.before_close.discard(release))
    entry = Put(f"{name}/{lease.id:x}", value, lease.id)
    if timeout is not None and timeout <= 0:
        queued = asyncio.create_task(_try(calls, name, entry))
    else:
        queued = asyncio.create_task(_until_answered(lambda: _win(calls, name, entry, deadline), deadline))
    try:
        await asyncio.wait([queued, lease._keeper], return_when=asyncio.FIRST_COMPLETED)
        if router.closing:
            raise ClosedError("the client is closed")
        if not lease.alive:
            raise await lease.wait_ended()
        return AsyncLock(calls, lease, *queued.result())
    except GeneratorExit:  # its event loop has ended, or belongs to the parent process
        raise
    except BaseException:
        abandon(queued)
        await lease.close()
        raise


async def _try(calls: Calls, name: str, entry: Put) -> tuple[KeyValue, int]:
    """Enters the queue only if it is empty. etcd can leave the outcome unknown; a further try then finds the key."""
    own, deadline = Get(entry.key), time.monotonic() + calls.timeout
    enter = functools.partial(execute, calls, [entry, own], [missing(prefix(f"{name}/"))], [own])
    result = await _until_answered(enter, deadline, OutcomeUnknownError)
    if not result.reads[0]:
        raise TimeoutError(f"another client still holds {name}")
    return result.reads[0][0], result.revision


async def _win(calls: Calls, name: str, entry: Put, deadline: float | None) -> tuple[KeyValue, int]:
    """Enters the queue unless the key is there, so a second run keeps the place.

    Returns the key, and a revision at which it was the owner.
    """
    reads = [Get(entry.key), GetOldest(prefix(f"{name}/"))]
    joined = await execute(calls, [entry, *reads], [missing(entry.key)], reads)
    [own], [owner] = joined.reads
    if owner.key == own.key:
        return own, joined.revision
    while True:
        page = await read_queue(calls, name, until=own.create_revision)
        if not page.pairs or page.pairs[0].key != own.key:
            raise LeaseLostError(f"the key {own.key.decode()} was deleted while it waited")
        if len(page.pairs) == 1:
            return own, page.revision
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


async def observe(calls: Calls, name: str, timeout: float | None) -> AsyncGenerator[KeyValue]:
    last: KeyValue | None = None

    async def next_leader() -> KeyValue:
        if last is None:
            await check_name(calls, name)
        while True:
            page = await read_queue(calls, name)
            if page.pairs and page.pairs[0] != last:
                return page.pairs[0]
            await _await_change(calls, KeyRange(page.pairs[0].key) if page.pairs else prefix(f"{name}/"), page.revision)

    while True:
        try:
            async with asyncio.timeout(timeout):
                last = await _until_answered(next_leader, None)
        except TimeoutError:
            raise TimeoutError(f"{name} has got no new leader or value in {timeout} s") from None
        yield last


async def _await_change(calls: Calls, keys: KeyRange, revision: int) -> None:
    with suppress(CompactedError):  # the caller reads the queue again
        async with await open_watch(calls, keys, revision) as watch:
            await anext(watch)


async def _until_answered[T](
    step: Callable[[], Awaitable[T]], deadline: float | None, repeated: type[ConcordError] = ConcordError
) -> T:
    """The queue outlives elections and restarts, and so does a waiting candidate."""
    retries = itertools.count()
    while True:
        try:
            return await step()
        except repeated as error:
            if not error.temporary or isinstance(error, LeaseLostError) or (deadline and time.monotonic() > deadline):
                raise
        await asyncio.sleep(backoff(next(retries), (deadline or math.inf) - time.monotonic()))
