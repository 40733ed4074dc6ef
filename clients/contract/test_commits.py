"""A transaction has the same limits and atomic adds with and without an idempotency key. `Txn` is only a fallback."""

import grpc
import pytest

from members import PassingMember, fields, reject
from servers import only_concordkv, running

pytestmark = only_concordkv
WRITES, ADD = 3, 4


@pytest.fixture
def member(server, stop_later):
    return stop_later(PassingMember(server.endpoint))


@pytest.fixture(params=["without a key", "with a key"])
def transact(request, do, member, name):
    """Returns the words of a transaction in an etcd keyspace. The first one is the first call of its client."""
    client, keys = do.open(member.endpoint), (f"{name}-{number}" for number in range(100))
    keyed = request.param == "with a key"
    return lambda *steps: (*(("keyed", next(keys)) if keyed else ()), "transact", client, *steps)


def puts(name, count):
    return [f"put:{name}/{number:04}=1" for number in range(count)]


def after_the_next_read(member, action):
    pending = [action]
    member.on_response = lambda method, *_: method.endswith(("/Range", "/Txn", "/Read")) and pending and pending.pop()()


def test_a_transaction_reads_and_writes_more_keys_than_a_txn(do, transact, server, name):
    do(*transact(*puts(name, 200)))
    pairs = server.contents(f"{name}/")
    assert len(pairs) == 200
    assert do(*transact(f"fetch:{','.join(pair.partition('=')[0] for pair in pairs)}", f"put:{name}=1")) == pairs
    assert do(*transact(f"get:{name}", *puts(f"{name}/more", 900))) == [f"{name}=1"]
    assert len(do(*transact(f"scan:{name}/", f"put:{name}=2"))) == 1100
    assert server.contents(name)[0] == f"{name}=2"


def test_a_transaction_above_the_limit_names_it(do, transact, server, name):
    error = do.failure(*transact(*puts(name, 1025)))
    assert (error.kind, error.code, server.pairs(f"{name}/")) == ("refused", "TRANSACTION_LIMIT", []), error
    assert "at most 1024" in error.message
    assert "0 reads, 0 conditions and 1025 writes" in error.message


@pytest.mark.parametrize("change", ["put", "create", "delete"])
def test_each_change_of_a_scanned_range_runs_the_block_again(do, transact, member, server, name, change):
    a, b, c = (f"{name}/{letter}" for letter in "abc")
    server.put_all({a: 1, b: 1})
    after_the_next_read(
        member, lambda: server.delete(b) if change == "delete" else server.put(b if change == "put" else c, 2)
    )
    assert do(*transact(f"scan:{name}/", f"put:{name}=1")) == server.contents(f"{name}/")


def test_an_add_needs_no_read(do, transact, member, server, name):
    do(*transact(f"sum:{name}/k=1"))
    for read in ("get", "scan"):
        member.methods.clear()
        do(*transact(f"{read}:{name}/other", f"sum:{name}/k=1"))
        assert [each for each in member.methods if each.endswith("Commit")] in (["Commit"], ["KeyedCommit"])
        assert sum(each in ("Range", "Txn", "Read") for each in member.methods) == 1
    assert server.contents(f"{name}/") == [f"{name}/k=3"]


def test_the_client_computes_an_add_that_a_validator_must_check(do, transact, member, server, name):
    commits = []

    def reject_the_first_commit(method, context):
        if method.endswith("Commit"):
            commits.append(method)
            if len(commits) == 1:
                reject(context, "FAILED_PRECONDITION", "ADD_TO_VALIDATED_KEY")

    member.on_request = reject_the_first_commit
    server.put(f"{name}/k", 5)
    do(*transact(f"sum:{name}/k=1"))
    assert (len(commits), server.contents(f"{name}/")) == (2, [f"{name}/k=6"])
    assert not any(ADD in fields(fields(each)[WRITES]) for each in member.commits)


def test_a_block_that_only_reads_has_no_conflict(do, member, server, name):
    a, b = f"{name}/a", f"{name}/b"
    server.put_all({a: 1, b: 1})
    after_the_next_read(member, lambda: server.put_all({a: 2, b: 2}))
    assert do("transact", do.open(member.endpoint), f"get:{a}", f"get:{b}") == [f"{a}=1", f"{b}=1"]


@pytest.mark.parametrize("successor", ["etcd", "release 1.2"])
def test_a_transaction_commits_when_its_server_stops_taking_commits(do, member, server, name, successor):
    def reject_commits(method, context):
        if method.endswith("/Commit") and successor == "etcd":
            context.abort(grpc.StatusCode.UNIMPLEMENTED, "unknown service")
        elif method.endswith("/Commit"):
            reject(context, "FAILED_PRECONDITION", "KEYSPACE_WITHOUT_TRANSACTIONS")

    client = do.open(member.endpoint)
    do("transact", client, f"sum:{name}/k=1")
    member.on_request = reject_commits
    do("transact", client, f"sum:{name}/k=1")
    member.take_data_calls()
    do("transact", client, f"add:{name}/k=1")
    assert "Commit" not in member.take_data_calls(), "the client remembers the rejection"
    assert server.contents(f"{name}/") == [f"{name}/k=3"]


def test_a_raised_limit_of_txn_holds_for_transactions(do, tmp_path, name):
    with running(1, tmp_path, "--max-txn-ops=2000") as (node,):
        do("transact", do.open(node.endpoint), *puts(name, 1500))
        assert len(node.pairs(f"{name}/")) == 1500
        do.close_handles()


def test_too_many_operations_of_a_txn_names_what_counts(do, member, server, name):
    def as_etcd(method, context):
        if method.endswith("Commit"):
            context.abort(grpc.StatusCode.UNIMPLEMENTED, "unknown service concordkv.v1.Store")

    member.on_request = as_etcd
    server.put_all({f"{name}/{number}": 1 for number in range(100)})
    server.put_all({f"{name}/{number}": 1 for number in range(100, 200)})
    error = do.failure("transact", do.open(member.endpoint), f"scan:{name}/", f"put:{name}=1")
    assert error.code == "TOO_MANY_OPERATIONS", error
    assert "reads or scans is a condition, and --max-txn-ops allows 128" in error.message
