"""A transaction with an idempotency key attaches a result to its commit, and a repetition gets it with its error."""

import pytest

from driver import Driver, eventually
from members import PassingMember, reject
from servers import only_concordkv

pytestmark = only_concordkv

LONGEST = "é" * 512
COMMITTED = ("refused", "ALREADY_COMMITTED")


@pytest.fixture(scope="module", params=["ordinary", "sharded"])
def keyspace(request, server):
    if request.param == "sharded":
        return server.create_keyspace("results-sharded", 3)
    return server.create_keyspace("results-ordinary", settings={"transactions": True})


@pytest.fixture(scope="module")
def other_keyspace(server):
    return server.create_keyspace("results-other", settings={"transactions": True})


@pytest.fixture(scope="module")
def other_process():
    driver = Driver()
    yield driver
    driver.end()


def earlier_result(do, key, *transaction):
    error = do.failure("keyed", key, *transaction)
    assert (error.kind, error.code) == COMMITTED, error
    assert "a transaction with this idempotency key was committed before" in error.message
    return "".join(do("last_result"))


def before_each_commit(member, *actions):
    pending = list(actions)
    member.on_request = lambda method, call: method.endswith("/KeyedCommit") and pending and pending.pop(0)(call)


def reject_for_the_upgrade(call):
    reject(call, "FAILED_PRECONDITION", "UPGRADE_NOT_FINALIZED")


@pytest.mark.parametrize("across", [False, True])
def test_a_repetition_gets_the_result_of_the_committed_run(do, keyspace, other_keyspace, name, across):
    client, data = do.open(keyspace.endpoint, keyspace=keyspace.keyspace), other_keyspace if across else keyspace
    transact = ("transact_across", client, f"in:{data.keyspace}") if across else ("transact", client)
    data.put(f"{name}-id", LONGEST)
    data.put(f"{name}-other", "other")
    write, other = f"put:{name}/a=2", f"result:{name}-other"
    # A run without writes stores nothing, and the last result of a run counts.
    do("keyed", name, *transact, other, f"get:{name}/a", f"get:{name}/b")
    do("keyed", name, *transact, other, f"result:{name}-id", f"put:{name}/a=1", f"put:{name}/b=1")
    for steps in ([write], [other, write], [other, "fail"], [other], [f"scan:{name}/"], []):
        assert earlier_result(do, name, *transact, *steps) == LONGEST, steps
    assert sorted(data.contents(f"{name}/")) == [f"{name}/a=1", f"{name}/b=1"]


def test_each_run_starts_without_a_result(do, keyspace, stop_later, name):
    member = stop_later(PassingMember(keyspace.endpoint))
    transact = "transact", do.open(member.endpoint, keyspace=keyspace.keyspace), f"result:{name}-id", f"put:{name}=1"
    keyspace.put(f"{name}-id", "first-run")
    before_each_commit(member, lambda _: keyspace.delete(f"{name}-id"))
    do("keyed", name, *transact)
    assert member.methods.count("KeyedCommit") == 2
    assert earlier_result(do, name, *transact) == ""


def test_an_earlier_result_ends_the_runs_and_their_locks(do, other_process, keyspace, stop_later, name):
    member = stop_later(PassingMember(keyspace.endpoint))
    client = do.open(member.endpoint, keyspace=keyspace.keyspace)
    rival = "transact", other_process.open(keyspace.endpoint, keyspace=keyspace.keyspace)
    keyspace.put(f"{name}-id", "rival")
    # After the conflict, some clients lock the key. The rival commits during that second run.
    before_each_commit(
        member,
        lambda _: keyspace.put(f"{name}/n", 5),
        lambda _: other_process("keyed", name, *rival, f"result:{name}-id", f"put:{name}-rival=1"),
    )
    assert earlier_result(do, name, "transact", client, f"add:{name}/n=1") == "rival"
    assert member.methods.count("KeyedCommit") == 2
    eventually(lambda: "Release" in member.methods, "Lock" in member.methods)
    assert keyspace.contents(f"{name}/") == [f"{name}/n=5"]
    other_process.close_handles()


def test_an_upgrade_that_rejects_results_hides_no_earlier_commit(do, keyspace, stop_later, name):
    member = stop_later(PassingMember(keyspace.endpoint))
    transact = "transact", do.open(member.endpoint, keyspace=keyspace.keyspace), f"put:{name}=1"
    do("keyed", name, *transact)
    keyspace.put(f"{name}-id", "7")
    # Before the upgrade from 1.2 is finalized, a member rejects the commit with its result, but not the lookup.
    before_each_commit(member, reject_for_the_upgrade)
    assert earlier_result(do, name, *transact, f"result:{name}-id") == ""
    for rejections in (1, 2):
        before_each_commit(member, *[reject_for_the_upgrade] * rejections)
        error = do.failure("keyed", f"{name}-next", *transact, f"result:{name}-id")
        assert (error.kind, error.code) == ("refused", "UPGRADE_NOT_FINALIZED"), error


@pytest.mark.parametrize(
    ("keyed", "result", "cause"),
    [(False, "7", "idempotency key"), (True, LONGEST + "7", "1025 bytes")],
    ids=["no key", "too long"],
)
def test_an_invalid_result_fails_at_once_and_prevents_the_commit(do, keyspace, name, keyed, result, cause):
    transact = *(("keyed", name) if keyed else ()), "transact", do.open(keyspace.endpoint, keyspace=keyspace.keyspace)
    keyspace.put(f"{name}-id", result)
    for steps in ([f"result:{name}-id", "fail"], [f"try:result:{name}-id", f"put:{name}/k=1"]):
        error = do.failure(*transact, *steps)
        assert (error.kind, cause in error.message) == ("invalid", True), error
    assert keyspace.contents(f"{name}/") == []
