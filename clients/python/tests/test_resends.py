"""The rule for resending a write, in virtual time. Only the requests and the checks of members are replaced."""

import asyncio
import base64
import os
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import pytest
from grpc import StatusCode
from test_tables import VirtualLoop, table

from concordkv import AsyncClient, AsyncTransaction, ConcordError, Get, OutcomeUnknownError, RejectedError
from concordkv._errors import NotSentError
from concordkv._member import Member
from concordkv.proto.concord.store_pb2 import CommitResponse
from concordkv.proto.etcd.rpc import KV
from concordkv.proto.etcd.rpc_pb2 import LeaseGrantResponse, TxnRequest, TxnResponse

STATUSES = {
    **dict.fromkeys(("NO_LEADER", "NOT_PRIMARY", "TIMEOUT", "LEADER_CHANGED", "STOPPED"), StatusCode.UNAVAILABLE),
    **dict.fromkeys(("NO_SPACE", "TOO_MANY_REQUESTS"), StatusCode.RESOURCE_EXHAUSTED),
    **dict.fromkeys(("OUTCOME_FORGOTTEN", "ANSWER_LEFT_OUT", "RESPONSE_LOST"), StatusCode.UNKNOWN),
    **dict.fromkeys(("UPGRADE_NOT_FINALIZED", "IDEMPOTENCY_KEY_REUSED"), StatusCode.FAILED_PRECONDITION),
    "OUT_OF_BOUNDS": StatusCode.FAILED_PRECONDITION,
    "PARTLY_DELETED": StatusCode.UNAVAILABLE,
    "PERMISSION_DENIED": StatusCode.PERMISSION_DENIED,
    "INVALID_AUTH_TOKEN": StatusCode.UNAUTHENTICATED,
    "INVALID_IDEMPOTENCY_KEY": StatusCode.INVALID_ARGUMENT,
}
TIMEOUT = 30


@dataclass
class Sent:
    path: str
    headers: dict[str, str]
    request: Any
    endpoint: str

    @property
    def kind(self) -> str:
        kinds = {("KV", False): "first", ("KeyedKV", False): "keyed", ("KeyedKV", True): "resent"}
        return kinds[self.path.split("/")[1].rpartition(".")[2], "concord-resent-after" in self.headers]

    @property
    def key(self) -> str:
        return self.headers.get("idempotency-key") or base64.b64decode(self.headers["idempotency-key-bin"]).decode()


class Members:
    """Each request gets the next fate, and the last one repeats. A fate is a word of `resends.tsv`, or a response."""

    def __init__(self) -> None:
        self.client = AsyncClient("a:1,b:1", timeout=TIMEOUT, user="ann", password="secret", proxy="none")
        self.fates: list[Any] = []
        self.sent: list[Sent] = []
        self.silent: set[str] = set()
        self.stalls_checks = True

    def expect(self, *fates: object) -> AsyncClient:
        self.fates, self.sent = [*fates], []
        return self.client

    async def check(self, member: Member) -> None:
        member.sharded = False
        while member.endpoint.text in self.silent:
            await asyncio.sleep(1)

    async def unary(self, member: Member, method: Any, request: Any, headers: Any, deadline: float) -> Any:
        await asyncio.sleep(0.001)
        if method.name in ("Authenticate", "LeaseGrant"):
            return LeaseGrantResponse(ID=1, TTL=60) if method.name == "LeaseGrant" else method.response(token="t"), {}
        endpoint = member.endpoint.text
        self.sent.append(
            Sent(method.path, dict(headers), method.request.FromString(request.SerializeToString()), endpoint)
        )
        fate = self.fates.pop(0) if len(self.fates) > 1 else self.fates[0]
        if fate in ("slow", "frozen"):
            self.silent |= {endpoint} if self.stalls_checks else set()
            await asyncio.sleep(10 if fate == "slow" else deadline - time.monotonic())
            self.silent.clear()
        if not isinstance(fate, str) or fate in ("ok", "slow"):
            return method.response() if isinstance(fate, str) else fate, {}
        if fate in STATUSES:
            raise RejectedError(f"concordkv: {fate}", STATUSES[fate], endpoint, name=fate)
        raise {
            "unsent": NotSentError("unsent", endpoint),
            "cut": RejectedError("cut", StatusCode.UNAVAILABLE, endpoint),
            "frozen": member.overdue(),
            "UNAVAILABLE": RejectedError("UNAVAILABLE", StatusCode.UNAVAILABLE, endpoint),
            "UNIMPLEMENTED": RejectedError("UNIMPLEMENTED", StatusCode.UNIMPLEMENTED, endpoint),
        }[fate]


Run = Callable[[Coroutine[Any, Any, Any]], Any]


@pytest.fixture
def members(monkeypatch: pytest.MonkeyPatch) -> Members:
    members, connection = Members(), SimpleNamespace(await_stream=lambda _: asyncio.sleep(0))
    monkeypatch.setattr(Member, "unary", lambda *arguments: members.unary(*arguments))
    monkeypatch.setattr(Member, "check", lambda member: members.check(member))
    monkeypatch.setattr(Member, "connection", lambda _: connection)
    return members


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch) -> Iterator[Run]:
    """Returns the result or the error of a call."""

    async def outcome(call: Awaitable[object]) -> object:
        try:
            with monkeypatch.context() as patch:
                patch.setattr(time, "monotonic", asyncio.get_running_loop().time)
                return await call
        except (ConcordError, ZeroDivisionError) as error:
            return error

    with asyncio.Runner(loop_factory=VirtualLoop) as runner:
        yield lambda call: runner.run(outcome(call))


@pytest.mark.parametrize("row", table("resends"), ids=" ".join)
def test_a_row_of_resends(members: Members, run: Run, row: list[str]) -> None:
    key, failures, requests, outcome, slot = row
    chosen, fates = {"generated": None, "given": "订单 7", "asked": f"concord.{'7' * 32}.1"}[key], failures.split()
    result = run(members.expect(*fates).put("k", "v", idempotency_key=chosen))
    sent = members.sent
    found = "unknown" if isinstance(result, OutcomeUnknownError) else "refused" if result else "done"
    assert ([each.kind for each in sent[: len(requests.split())]], found) == (requests.split(), outcome)
    (used,) = {each.key for each in sent}
    assert chosen in (None, used)
    if outcome == "unknown":
        assert result.idempotency_key == used
        assert used in str(result)
        assert fates[0] in str(result)
        assert "first" not in [each.kind for each in sent[1:]]
        assert not chosen or result.temporary == (fates[-1] in ("cut", "unsent", "NO_LEADER"))
    if fates[-1] in ("UNIMPLEMENTED", "ANSWER_LEFT_OUT", "RESPONSE_LOST", "OUTCOME_FORGOTTEN"):
        assert len(sent) == len(fates)
    run(members.expect("ok").put("k", "v"))
    following = members.sent[0].key
    assert slot == ("-" if chosen else "reuses" if following.startswith(used.rpartition(".")[0]) else "new")
    assert slot != "reuses" or following > used


def test_a_resent_request_has_the_age_of_the_first_until_the_deadline(members: Members, run: Run) -> None:
    run(members.expect("cut", "NO_LEADER").put("k", "v"))
    ages = [int(each.headers["concord-resent-after"]) for each in members.sent[1:]]
    assert ages == sorted(ages)
    assert (TIMEOUT - 1) * 1000 < ages[-1] <= TIMEOUT * 1000


def test_a_new_login_keeps_the_key_and_the_mark(members: Members, run: Run) -> None:
    assert run(members.expect("cut", "INVALID_AUTH_TOKEN", "ok").put("k", "v")) == 0
    assert [each.kind for each in members.sent] == ["first", "resent", "resent"]
    assert len({each.key for each in members.sent}) == 1


def test_a_write_leaves_a_frozen_member(members: Members, run: Run) -> None:
    assert run(members.expect("frozen", "ok").put("k", "v")) == 0
    assert [(each.kind, each.endpoint) for each in members.sent] == [("first", "a:1"), ("resent", "b:1")]


@pytest.mark.parametrize("stalls_checks", [False, True])
def test_a_slow_write_at_etcd_succeeds(members: Members, run: Run, stalls_checks: bool) -> None:
    members.stalls_checks = stalls_checks
    assert run(members.expect("slow", "UNIMPLEMENTED").put("k", "v")) == 0
    assert len(members.sent) == 1 + stalls_checks


def test_a_request_that_only_reads_has_no_key(members: Members, run: Run) -> None:
    client = members.expect("ok")
    run(client.batch([Get("k")]))
    run(client.call(KV.Txn, TxnRequest(success=[{"request_txn": {}}])))
    run(client.call(KV.Txn, TxnRequest(failure=[{"request_txn": {"success": [{"request_put": {}}]}}])))
    assert ["idempotency-key" in each.headers for each in members.sent] == [False, False, True]


def test_an_add_handles_the_rare_outcomes_of_a_resent_commit(members: Members, run: Run) -> None:
    assert run(members.expect("cut", CommitResponse(), CommitResponse(committed=True, sum=7)).add("k", 1)) == 7
    first, resent, second = (each.request for each in members.sent)
    assert [(each.resent, each.age_millis > 0) for each in (first, resent, second)] == [(0, 0), (1, 1), (0, 0)]
    assert first.idempotency_key == resent.idempotency_key != second.idempotency_key
    error = run(members.expect("cut", CommitResponse(committed=True)).add("k", 1))
    assert "was applied" in str(error)
    assert error.idempotency_key == f"concord.{members.sent[0].request.idempotency_key.hex()}.1"
    assert isinstance(run(members.expect("cut", "OUT_OF_BOUNDS").add("k", 1)), RejectedError)
    assert "10 commits" in str(run(members.expect(CommitResponse()).add("k", 1)))
    assert "without the key" in str(run(members.client.add("k", 1, idempotency_key=error.idempotency_key)))


def test_a_failed_lookup_has_the_error_of_the_block_as_its_cause(members: Members, run: Run) -> None:
    async def block(_: AsyncTransaction) -> None:
        raise ZeroDivisionError

    error = run(members.expect("cut").transact(block, idempotency_key="order"))
    assert (type(error), error.idempotency_key, type(error.__cause__)) == (
        OutcomeUnknownError,
        "order",
        ZeroDivisionError,
    )
    committed = CommitResponse(committed=True)
    assert isinstance(run(members.expect(committed).transact(block, idempotency_key="order")), ZeroDivisionError)


def test_a_try_lock_at_etcd_finds_its_key_after_a_lost_response(members: Members, run: Run) -> None:
    found = TxnResponse(responses=[{"response_range": {"kvs": [{"key": b"l/1", "create_revision": 5}]}}])

    async def lock() -> int:
        return (await members.expect("cut", "UNIMPLEMENTED", found).lock("l", timeout=0)).fencing_token

    assert run(lock()) == 5


def test_a_forked_child_has_its_own_slots(members: Members, run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    client = members.expect("ok")
    run(client.put("k", "v"))
    monkeypatch.setattr(os, "getpid", lambda: -1)
    run(client.put("k", "v"))
    assert len({each.key.split(".")[1] for each in members.sent}) == 2
