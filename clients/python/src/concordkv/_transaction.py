"""Optimistic transactions: reads go to the cluster, writes wait for the commit, and a conflict repeats the block."""

import asyncio
import random
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import cached_property
from itertools import batched

from grpc import StatusCode

from ._addition import Addition
from ._batch import Condition, Delete, Get, Put, PutExpiring, PutKeepingLease, compare, execute, missing, unchanged
from ._calls import Calls
from ._commit import is_conflict, send_commit, to_write
from ._coordination import AsyncLock
from ._errors import CompactedError, ConflictError, LeaseLostError, OverdueError, RejectedError
from ._keys import Data, KeyRange, KeyValue, scanned_range, to_bytes, to_page
from ._lease import grant_unrenewed
from ._many import to_keys
from ._resource import Resource
from ._turns import ScopedKey, Turn, inside_block
from .proto.concord import store_pb2 as pb
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest, RequestOp, TxnRequest

MAX_RUNS = 100
MAX_SCANNED_KEYS = 10_000
_MAX_RESULT_BYTES = 1024
# The default of `--max-txn-ops`.
_MAX_BATCHED_READS = 128
# The time for which transactions avoid `Store` after a server has rejected it.
_TXN_LIMIT = (
    "each key that the transaction reads or scans is a condition, "
    "and --max-txn-ops allows 128 conditions and 128 writes by default"
)
_TXN_SECONDS = 60

type Change = tuple[str, Addition | Put | Delete]
"""A change with the name of its keyspace."""


class AsyncTransaction:
    """The keys of one keyspace in one run of a block. Reads see one point in time, and the own writes.

    A failed read, guard, add or result prevents the commit, even if the block catches the error.
    """

    def __init__(self, runs: Runs, keyspace: str) -> None:
        self._runs = runs
        self._keyspace = keyspace
        self._stored: dict[bytes, KeyValue] = {}
        """The existing keys in the ranges that this run has read."""
        self._ranges: set[KeyRange] = set()
        self._scans: list[KeyRange] = []
        self._changes: dict[bytes, list[Addition | Put | Delete]] = {}
        """A write replaces earlier ones, but no add whose sum is unknown: that add may still fail."""
        self._failure: Exception | None = None

    async def get(self, key: Data) -> bytes | None:
        await self._load([name := to_bytes(key)])
        return self._value(name)

    async def get_many(self, keys: Iterable[Data]) -> list[KeyValue | None]:
        """Returns one result for each key, in few requests. The numbers in the pair of an own write are 0."""
        await self._load(names := to_keys(keys))
        own = {key: self._value(key) for key in names if key in self._changes}
        pairs = {key: None if value is None else KeyValue(key, value, 0, 0, 0, 0) for key, value in own.items()}
        return [pairs.get(key, self._stored.get(key)) for key in names]

    async def scan(self, keys: KeyRange) -> dict[bytes, bytes]:
        """Returns the values of a small range, in the order of their keys."""
        await self._read([keys := scanned_range(keys)])
        found = sorted(key for key in {*self._stored, *self._changes} if key in keys)
        return {key: value for key in found if (value := self._value(key)) is not None}

    async def guard(self, lock: AsyncLock) -> None:
        """Commits only while `lock`, of this keyspace, is held. Otherwise it raises `LeaseLostError`."""
        with self._noting_failure():
            await self._read([KeyRange(lock.key)])
            if not (pair := self._stored.get(lock.key)) or pair.create_revision != lock.fencing_token:
                raise LeaseLostError(f"this client does not hold {lock.key!r} in the keyspace of the transaction")

    def put(self, key: Data, value: Data, *, lease: int = 0) -> None:
        self._change(to_bytes(key), Put(key, to_bytes(value), lease))

    def delete(self, key: Data) -> None:
        self._change(to_bytes(key), Delete(key))

    def add(
        self,
        key: Data,
        delta: int,
        min: int | None = None,
        max: int | None = None,
        *,
        lease: int = 0,
        ttl: float | None = None,
    ) -> None:
        """Adds to a decimal integer, as `AsyncClient.add` does. A failed add ends the transaction without a write."""
        with self._noting_failure():
            self._change(to_bytes(key), Addition(to_bytes(key), delta, min, max, lease, ttl))

    def set_result(self, result: Data) -> None:
        """Attaches at most 1,024 bytes, such as a generated ID, to the commit of a transaction with an idempotency key.

        If this run writes, a repetition of the transaction gets them as `RejectedError.earlier_result`. Each run starts
        without a result, and the last call in any keyspace counts.
        """
        with self._noting_failure():
            self._require_running()
            if not self._runs.keyed:
                raise ValueError("only a transaction with an idempotency key stores a result: pass idempotency_key")
            if len(data := to_bytes(result)) > _MAX_RESULT_BYTES:
                limit = f"at most {_MAX_RESULT_BYTES} are allowed"
                raise ValueError(f"the result has {len(data)} bytes, and {limit}: put larger data into a key")
            self._runs.result = data

    @contextmanager
    def _noting_failure(self) -> Iterator[None]:
        try:
            yield
        except BaseException as error:
            cancelled = OverdueError("a read of the transaction was cancelled, so nothing was written")
            self._failure = self._failure or (error if isinstance(error, Exception) else cancelled)
            raise

    def _change(self, key: bytes, change: Addition | Put | Delete) -> None:
        self._require_running()
        changes = self._changes.setdefault(key, [])
        if not any(isinstance(each, Addition) for each in (change, *changes[:2])):
            changes.clear()
        changes.append(change)

    def _value(self, key: bytes) -> bytes | None:
        write = self._resolve(key)
        return to_bytes(write.value) if isinstance(write, Put) else None

    def _resolve(self, key: bytes) -> Put | Delete:
        """Returns the state of a loaded key as one write. A failed add stays, so the commit fails, too."""
        pair = self._stored.get(key)
        write = (PutKeepingLease if pair.lease else Put)(key, pair.value) if pair else Delete(key)
        for change in self._changes.get(key, ()):
            if not isinstance(change, Addition):
                write = change
            elif isinstance(write, Put):
                write = replace(write, value=change.apply(to_bytes(write.value)))
            elif change.ttl:
                write = PutExpiring(key, change.apply(b"0"), ttl=change.ttl)
            else:
                write = Put(key, change.apply(b"0"), change.lease)
        if key in self._changes:
            self._changes[key] = [write]
        return write

    def _has_read(self, key: bytes) -> bool:
        return KeyRange(key) in self._ranges or any(key in each for each in self._scans)

    def _unread_add(self, key: bytes) -> Addition | None:
        """Returns one add that replaces all uses of a key in this run."""
        first, *later = self._changes[key]
        merged = first if isinstance(first, Addition) and not self._has_read(key) else None
        for change in later:
            merged = merged.then(change) if merged and isinstance(change, Addition) else None
        return merged

    async def _load(self, keys: list[bytes]) -> None:
        """Reads the keys, except those whose changes start with a write."""
        needed = (key for key in keys if key not in self._changes or isinstance(self._changes[key][0], Addition))
        if ranges := [*map(KeyRange, dict.fromkeys(needed))]:
            await self._read(ranges)

    async def _read(self, ranges: list[KeyRange]) -> None:
        with self._noting_failure():
            async with self._runs.reading:  # each read builds on the earlier ones
                self._require_running()
                ranges = [r for r in ranges if not (r in self._ranges if r.end else self._has_read(r.start))]
                for keys in ranges:
                    await self._runs.await_turn(self._keyspace, keys)
                self._require_running()
                for pairs, count in await self._runs.read(self._keyspace, ranges) if ranges else ():
                    if count > MAX_SCANNED_KEYS:
                        raise ValueError(f"a transaction scans at most {MAX_SCANNED_KEYS} keys at once, not {count}")
                    self._stored.update((pair.key, pair) for pair in pairs)
                self._ranges.update(ranges)
                self._scans += [keys for keys in ranges if keys.end]

    def _require_running(self) -> None:
        if self._runs.views.get(self._keyspace) is not self:
            raise RuntimeError("this run of the transaction has ended: use it only inside its block")


class Runs(Resource, ABC):
    """The runs of one transaction."""

    sends_adds = False
    """Whether the commit can carry adds."""
    keyed = False
    """Whether the transaction has an idempotency key from the application."""

    def __init__(self, calls: Calls, takes_turns: bool = True) -> None:
        self.calls = calls.outlasting_overload()
        self.views: dict[str, AsyncTransaction] = {}
        self.reading = asyncio.Lock()
        self.outdated = False
        """Whether this run cannot succeed, even if its block has caught the error."""
        self.result = b""
        """The bytes that the commit of this run stores with the idempotency key."""
        self._count = 0
        self._timeout = min(calls.timeout, calls.deadline - time.monotonic()) if takes_turns else 0
        self._identity = object()

    @abstractmethod
    async def prepare(self) -> None:
        """Forgets the reads of the last run."""

    @abstractmethod
    async def read(self, keyspace: str, ranges: list[KeyRange]) -> list[tuple[list[KeyValue], int]]:
        """Returns the first pairs of each range, and the number of all."""

    @abstractmethod
    async def commit(self, changes: list[Change]) -> bool:
        """Returns false after a conflict."""

    async def look_up(self, failure: Exception) -> None:
        """Follows each failure. It raises another error if an earlier call has committed, or may have."""

    @cached_property
    def _turn(self) -> Turn:
        """It is created on the event loop, unlike the runs of a blocking client."""
        return Turn(self.calls.hot_keys, self._timeout, self._identity)

    async def await_turn(self, keyspace: str, keys: KeyRange) -> bool:
        """Precedes each read. Returns whether other transactions may have changed the keys during a wait."""
        return await self._turn.before_read(keyspace, keys)

    def view(self, keyspace: str) -> AsyncTransaction:
        name = keyspace or self.calls.keyspace
        return self.views.setdefault(name, AsyncTransaction(self, name))

    def written(self) -> list[ScopedKey]:
        """Returns the changed keys, except those of unread adds."""
        return [(name, key) for name, view in self.views.items() for key in view._changes if not view._unread_add(key)]

    def conflict(self) -> ConflictError:
        self.outdated = True
        return ConflictError("another client has changed the keys of this run")

    async def begin(self) -> None:
        if self._count == MAX_RUNS:
            raise ConflictError(f"other clients changed the keys in each of {MAX_RUNS} runs: use fewer common keys")
        async with self.reading:
            if self._count:
                contended = [(name, key) for name, key in self.written() if self.views[name]._has_read(key)]
                if not await self._turn.after_conflict(contended) and self._count > 2:
                    pause = random.uniform(0, min(128, 2**self._count)) / 1000
                    await asyncio.sleep(min(pause, self.calls.deadline - time.monotonic()))
            await self.prepare()
            self.calls.require_time()
            self._count += 1
            self.views, self.outdated, self.result = {}, False, b""

    async def finish(self) -> bool:
        """Ends a run whose block has returned. Returns false if the block must run again."""
        if self.outdated:
            return False
        for view in self.views.values():
            if view._failure:
                raise view._failure
        self.calls.require_time()
        changes: list[Change] = []
        try:
            for name, view in [*self.views.items()]:
                adds = {key: view._unread_add(key) if self.sends_adds else None for key in view._changes}
                await view._load([key for key, add in adds.items() if not add])
                changes += [(name, add or view._resolve(key)) for key, add in adds.items()]
        except ConflictError:
            return False
        self._turn.wrote(self.written())
        for place, (name, put) in enumerate(changes):
            if isinstance(put, PutExpiring):
                changes[place] = name, Put(put.key, put.value, await grant_unrenewed(self.calls, name, put.ttl))
        try:
            return await self.commit(changes)
        except RejectedError as error:
            if error.name != "ADD_TO_VALIDATED_KEY" or not self.sends_adds:
                raise
            self.sends_adds = False  # a validator can check the sum of the next run
            return False

    @contextmanager
    def running_block(self) -> Iterator[None]:
        """Ignores the failure of an outdated run, which `finish` then repeats."""
        try:
            with inside_block(self._identity):
                yield
        except Exception:
            if not self.outdated:
                raise

    async def run[T](self, block: Callable[[], Awaitable[T]]) -> T:
        async with self:
            try:
                while True:
                    await self.begin()
                    with self.running_block():
                        result = await block()
                    if await self.finish():
                        return result
            except Exception as error:
                await self.look_up(error)
                raise

    async def close(self) -> None:
        self._turn.end(self.written())
        self.views = {}


class RevisionRuns(Runs):
    """A transaction in one etcd keyspace. It reads at one revision, so a block that only reads never runs again.

    It commits with `Store/Commit`. The fallback is a batch with conditions: etcd has nothing else, release 1.2 may
    ask for the setting `transactions`, and a raised `--max-txn-ops` can permit more than the limits of a commit.
    """

    def __init__(self, calls: Calls, has_store: bool = False) -> None:
        super().__init__(calls)
        self._uses_store = self.sends_adds = has_store
        self._exceeded: RejectedError | None = None

    async def prepare(self) -> None:
        self._revision = 0
        self._versions: list[pb.ReadVersion] = []
        self._conditions: list[Condition] = []

    async def await_turn(self, keyspace: str, keys: KeyRange) -> bool:
        """Moves to the current revision if the earlier reads are still valid. The old one would cause a conflict."""
        if (waited := await super().await_turn(keyspace, keys)) and self._revision:
            with suppress(RejectedError):  # the old revision stays correct
                # Without a read, etcd would check the conditions in a stale state.
                if current := await execute(self.calls, [Get(keys.start)], self._conditions):
                    self._revision = current.revision
        return waited

    async def read(self, keyspace: str, ranges: list[KeyRange]) -> list[tuple[list[KeyValue], int]]:
        parts = batched(ranges, _MAX_BATCHED_READS, strict=False)
        return [found for part in parts for found in await self._read_batch(part)]

    async def _read_batch(self, ranges: tuple[KeyRange, ...]) -> list[tuple[list[KeyValue], int]]:
        at, limit = self._revision, MAX_SCANNED_KEYS
        requests = [RangeRequest(key=keys.start, range_end=keys.end, revision=at, limit=limit) for keys in ranges]
        try:
            if len(requests) == 1:
                pages = [to_page(await self.calls.read(KV.Range, requests[0]))]
            else:
                batch = TxnRequest(success=(RequestOp(request_range=each) for each in requests))
                pages = [to_page(each.response_range) for each in (await self.calls.read(KV.Txn, batch)).responses]
        except CompactedError:
            raise self.conflict() from None
        if await self.calls.sharded():  # the next key can be in a shard with other revisions
            reason = "a sharded keyspace has replaced the one that this client knew: repeat the transaction"
            raise RejectedError(reason, StatusCode.ABORTED, name="KEYSPACE_IS_SHARDED")
        self._revision = self._revision or pages[0].revision
        for keys, page in zip(ranges, pages, strict=True):
            revision = self._revision if keys.end else page.pairs[0].mod_revision if page.pairs else 0
            span = pb.KeyRange(key=keys.start, range_end=keys.end)
            self._versions.append(pb.ReadVersion(range=span, revision=revision, count=page.count))
            self._conditions += map(unchanged, page.pairs)  # the comparison of a range misses deletions
            if not page.pairs:
                self._conditions.append(missing(keys))
            elif keys.end:
                self._conditions.append(compare(keys, "mod_revision", "<", self._revision + 1))
        return [(page.pairs, page.count) for page in pages]

    async def commit(self, changes: list[Change]) -> bool:
        if not changes:
            return True
        if self._uses_store:
            return await self._commit_in_store(changes)
        writes = [write for _, write in changes if not isinstance(write, Addition)]
        try:
            return (await execute(self.calls, writes, self._conditions)).succeeded
        except RejectedError as error:
            if self._exceeded and error.name in ("TOO_MANY_OPERATIONS", "REQUEST_TOO_LARGE"):
                raise self._exceeded from None
            if error.name == "TOO_MANY_OPERATIONS":
                reason = f"{error.reason}: {_TXN_LIMIT}"
                raise RejectedError(reason, error.code, error.endpoint, name=error.name) from None
            raise

    async def _commit_in_store(self, changes: list[Change]) -> bool:
        request = pb.CommitRequest(validate=self._versions, writes=[to_write("", write) for _, write in changes])
        try:
            return (await send_commit(self.calls, request, None)).committed
        except RejectedError as error:
            if is_conflict(error):
                return False
            if error.name in ("TRANSACTION_LIMIT", "TRANSACTION_TOO_LARGE", "TRANSACTION_RANGE_TOO_LARGE"):
                self._exceeded = error
            elif error.code == StatusCode.UNIMPLEMENTED or error.name == "KEYSPACE_WITHOUT_TRANSACTIONS":
                self.calls.router.members[0].txn_until = time.monotonic() + _TXN_SECONDS
            else:
                raise
            self._uses_store = self.sends_adds = False
            return False
