"""The blocking client. Each class has the contract of its namesake with the prefix `Async`."""

import asyncio
import copy
import inspect
import itertools
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Self, Unpack

from google.protobuf.message import Message

from ._batch import BatchResult, Condition, Operation
from ._client import AsyncClient, ByKeyspace
from ._coordination import AsyncLock
from ._copy import MAX_COPY_BYTES, AsyncLocalCopy
from ._errors import ConcordError, LeaseLostError
from ._index import AsyncIndex
from ._keys import Data, KeyRange, Keys, KeyValue
from ._lease import AsyncLease
from ._many import Pairs, to_keys, to_pairs
from ._method import Method
from ._options import Options
from ._process import in_thread
from ._series import MAX_POINTS, AsyncSeries, Point
from ._store import Priority, StoreRuns
from ._thread import Blocking, BlockingResource, blocking, direct, iterate, iterating, wait, wait_opened
from ._transaction import AsyncTransaction, Runs
from ._watch import AsyncWatch, Event


class Transaction(Blocking[AsyncTransaction]):
    """The keys of one keyspace in one run of a block."""

    get = blocking(AsyncTransaction.get)
    scan = blocking(AsyncTransaction.scan)
    put = direct(AsyncTransaction.put)
    delete = direct(AsyncTransaction.delete)
    add = direct(AsyncTransaction.add)
    set_result = direct(AsyncTransaction.set_result)

    def get_many(self, keys: Iterable[Data]) -> list[KeyValue | None]:
        """Returns one result for each key, with at most one request. The numbers in the pair of an own write are 0."""
        return wait(self._inner.get_many(to_keys(keys)))

    def guard(self, lock: Lock) -> None:
        """Commits only while `lock`, of this keyspace, is held. Otherwise it raises `LeaseLostError`."""
        wait(self._inner.guard(lock._inner))


class Lease(BlockingResource[AsyncLease]):
    """A lease that is renewed until it is closed or lost."""

    @property
    def id(self) -> int:
        return self._inner.id

    @property
    def alive(self) -> bool:
        return self._inner.alive

    def wait_ended(self, timeout: float | None = None) -> LeaseLostError:
        return wait(_await_end(self._inner, timeout))


class Lock(BlockingResource[AsyncLock]):
    """A lock or a leadership, until it is closed, its lease is lost or its key is deleted."""

    proclaim = blocking(AsyncLock.proclaim)

    def __init__(self, inner: AsyncLock) -> None:
        super().__init__(inner)
        self.key, self.fencing_token, self.guard = inner.key, inner.fencing_token, inner.guard

    @property
    def held(self) -> bool:
        return self._inner.held

    def wait_ended(self, timeout: float | None = None) -> LeaseLostError:
        return wait(_await_end(self._inner, timeout))

    def __exit__(self, *failure: object) -> None:
        wait(self._inner.__aexit__(*failure))


class Watch(BlockingResource[AsyncWatch]):
    """Yields lists of events, for one reader. Any thread may close it."""

    def __init__(self, inner: AsyncWatch) -> None:
        super().__init__(inner)
        self._unread: list[Event] = []
        """The events of a read that was interrupted."""
        self._before = inner.cursor

    @property
    def cursor(self) -> str:
        return self._before if self._unread else self._inner.cursor

    @property
    def interruption(self) -> ConcordError | None:
        return self._inner.interruption

    def poll(self, timeout: float | None) -> list[Event]:
        """Returns the next events; none after `timeout` seconds, or if the watch is closed."""

        async def read() -> None:
            if not self._unread:
                self._before = self._inner.cursor
                with suppress(TimeoutError, StopAsyncIteration):
                    async with asyncio.timeout(timeout):
                        self._unread = await anext(self._inner)

        wait(read())
        events, self._unread = self._unread, []
        return events

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> list[Event]:
        if events := self.poll(None):
            return events
        raise StopIteration


class LocalCopy(BlockingResource[AsyncLocalCopy]):
    """The pairs of a range in memory, which follow their changes. Any thread may read them."""

    get = direct(AsyncLocalCopy.get)
    pairs = direct(AsyncLocalCopy.pairs)

    @property
    def stale(self) -> bool:
        return self._inner.stale

    @property
    def stale_reason(self) -> ConcordError | None:
        return self._inner.stale_reason

    def add_listener(self, listener: Callable[[list[Event]], object]) -> None:
        """The listeners of a copy run one at a time, on another thread. They may block, and use the client."""
        if inspect.iscoroutinefunction(listener):
            raise TypeError("the listener is a coroutine function: use AsyncClient, or a plain function")
        self._inner.add_listener(lambda events: in_thread(lambda: listener(events)))


class Index(Blocking[AsyncIndex]):
    """A declared index."""

    create = blocking(AsyncIndex.create)
    status = blocking(AsyncIndex.status)
    drop = blocking(AsyncIndex.drop)
    search = blocking(AsyncIndex.search)
    scan = iterating(AsyncIndex.scan)
    aggregate = blocking(AsyncIndex.aggregate)


class Series(Blocking[AsyncSeries]):
    """The series in the keyspace of the client."""

    range = iterating(AsyncSeries.range)
    list = iterating(AsyncSeries.list)
    delete = blocking(AsyncSeries.delete)

    def append(self, points: Iterable[Point], *, skip_expired: bool = False) -> int:
        """Stores points in any order. One before the retention is an error; `skip_expired` returns their count."""
        rest, expired = iter(points), 0
        while some := [*itertools.islice(rest, MAX_POINTS)]:  # a generator may block, so it runs on this thread
            expired += wait(self._inner.append(some, skip_expired=skip_expired))
        return expired


class Client(BlockingResource[AsyncClient]):
    """Calls one keyspace of a cluster, from any thread. It connects with the first call.

    `endpoints` lists all members. The default is the variable `CONCORD_ENDPOINTS`, or else `127.0.0.1:2379`.
    """

    get = blocking(AsyncClient.get)
    put = blocking(AsyncClient.put)
    add = blocking(AsyncClient.add)
    delete = blocking(AsyncClient.delete)
    count = blocking(AsyncClient.count)
    range = blocking(AsyncClient.range)
    scan = iterating(AsyncClient.scan)
    snapshot = blocking(AsyncClient.snapshot)
    leader = blocking(AsyncClient.leader)
    observe = iterating(AsyncClient.observe, at_once=1)
    create_keyspace = blocking(AsyncClient.create_keyspace)
    create_series_keyspace = blocking(AsyncClient.create_series_keyspace)
    keyspaces = blocking(AsyncClient.keyspaces)
    drop_keyspace = blocking(AsyncClient.drop_keyspace)

    def __init__(self, endpoints: str | Iterable[str] | None = None, **options: Unpack[Options]) -> None:
        super().__init__(AsyncClient(endpoints, **options))

    def with_timeout(self, seconds: float) -> Self:
        """Returns this client with another time limit. Both share their connections, and close together."""
        other = copy.copy(self)
        other._inner = self._inner.with_timeout(seconds)
        return other

    def get_many(self, keys: Iterable[Data]) -> list[KeyValue | None]:
        """Reads keys as of one point in time, also across shards. Returns one result for each, in their order."""
        return wait(self._inner.get_many(to_keys(keys)))

    def put_many(self, pairs: Pairs, *, lease: int = 0) -> list[int]:
        """Sends independent puts concurrently. Returns their revisions, or raises `PutManyError` with all results."""
        return wait(self._inner.put_many(to_pairs(pairs), lease=lease))

    def batch(
        self,
        operations: Iterable[Operation],
        *,
        when: Iterable[Condition] = (),
        otherwise: Iterable[Operation] = (),
        idempotency_key: str | None = None,
    ) -> BatchResult:
        """Executes all `operations` at once if all conditions hold, and else those in `otherwise`."""
        return wait(
            self._inner.batch([*operations], when=[*when], otherwise=[*otherwise], idempotency_key=idempotency_key)
        )

    def transact[T](
        self, block: Callable[[Transaction], T], *, timeout: float | None = None, idempotency_key: str | None = None
    ) -> T:
        """Runs `block` and commits its writes. It runs again if its reads have changed: give it no other effects."""
        runs = wait(self._inner._runs(timeout, idempotency_key))
        return _run(runs, lambda: block(Transaction(runs.view(""))))

    def transact_across[T](
        self,
        block: Callable[[ByKeyspace[Transaction]], T],
        *,
        priority: Priority = "normal",
        timeout: float | None = None,
        idempotency_key: str | None = None,
    ) -> T:
        """As `transact`, over all keyspaces that permit transactions."""
        runs = StoreRuns(self._inner._calls.within(timeout), priority, idempotency_key)
        return _run(runs, lambda: block(ByKeyspace(lambda name: Transaction(runs.view(name)))))

    def watch(self, keys: Keys, *, after: int | str | None = None, previous: bool = False) -> Watch:
        """Watches the changes after a revision, after a cursor, or after this call."""
        return wait_opened(self._inner.watch(keys, after=after, previous=previous), Watch)

    def local_copy(self, keys: KeyRange, *, max_bytes: int = MAX_COPY_BYTES) -> LocalCopy:
        """Loads a range into memory, and follows its changes. `max_bytes` limits its keys and values together."""
        return wait_opened(self._inner.local_copy(keys, max_bytes=max_bytes), LocalCopy)

    def lease(self, ttl: float = 10) -> Lease:
        """Grants a lease for `ttl` seconds, and renews it."""
        return wait_opened(self._inner.lease(ttl), Lease)

    def lock(self, name: str, *, ttl: float = 10, timeout: float | None = None) -> Lock:
        """Waits for a lock, which is not reentrant. Raises `TimeoutError` if it is not free after `timeout` seconds."""
        return wait_opened(self._inner.lock(name, ttl=ttl, timeout=timeout), Lock)

    def campaign(self, name: str, value: Data, *, ttl: float = 10, timeout: float | None = None) -> Lock:
        """Waits until this candidate leads the election. Observers see `value`."""
        return wait_opened(self._inner.campaign(name, value, ttl=ttl, timeout=timeout), Lock)

    def index(self, name: str) -> Index:
        return Index(self._inner.index(name))

    @property
    def series(self) -> Series:
        return Series(self._inner.series)

    def call[Q: Message, A: Message](self, method: Method[Q, A], request: Q, *, repeatable: bool = False) -> A:
        """Calls any method of `concordkv.proto`. It counts as a write unless it is `repeatable`."""
        return wait(self._inner.call(method, request, repeatable=repeatable))

    def stream[Q: Message, A: Message](self, method: Method[Q, A], request: Q) -> Iterator[A]:
        """Calls a method that only reads and has several answers. The timeout applies to each of them."""
        return iterate(self._inner.stream(method, request))


async def _await_end(holder: AsyncLease | AsyncLock, timeout: float | None) -> LeaseLostError:
    async with asyncio.timeout(timeout):
        return await holder.wait_ended()


def _run[T](runs: Runs, block: Callable[[], T]) -> T:
    """As `Runs.run`, with the block on the thread of the caller."""
    with BlockingResource(runs):
        try:
            while True:
                wait(runs.begin())
                with runs.running_block():
                    if asyncio.iscoroutine(result := block()):
                        result.close()
                        raise TypeError("the block is a coroutine function: use AsyncClient, or a plain function")
                if wait(runs.finish()):
                    return result
        except Exception as error:
            wait(runs.look_up(error))
            raise
