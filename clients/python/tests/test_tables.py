"""The tables of `clients/contract`, without a server. Each test replaces only the requests and the clock."""

import asyncio
import math
import re
import selectors
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast
from urllib.parse import unquote_to_bytes

import driver
import pytest

from concordkv import (
    Client,
    CompactedError,
    ConcordError,
    KeyRange,
    OverdueError,
    RejectedError,
    Transaction,
    UnreachableError,
    _lease,
    prefix,
)
from concordkv._addition import Addition
from concordkv._calls import Calls
from concordkv._cursor import parse_cursor
from concordkv._history import History
from concordkv._scan import pages
from concordkv._watch import open_watch
from concordkv.proto.concord import store_pb2 as store
from concordkv.proto.etcd import kv_pb2
from concordkv.proto.etcd import rpc_pb2 as etcd


def table(name: str) -> list[list[str]]:
    lines = (Path(__file__).parents[2] / f"contract/{name}.tsv").read_text(encoding="utf-8").splitlines()
    return [line.split("\t") for line in lines if line and not line.startswith("#")]


def to_addition(text: str) -> Addition:
    return Addition(b"key", **driver.addition(int, *text.split(",")))


def shown_add(add: Addition | store.Add) -> str:
    low, high = add.min, add.max
    if isinstance(add, store.Add):
        low, high = (getattr(add, bound) if add.HasField(bound) else None for bound in ("min", "max"))
    bounds = ["-" if low in (None, -(2**63)) else low, "-" if high in (None, 2**63 - 1) else high]
    expiry = f"ttl/{add.ttl}" if add.ttl else f"lease/{add.lease}" if add.lease else "-"
    return ",".join(map(str, [add.delta, *bounds, expiry]))


@pytest.mark.parametrize("row", table("adds"), ids=" ".join)
def test_a_row_of_adds(row: list[str]) -> None:
    verb, first, later, expected = row
    if verb == "sum":
        value = {"missing": b"0", "empty": b""}.get(first, unquote_to_bytes(first))
        try:
            found = to_addition(later).apply(value).decode()
        except RejectedError as error:
            found = error.name
    else:
        assert verb == "merge"
        merged: Addition | None = to_addition(first)
        for each in later.split():
            merged = merged and merged.then(to_addition(each))
        found = shown_add(merged) if merged else "read"
    assert found == expected


class Backend:
    """The member of a row of `steps.tsv`."""

    def __init__(self, stored: list[str], faults: list[str]) -> None:
        self.pairs: list[kv_pb2.KeyValue] = []
        for pair in stored:
            key, value, lease, *_ = [*pair.replace("@", "=").split("="), "0"]
            revisions: Any = dict.fromkeys(("create_revision", "mod_revision", "version"), 1)
            self.pairs.append(kv_pb2.KeyValue(key=key.encode(), value=value.encode(), lease=int(lease), **revisions))
        self.faults = faults
        self.reads: list[str] = []
        self.commits: list[str] = []
        self.conditions: set[str] = set()
        self.grants = 0

    def happens(self, *faults: str) -> bool:
        found = [each for each in faults if each in self.faults]
        self.faults = [each for each in self.faults if each not in found]
        return bool(found)

    def read(self, ranges: Any) -> list[list[kv_pb2.KeyValue]] | None:
        """Returns `None` for a conflict."""
        keys = sorted(each.key.decode() for each in ranges)
        self.reads.append(",".join(keys))
        if self.happens(*(f"deny:{key}" for key in keys)):
            raise RejectedError("denied", name="PERMISSION_DENIED")
        if self.happens(*(f"outdate:{key}" for key in keys)):
            return None
        return [[pair for pair in self.pairs if pair.key in KeyRange(each.key, each.range_end)] for each in ranges]

    def commit(self, conditions: Any, writes: list[Any]) -> bool:
        self.conditions = {each.key.decode() for each in conditions}
        self.commits.append(" ".join(self.shown(each) for each in sorted(writes, key=lambda each: each.key)))
        if self.happens("reject"):
            raise RejectedError("rejected", name="OUT_OF_BOUNDS")
        return not self.happens("conflict")

    @staticmethod
    def shown(write: Any) -> str:
        key = write.key.decode()
        if isinstance(write, etcd.PutRequest):
            lease = "@keep" if write.ignore_lease else f"@{write.lease}" if write.lease else ""
            return f"put:{key}={write.value.decode()}{lease}"
        return f"sum:{key}={shown_add(write)}" if isinstance(write, store.Add) else f"delete:{key}"

    def ranges(self, requests: list[Any]) -> list[etcd.RangeResponse]:
        if (found := self.read(requests)) is None:
            raise CompactedError
        return [etcd.RangeResponse(header={"revision": 1}, kvs=pairs, count=len(pairs)) for pairs in found]

    def respond(self, method: str, request: Any) -> object:
        if method == "Range":
            return self.ranges([request])[0]
        if method == "Txn":
            operations = [getattr(each, each.WhichOneof("request")) for each in request.success]
            if isinstance(operations[0], etcd.RangeRequest):
                return etcd.TxnResponse(responses=[{"response_range": each} for each in self.ranges(operations)])
            return etcd.TxnResponse(succeeded=self.commit(request.compare, operations))
        if method == "Read":
            found = self.read(request.ranges)
            results = [store.RangeResult(pairs=pairs, count=len(pairs), revision=1) for pairs in found or ()]
            return store.ReadResponse(results=results, unchanged=found is not None)
        if method == "Commit":
            assert not any(each.add.ttl or each.add.lease for each in request.writes)
            writes = [getattr(each, each.WhichOneof("change")) for each in request.writes]
            return store.CommitResponse(committed=self.commit([each.range for each in request.validate], writes))
        if method == "LeaseGrant":
            self.grants += 1
            return etcd.LeaseGrantResponse(ID=1000 + request.TTL, TTL=request.TTL)
        return {"Lock": store.LockResponse(), "Release": store.ReleaseResponse()}[method]


class ScriptedCalls(Calls):
    def __init__(self, respond: Callable[[str, Any], object]) -> None:
        super().__init__("127.0.0.1:1", {})
        self._respond = respond

    async def sharded(self) -> bool:
        return False

    async def _unary(self, method: Any, request: Any, *_: Any, **__: Any) -> Any:
        return self._respond(method.name, request), {}

    async def watch(self, request: Any, *_: Any) -> Any:
        return self._respond("Watch", request)


class Handles(dict[str, Any]):
    """Each name is both the key of a lock and the ID of a lease."""

    def __missing__(self, name: str) -> Any:
        return SimpleNamespace(id=name, _inner=SimpleNamespace(key=name.encode(), fencing_token=1))


STEPS = [[each, *row[1:]] for row in table("steps") for each in (["etcd", "store"] if row[0] == "both" else row[:1])]


@pytest.mark.parametrize("row", STEPS, ids=lambda row: " ".join(row[:4]))
def test_a_row_of_steps(row: list[str]) -> None:
    (kind,), stored, faults, steps, reads, runs, commits, end = ([] if each == "-" else each.split() for each in row)
    verbs = {step.removeprefix("try:").partition(":")[0] for step in steps}
    assert verbs <= {"get", "scan", "fetch", "put", "delete", "sum", "guard", "fail"}
    backend, commands, count = Backend(stored, faults), driver.Commands(), 0
    commands.handles = Handles()

    def block(tx: Transaction) -> list[str]:
        nonlocal count
        count += 1
        return commands._run(lambda _: tx, steps)

    with Client("127.0.0.1:1") as client:
        client._inner._calls = ScriptedCalls(backend.respond)
        transact = {"etcd": client.transact, "store": lambda block: client.transact_across(lambda tx: block(tx[""]))}
        try:
            found = ["ok", *cast(Any, transact[kind])(block)]
        except driver.BlockError:
            found = ["own"]
        except (ConcordError, ValueError) as error:
            found = [getattr(error, "name", "") or driver.kind_of(error)]
    assert (found, [str(count)], " ; ".join(backend.commits), backend.faults) == (end, runs, " ".join(commits), [])
    assert backend.grants == row[6].count("@10")
    if reads != ["*"]:
        assert backend.reads == reads
        for key in (key for read in reads for key in read.split(",") if commits):
            assert key in backend.conditions


@pytest.mark.parametrize("row", table("pages"), ids=" ".join)
async def test_a_row_of_pages(row: list[str]) -> None:
    first, fits, error, expected, result = row
    limits, rejection = [], RejectedError("rejected", name=error)

    def respond(_: str, request: etcd.RangeRequest) -> etcd.RangeResponse:
        assert (request.key, request.range_end, request.revision) == (b"a", b"b", 7)
        limits.append(str(request.limit))
        if request.limit > int(fits):
            raise rejection
        return etcd.RangeResponse(count=request.limit)

    found: object
    try:
        found = [page.count async for page in pages(ScriptedCalls(respond), prefix("a"), 7, page_size=int(first))]
    except RejectedError as failure:
        found = failure
    assert (",".join(limits), found) == (expected, {"page": [int(limits[-1])], "error": rejection}[result])


def parsed_cursor(escaped: str) -> str:
    text = "" if escaped == "-" else escaped.replace(r"\s", " ").replace(r"\t", "\t").replace(r"\n", "\n")
    try:
        cursor = parse_cursor(text)
    except ValueError:
        return "invalid"
    assert str(cursor) == re.sub("^0+(?=[0-9])", "", text.strip())
    revisions = ",".join(str(each.revision) for each in cursor.positions.values())
    return f"shards {revisions}" if revisions else f"start {cursor.next_revision} {cursor.history}".strip()


async def resumed_watch(cursor: str, revision: str) -> str:
    def respond(method: str, request: Any) -> etcd.RangeResponse:
        if method == "Watch":
            assert request.start_revision == int(cursor) + 1
            raise InterruptedError
        assert not request.serializable
        return etcd.RangeResponse(header={"revision": int(revision)})

    with pytest.raises((InterruptedError, CompactedError)) as end:
        await open_watch(ScriptedCalls(respond), prefix("a"), cursor)
    return "differs" if end.type is CompactedError else "fits"


def checked_history(keyspace: str, earlier: str, last: str) -> str:
    history = History()

    def admit(response: str) -> bool:
        name, *numbers = response.split("/")
        assert len(numbers) == {"etcd": 2, "sharded": 0}[keyspace]
        header = etcd.ResponseHeader(cluster_id=int(numbers[0]), revision=int(numbers[1])) if numbers else None
        return history.admit({} if name == "-" else {"concord-history": name}, header)

    assert all(map(admit, earlier.split(",")))
    return "fits" if admit(last) else "differs"


@pytest.mark.parametrize("row", table("cursors"), ids=" ".join)
async def test_a_row_of_cursors(row: list[str]) -> None:
    kind, *words, expected = row
    checks: dict[str, Callable[..., str]] = {"text": parsed_cursor, "history": checked_history}
    assert (await resumed_watch(*words) if kind == "resume" else checks[kind](*words)) == expected


class VirtualLoop(asyncio.SelectorEventLoop):
    """Its clock jumps to the next timer."""

    def __init__(self) -> None:
        self.now = 0.0
        loop = self

        class Selector(selectors.SelectSelector):
            def select(self, timeout: float | None = None) -> list[Any]:
                assert timeout is not None
                loop.now += timeout and timeout + 1e-9  # the sum could be rounded down
                return []

        super().__init__(Selector())

    def time(self) -> float:
        return self.now


class Renewer:
    """The calls, the router and the shared stream of a lease in a scenario of `renewals.tsv`."""

    inherited = False
    spawn = staticmethod(asyncio.create_task)

    def __init__(self, ttl: int, grant_seconds: float) -> None:
        self.router = self.renewals = self
        self.ttl, self.grant_seconds = ttl, grant_seconds
        self.fate, self.delay, self.sent = "respond", 0.0, 0

    def count(self, _: int) -> None:
        pass

    async def sharded(self) -> bool:
        return False

    async def renew(self, _: int) -> int | None:
        try:
            return await self.send(math.inf)
        except ConcordError:
            return None

    async def read(self, method: Any, _: object) -> object:
        if method.name == "LeaseGrant":
            await asyncio.sleep(self.grant_seconds)
            return etcd.LeaseGrantResponse(ID=1, TTL=self.ttl)
        return etcd.LeaseKeepAliveResponse(TTL=await self.send(5))

    async def send(self, timeout: float) -> int:
        self.sent += 1
        fate = self.fate
        await asyncio.sleep({"respond": self.delay, "drop": timeout}.get(fate, 0))
        if fate in ("respond", "expire"):
            return self.ttl if fate == "respond" else 0
        denied = RejectedError("denied", name="PERMISSION_DENIED")
        raise {"fail": UnreachableError(), "reject": denied, "drop": OverdueError()}[fate]


def renewal_scenarios() -> list[list[list[str]]]:
    scenarios: list[list[list[str]]] = []
    for row in table("renewals"):
        if len(row) == 1:
            scenarios.append([])
        scenarios[-1].append(row)
    return scenarios


@pytest.mark.parametrize("scenario", renewal_scenarios(), ids=lambda rows: rows[0][0])
def test_a_scenario_of_renewals(scenario: list[list[str]], monkeypatch: pytest.MonkeyPatch) -> None:
    _, (granted, first, ttl), *rows = scenario
    assert first == "grant"

    async def replay() -> None:
        loop, renewer = asyncio.get_running_loop(), Renewer(int(ttl), int(granted) / 1000)
        monkeypatch.setattr(_lease, "time", SimpleNamespace(monotonic=loop.time))
        lease = await _lease.grant(cast(Any, renewer), int(ttl))
        sent_at_loss = None
        for millis, event, argument in rows:
            await asyncio.sleep(int(millis) / 1000 + 0.0001 - loop.time())
            if event in ("held", "lost"):
                assert lease.alive == (not lease._ended.is_set()) == (event == "held"), millis
                sent_at_loss = renewer.sent if event == "lost" and sent_at_loss is None else sent_at_loss
                assert sent_at_loss in (None, renewer.sent), millis
            elif event == "sent":
                low, high = map(int, argument.split(".."))
                assert low <= renewer.sent <= high, millis
            else:
                assert event in ("respond", "fail", "reject", "drop", "expire")
                renewer.fate, renewer.delay = event, int(argument) / 1000 if event == "respond" else 0

    with asyncio.Runner(loop_factory=VirtualLoop) as runner:
        runner.run(replay())
