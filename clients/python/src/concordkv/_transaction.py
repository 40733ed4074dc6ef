"""Optimistic transactions: reads go to the cluster, writes wait for the commit, and a conflict repeats the block."""

import asyncio
import random
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable

from grpc import StatusCode

from ._batch import Condition, Delete, Put, compare, execute, missing, unchanged
from ._calls import Calls
from ._coordination import AsyncLock
from ._errors import CompactedError, ConflictError, LeaseLostError, RejectedError
from ._keys import Data, KeyRange, KeyValue, scanned_range, to_bytes, to_page
from ._process import T
from ._resource import Resource
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest

MAX_RUNS = 100
MAX_SCANNED_KEYS = 10_000


class AsyncTransaction:
    """The keys of one keyspace in one run of a block. Reads see one point in time, and the own writes."""

    def __init__(self, runs: "Runs", keyspace: str) -> None:
        self._runs = runs
        self._keyspace = keyspace
        self._reads: dict[KeyRange, list[KeyValue]] = {}
        self._writes: dict[bytes, Put | Delete] = {}

    async def get(self, key: Data) -> bytes | None:
        name = to_bytes(key)
        if write := self._writes.get(name):
            return to_bytes(write.value) if isinstance(write, Put) else None
        pairs = await self._read(KeyRange(name))
        return pairs[0].value if pairs else None

    async def scan(self, keys: KeyRange) -> dict[bytes, bytes]:
        """Returns the values of a small range, in the order of their keys."""
        keys = scanned_range(keys)
        values = {pair.key: pair.value for pair in await self._read(keys) if pair.key not in self._writes}
        values |= {k: to_bytes(w.value) for k, w in self._writes.items() if isinstance(w, Put) and k in keys}
        return dict(sorted(values.items()))

    async def guard(self, lock: AsyncLock) -> None:
        """Commits only while `lock`, of this keyspace, is held. Otherwise it raises `LeaseLostError`."""
        try:
            if [pair.create_revision for pair in await self._read(KeyRange(lock.key))] != [lock.fencing_token]:
                raise LeaseLostError(f"this client does not hold {lock.key!r} in the keyspace of the transaction")
        except BaseException as error:
            self._runs.failed_guard = error
            raise

    def put(self, key: Data, value: Data, *, lease: int = 0) -> None:
        self._require_running()
        self._writes[to_bytes(key)] = Put(key, to_bytes(value), lease)

    def delete(self, key: Data) -> None:
        self._require_running()
        self._writes[to_bytes(key)] = Delete(key)

    async def _read(self, keys: KeyRange) -> list[KeyValue]:
        async with self._runs.turn:  # each read builds on the earlier ones
            self._require_running()
            if keys not in self._reads:
                pairs, count = await self._runs.read(self._keyspace, keys)
                if count > MAX_SCANNED_KEYS:
                    raise ValueError(f"a transaction scans at most {MAX_SCANNED_KEYS} keys at once, not {count}")
                self._reads[keys] = pairs
            return self._reads[keys]

    def _require_running(self) -> None:
        if self._runs.views.get(self._keyspace) is not self:
            raise RuntimeError("this run of the transaction has ended: use it only inside its block")


class Runs(Resource, ABC):
    """The runs of one transaction."""

    def __init__(self, calls: Calls) -> None:
        self.calls = calls.outlasting_overload()
        self.views: dict[str, AsyncTransaction] = {}
        self.turn = asyncio.Lock()
        self.outdated = False
        """Whether this run cannot succeed, even if its block has caught the error."""
        self.failed_guard: BaseException | None = None
        """It prevents the commit, even if the block has caught it."""
        self._count = 0

    @abstractmethod
    async def prepare(self) -> None:
        """Forgets the reads of the last run."""

    @abstractmethod
    async def read(self, keyspace: str, keys: KeyRange) -> tuple[list[KeyValue], int]:
        """Returns the first pairs of a range, and the number of all."""

    @abstractmethod
    async def commit(self) -> bool:
        """Returns false after a conflict."""

    def view(self, keyspace: str) -> AsyncTransaction:
        name = keyspace or self.calls.keyspace
        return self.views.setdefault(name, AsyncTransaction(self, name))

    def writes(self) -> list[tuple[str, bytes, Put | Delete]]:
        return [(name, key, write) for name, view in self.views.items() for key, write in view._writes.items()]

    def conflict(self) -> ConflictError:
        self.outdated = True
        return ConflictError("another client has changed the keys of this run")

    async def begin(self) -> None:
        if self._count == MAX_RUNS:
            raise ConflictError(f"other clients changed the keys in each of {MAX_RUNS} runs: use fewer common keys")
        if self._count > 2:
            await asyncio.sleep(random.uniform(0, min(128, 2**self._count)) / 1000)
        async with self.turn:
            await self.prepare()
            self._count += 1
            self.views, self.outdated, self.failed_guard = {}, False, None

    async def finish(self) -> bool:
        """Ends a run whose block has returned. Returns false if the block must run again."""
        if self.outdated:
            return False
        if self.failed_guard:
            raise self.failed_guard
        return await self.commit()

    async def run(self, block: Callable[[], Awaitable[T]]) -> T:
        async with self:
            while True:
                await self.begin()
                try:
                    result = await block()
                except Exception:
                    if not self.outdated:
                        raise
                else:
                    if await self.finish():
                        return result

    async def close(self) -> None:
        self.views = {}


class RevisionRuns(Runs):
    """A transaction with the calls of etcd: it reads at one revision, and commits by a batch with conditions."""

    async def prepare(self) -> None:
        self._revision = 0
        self._conditions: list[Condition] = []

    async def read(self, keyspace: str, keys: KeyRange) -> tuple[list[KeyValue], int]:
        request = RangeRequest(key=keys.start, range_end=keys.end, revision=self._revision, limit=MAX_SCANNED_KEYS)
        try:
            page = to_page(await self.calls.read(KV.Range, request))
        except CompactedError:
            raise self.conflict() from None
        if await self.calls.sharded():  # the next key can be in a shard with other revisions
            reason = "a sharded keyspace has replaced the one that this client knew: repeat the transaction"
            raise RejectedError(reason, StatusCode.ABORTED, name="KEYSPACE_IS_SHARDED")
        self._revision = self._revision or page.revision
        self._conditions += map(unchanged, page.pairs)  # the comparison of a range misses deletions
        if not page.pairs:
            self._conditions.append(missing(keys))
        elif keys.end:
            self._conditions.append(compare(keys, "mod_revision", "<", self._revision + 1))
        return page.pairs, page.count

    async def commit(self) -> bool:
        writes = [write for _, _, write in self.writes()]
        return not writes or (await execute(self.calls, writes, self._conditions)).succeeded
