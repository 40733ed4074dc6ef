"""The client for asyncio."""

import copy
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable
from datetime import timedelta
from typing import Literal, Self, Unpack

from google.protobuf.message import Message

from ._addition import Addition
from ._batch import BatchResult, Condition, Delete, Operation, Put, execute, to_request
from ._buckets import to_partitioning
from ._calls import Calls
from ._commit import commit_add
from ._coordination import AsyncLock, acquire, check_name, observe, read_queue
from ._copy import MAX_COPY_BYTES, AsyncLocalCopy, open_copy
from ._index import AsyncIndex
from ._keys import Data, KeyRange, Keys, KeyValue, Page, scanned_range, to_bytes, to_page, to_range
from ._lease import AsyncLease, grant, put_expiring
from ._many import Pairs, get_many, put_many, to_keys, to_pairs
from ._method import Method
from ._options import Options
from ._resend import check_key
from ._resource import Opening, Resource
from ._scan import PAGE_SIZE, pages, pairs_of, take_snapshot
from ._series import AsyncSeries, to_millis
from ._store import Priority, StoreRuns
from ._transaction import AsyncTransaction, RevisionRuns, Runs
from ._watch import AsyncWatch, open_watch
from .proto.concord import keyspaces_pb2, series_pb2
from .proto.concord.keyspaces import Keyspaces
from .proto.concord.series import Series
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest


class ByKeyspace[T]:
    """The parts of a transaction, by the name of their keyspace. The empty name is the keyspace of the client."""

    def __init__(self, part: Callable[[str], T]) -> None:
        self._part = part

    def __getitem__(self, keyspace: str) -> T:
        return self._part(keyspace)


class AsyncClient(Resource):
    """Calls one keyspace of a cluster, from the tasks of one event loop. It connects with the first call.

    `endpoints` lists all members. The default is the variable `CONCORD_ENDPOINTS`, or else `127.0.0.1:2379`.

    Each write is resent until its timeout, and takes effect once. With an `idempotency_key` of 1 to 255 bytes, so do
    all calls with this key, for 24 hours and from any process. Such a key requires ConcordKV 1.2.
    """

    def __init__(self, endpoints: str | Iterable[str] | None = None, **options: Unpack[Options]) -> None:
        self._calls = Calls(endpoints, options)

    def with_timeout(self, seconds: float) -> Self:
        """Returns this client with another time limit. Both share their connections, and close together."""
        other = copy.copy(self)
        other._calls = self._calls.with_timeout(seconds)
        return other

    async def close(self) -> None:
        """Releases the locks, and ends all calls, watches and copies. Other leases are no longer renewed."""
        await self._calls.router.close()

    async def get(self, key: Data, *, revision: int = 0, serializable: bool = False) -> KeyValue | None:
        """Reads a key. A `serializable` read needs no leader, and may be stale."""
        page = await self.range(to_bytes(key), revision=revision, serializable=serializable)
        return page.pairs[0] if page.pairs else None

    async def put(
        self, key: Data, value: Data, *, lease: int = 0, ttl: float | None = None, idempotency_key: str | None = None
    ) -> int:
        """Sets a key, and returns the revision of the change. With `ttl`, the key expires after these seconds."""
        check_key(idempotency_key)
        request = to_request(Put(key, value, lease)).request_put
        if ttl is not None:
            return (await put_expiring(self._calls, request, ttl, idempotency_key)).header.revision
        return (await self._calls.write(KV.Put, request, key=idempotency_key)).header.revision

    async def add(
        self,
        key: Data,
        delta: int,
        min: int | None = None,
        max: int | None = None,
        *,
        lease: int = 0,
        ttl: float | None = None,
        idempotency_key: str | None = None,
    ) -> int:
        """Adds to a decimal 64-bit integer exactly once, and returns the sum. It requires ConcordKV.

        A missing key counts as 0, and gets `lease` or expires after `ttl` seconds. An existing key keeps its lease.
        `min` and `max` are inclusive bounds of the sum. The errors `NOT_AN_INTEGER`, `INTEGER_OVERFLOW` and
        `OUT_OF_BOUNDS` change nothing.
        """
        check_key(idempotency_key)
        return await commit_add(self._calls, Addition(to_bytes(key), delta, min, max, lease, ttl), idempotency_key)

    async def get_many(self, keys: Iterable[Data]) -> list[KeyValue | None]:
        """Reads keys as of one point in time, also across shards. Returns one result for each, in their order."""
        return await get_many(self._calls, to_keys(keys))

    async def put_many(self, pairs: Pairs, *, lease: int = 0) -> list[int]:
        """Sends independent puts concurrently. Returns their revisions, or raises `PutManyError` with all results.

        The timeout applies to each put. The puts of one key apply in their order, so none follows an unknown outcome.
        """
        return await put_many(self._calls, to_pairs(pairs), lease)

    async def delete(self, keys: Keys, *, idempotency_key: str | None = None) -> int:
        """Deletes a key or a range, and returns the number of keys."""
        check_key(idempotency_key)
        request = to_request(Delete(keys)).request_delete_range
        return (await self._calls.write(KV.DeleteRange, request, key=idempotency_key)).deleted

    async def count(self, keys: Keys) -> int:
        span = to_range(keys)
        return (
            await self._calls.read(KV.Range, RangeRequest(key=span.start, range_end=span.end, count_only=True))
        ).count

    async def range(
        self,
        keys: Keys,
        *,
        limit: int = 0,
        revision: int = 0,
        descending: bool = False,
        keys_only: bool = False,
        serializable: bool = False,
    ) -> Page:
        """Reads a range in one request."""
        span = to_range(keys)
        request = RangeRequest(key=span.start, range_end=span.end, limit=limit, revision=revision, keys_only=keys_only)
        request.sort_order = RangeRequest.DESCEND if descending else RangeRequest.NONE
        request.serializable = serializable
        return to_page(await self._calls.read(KV.Range, request, local=serializable))

    def scan(
        self,
        keys: KeyRange,
        *,
        revision: int = 0,
        keys_only: bool = False,
        page_size: int = PAGE_SIZE,
        snapshot: str | None = None,
    ) -> AsyncGenerator[KeyValue]:
        """Yields a range page by page, as of one revision or a `snapshot`.

        In a sharded keyspace without a snapshot, each page shows the latest state.
        """
        return pairs_of(pages(self._calls, scanned_range(keys), revision, keys_only, page_size, snapshot))

    async def snapshot(self, keys: KeyRange) -> str:
        """Returns a cursor for one point in time in all shards: for `scan(snapshot=…)`, then `watch(after=…)`."""
        return await take_snapshot(self._calls, scanned_range(keys))

    async def batch(
        self,
        operations: Iterable[Operation],
        *,
        when: Iterable[Condition] = (),
        otherwise: Iterable[Operation] = (),
        idempotency_key: str | None = None,
    ) -> BatchResult:
        """Executes all `operations` at once if all conditions hold, and else those in `otherwise`."""
        check_key(idempotency_key)
        return await execute(self._calls, operations, when, otherwise, key=idempotency_key, can_ask=True)

    async def transact[T](
        self,
        block: Callable[[AsyncTransaction], Awaitable[T]],
        *,
        timeout: float | None = None,
        idempotency_key: str | None = None,
    ) -> T:
        """Runs `block` and commits its writes. It runs again if its reads have changed: give it no other effects.

        `timeout` limits all waits, runs and requests together, but does not interrupt the block. After these seconds,
        the call raises `OverdueError` and writes nothing, or `OutcomeUnknownError` if its commit is unresolved.

        If a call with the same `idempotency_key` has committed, this one writes nothing. It raises a `RejectedError`
        with the name `ALREADY_COMMITTED`, also in place of an error of the block. It has the result of `set_result`.
        """
        runs = await self._runs(timeout, idempotency_key)
        return await runs.run(lambda: block(runs.view("")))

    async def transact_across[T](
        self,
        block: Callable[[ByKeyspace[AsyncTransaction]], Awaitable[T]],
        *,
        priority: Priority = "normal",
        timeout: float | None = None,
        idempotency_key: str | None = None,
    ) -> T:
        """As `transact`, over all keyspaces that permit transactions."""
        runs = StoreRuns(self._calls.within(timeout), priority, idempotency_key)
        return await runs.run(lambda: block(ByKeyspace(runs.view)))

    def watch(self, keys: Keys, *, after: int | str | None = None, previous: bool = False) -> Opening[AsyncWatch]:
        """Watches the changes after a revision, after a cursor, or after the opening."""
        return Opening(open_watch(self._calls, to_range(keys), after, previous))

    def local_copy(self, keys: KeyRange, *, max_bytes: int = MAX_COPY_BYTES) -> Opening[AsyncLocalCopy]:
        """Loads a range into memory, and follows its changes. `max_bytes` limits its keys and values together."""
        return Opening(open_copy(self._calls, keys, max_bytes))

    def lease(self, ttl: float = 10) -> Opening[AsyncLease]:
        """Grants a lease for `ttl` seconds, and renews it."""
        return Opening(grant(self._calls, ttl))

    def lock(self, name: str, *, ttl: float = 10, timeout: float | None = None) -> Opening[AsyncLock]:
        """Waits for a lock, which is not reentrant. Raises `TimeoutError` if it is not free after `timeout` seconds."""
        return self.campaign(name, b"", ttl=ttl, timeout=timeout)

    def campaign(self, name: str, value: Data, *, ttl: float = 10, timeout: float | None = None) -> Opening[AsyncLock]:
        """Waits until this candidate leads the election. Observers see `value`."""
        return Opening(acquire(self._calls, name, value, ttl, timeout))

    async def leader(self, name: str) -> KeyValue | None:
        await check_name(self._calls, name)
        page = await read_queue(self._calls, name)
        return page.pairs[0] if page.pairs else None

    def observe(self, name: str, *, timeout: float | None = None) -> AsyncGenerator[KeyValue]:
        """Yields the leader, and then each new leader or value. It omits those that were replaced meanwhile.

        Raises `TimeoutError` if one of these waits lasts for `timeout` seconds.
        """
        return observe(self._calls, name, timeout)

    def index(self, name: str) -> AsyncIndex:
        return AsyncIndex(self._calls, name)

    @property
    def series(self) -> AsyncSeries:
        return AsyncSeries(self._calls)

    async def create_keyspace(
        self,
        name: str,
        *,
        shards: int = 0,
        partitioning: Literal["key", "tag"] | int = "key",
        replicas: int | None = None,
        transactions: bool | None = None,
    ) -> None:
        """Only a client of `default` creates, lists and drops keyspaces.

        `partitioning` names the part of a key that selects its shard: all of it, its `{tag}`, or a number of leading
        path segments. Without `replicas`, each member has each shard.
        """
        settings = keyspaces_pb2.KeyspaceSettings(replicas=replicas, transactions=transactions)
        request = keyspaces_pb2.CreateKeyspaceRequest(
            name=name, settings=settings, shards=shards, partitioning=to_partitioning(partitioning, shards)
        )
        await self.call(Keyspaces.Create, request)

    async def create_series_keyspace(self, name: str, *, retention: timedelta | None = None, shards: int = 0) -> None:
        settings = series_pb2.SeriesSettings(retention_millis=to_millis(retention))
        await self.call(Series.Create, series_pb2.CreateSeriesRequest(name=name, settings=settings, shards=shards))

    async def keyspaces(self) -> list[keyspaces_pb2.Keyspace]:
        return list((await self._calls.read(Keyspaces.List, keyspaces_pb2.ListKeyspacesRequest())).keyspaces)

    async def drop_keyspace(self, name: str) -> None:
        await self.call(Keyspaces.Drop, keyspaces_pb2.DropKeyspaceRequest(name=name))

    async def call[Q: Message, A: Message](self, method: Method[Q, A], request: Q, *, repeatable: bool = False) -> A:
        """Calls any method of `concordkv.proto`. It counts as a write unless it is `repeatable`."""
        return await (self._calls.read(method, request) if repeatable else self._calls.write(method, request))

    def stream[Q: Message, A: Message](self, method: Method[Q, A], request: Q) -> AsyncGenerator[A]:
        """Calls a method that only reads and has several answers. The timeout applies to each of them."""
        return self._calls.stream(method, request)

    async def _runs(self, timeout: float | None, key: str | None) -> Runs:
        calls = self._calls.within(timeout)
        if key is not None or await calls.sharded():
            return StoreRuns(calls, "normal", key)
        member = calls.router.members[0]
        return RevisionRuns(calls, member.has_store and time.monotonic() >= member.txn_until)
