"""A failed or late transaction cannot commit, no commit applies twice, and turns delay only writers."""

import threading
import time

import pytest

from driver import LONG, PATIENCE, eventually
from members import PassingMember, reject
from servers import only_concordkv, unknown_with_etcd

READS = ("Range", "Txn", "Read")
STALL_SECONDS = 20
"""It is longer than the deadlines of transactions, and shorter than the timeout of a call."""


@pytest.fixture(params=["etcd", *(pytest.param(each, marks=only_concordkv) for each in ("sharded", "across"))])
def kind(request):
    return request.param


@pytest.fixture
def keyspace(server, name, kind):
    return server if kind == "etcd" else server.create_keyspace(name, 2, partitioning={"input": "TAG"})


@pytest.fixture
def member(server, stop_later):
    return stop_later(PassingMember(server.endpoint))


@pytest.fixture
def client(do, member, keyspace, name):
    opened = do.open(member.endpoint, **({"keyspace": name} if keyspace.keyspace else {}))
    do("get", opened, name)
    return opened


@pytest.fixture
def transact(client, kind, name):
    """The words of the command before its steps."""
    return ("transact_across", client, f"in:{name}") if kind == "across" else ("transact", client)


def within(millis, transact):
    return (*transact[:2], f"within:{millis}", *transact[2:])


def after_the_next_read(member, action):
    pending = [action]
    member.on_response = lambda method, *_: method.rpartition("/")[2] in READS and pending and pending.pop()()


def fail_a_read(member, after, status, error):
    """Rejects one read, after this number of successful ones."""
    reads = []

    def on_request(method, context):
        if method.rpartition("/")[2] in READS:
            reads.append(method)
            if len(reads) == after + 1:
                reject(context, status, error)

    member.on_request = on_request


def hold_reads(member, until):
    """Delays reads until this monotonic time, and returns the list of those that arrive before it."""
    early = []

    def on_request(method, _):
        if method.rpartition("/")[2] in (*READS, "Lock") and (seconds := until - time.monotonic()) > 0:
            early.append(method)
            time.sleep(seconds)

    member.on_request = on_request
    return early


def test_a_caught_loss_of_a_lock_prevents_the_commit(do, client, transact, keyspace, name):
    lock = do.new("lock", client, f"{{{name}}}", 120, LONG)
    do(*transact, f"try:guard:{lock}", f"put:{name}/k=1")
    keyspace.delete(keyspace.pairs(f"{{{name}}}/")[0]["key"])
    for steps in ([f"put:{name}/k=2"], [f"sum:{name}/k=1"], [f"get:{name}/k"], []):
        assert do.failure(*transact, f"try:guard:{lock}", *steps).kind == "lost"
    assert keyspace.contents(f"{name}/") == [f"{name}/k=1"]


@pytest.mark.parametrize("verb", ["guard", "get", "fetch", "scan", "add"])
def test_a_caught_failure_of_a_read_prevents_the_commit(do, client, transact, member, keyspace, name, verb):
    # The calls of the holder must not pass the member.
    holder = do.open(keyspace.endpoint, **({"keyspace": name} if keyspace.keyspace else {}))
    word = do.new("lock", holder, f"{{{name}}}", 120, LONG) if verb == "guard" else f"{{{name}}}r"
    step = f"{verb}:{word}=1" if verb == "add" else f"{verb}:{word}"
    for later in ([], [f"try:{step}"]):
        fail_a_read(member, 0, "PERMISSION_DENIED", "PERMISSION_DENIED")
        error = do.failure(*transact, f"try:{step}", *later, f"put:{name}/k=1")
        assert (error.kind, error.code) == ("refused", "PERMISSION_DENIED")
        assert keyspace.contents(f"{name}/") == []


def test_a_caught_failure_of_an_add_prevents_the_commit(do, transact, keyspace, name):
    bad = f"{name}/bad"
    keyspace.put(bad, 5)
    for later in (f"get:{bad}", f"fetch:{bad}", f"scan:{name}/", f"put:{bad}=7", f"delete:{bad}", f"sum:{bad}=9"):
        error = do.failure(*transact, f"try:sum:{bad}=-6,0", f"try:{later}", f"put:{name}/k=1")
        assert (error.kind, error.code) == ("refused", "OUT_OF_BOUNDS")
        assert keyspace.contents(f"{name}/") == [f"{bad}=5"]


def test_a_caught_failure_of_a_write_prevents_the_commit(do, transact, keyspace, name):
    for step in ("put:=1", "delete:", "sum:=1", f"sum:{name}/k=1,-,-,ttl/0"):
        do.failure(*transact, f"try:{step}", f"put:{name}/k=1")
        assert keyspace.contents(f"{name}/") == []


@pytest.mark.parametrize("kind", ["etcd"])
def test_a_caught_compaction_runs_the_block_again(do, transact, member, keyspace, name):
    keyspace.put(f"{name}/b", 1)
    fail_a_read(member, 1, "OUT_OF_RANGE", "COMPACTED")
    do(*transact, f"add:{name}/a=1", f"try:add:{name}/b=1")
    assert keyspace.contents(f"{name}/") == [f"{name}/a=1", f"{name}/b=2"]


@pytest.mark.parametrize("kind", ["etcd"])
@pytest.mark.parametrize("steps", ["sum:{0}k=5", "get:{0}k put:{0}k=5", "scan:{0} put:{0}k=5"])
def test_a_commit_whose_condition_holds_again_applies_once(do, transact, member, keyspace, name, steps):
    key, collected = f"{name}/k", []

    def collect_and_lose_the_response(method, _, context):
        if method.endswith(("/Txn", "/Commit")) and not collected and keyspace.contents(key):
            collected.extend(keyspace.contents(key))
            keyspace.delete(key)
            reject(context, "UNAVAILABLE", "TIMEOUT")

    member.on_response = collect_and_lose_the_response
    with unknown_with_etcd():
        do(*transact, *steps.format(f"{name}/").split())
    assert (collected, keyspace.contents(key)) == ([f"{key}=5"], [])


@pytest.mark.parametrize("kind", ["etcd", pytest.param("sharded", marks=only_concordkv)])
def test_readers_of_a_hot_key_run_concurrently(do, client, member, keyspace, name):
    """Each read lasts until four are running, or for less than the time after which a waiter passes any holder."""
    key, together, running, most = f"{name}/k", threading.Event(), [], []

    def cause_one_conflict(method, *_):
        if method.rpartition("/")[2] in READS and not keyspace.contents(key):
            keyspace.put(key, 1)

    def hold(method, _):
        if method.rpartition("/")[2] in READS:
            running.append(method)
            most.append(len(running))
            if len(running) >= 4:
                together.set()
            together.wait(0.7)
            running.pop()

    member.on_response = cause_one_conflict
    assert do("race", client, 1, 1, f"add:{key}=1") == ["2"]
    member.on_request = hold
    assert do("race", client, 8, 1, f"get:{key}") == ["8"]
    assert max(most) >= 4


@pytest.mark.parametrize("kind", ["etcd", pytest.param("sharded", marks=only_concordkv)])
@pytest.mark.parametrize("read", ["get", "fetch"])
def test_writers_of_a_hot_key_take_turns(do, client, member, keyspace, name, read):
    """A slow machine makes waiters pass the holder, so only the reads before the limits of `turns.tsv` are counted."""
    key, callers, early = f"{name}/k", 6, {}
    hot_until = time.monotonic() + 4.9

    def fail_all_commits():
        keyspace.put(key, 100)
        early["reruns"] = hold_reads(member, time.monotonic() + 0.9)

    # A `Txn` can be a read or a commit, so the order tells them apart.
    reads, commits = threading.Barrier(callers), threading.Barrier(callers, fail_all_commits)
    barriers = iter([reads] * callers + [commits] * callers)
    member.on_request = lambda method, _: method.endswith((*READS, "Commit")) and next(barriers).wait(PATIENCE)
    do("race", client, callers, 1, f"add:{key}=1")
    assert len(early["reruns"]) <= 1

    early["first runs"] = hold_reads(member, min(time.monotonic() + 0.09, hot_until))
    do("race", client, callers, 1, f"{read}:{key}", f"add:{key}=1")
    assert len(early["first runs"]) <= 1
    assert keyspace.contents(key) == [f"{key}={100 + 2 * callers}"]


def test_several_keys_are_read_with_one_request(do, transact, member, keyspace, name):
    a, b, c, d = (f"{{{name}}}/{letter}" for letter in "abcd")
    keyspace.put_all({a: 1, b: 2, d: 4})
    member.take_data_calls()
    found = do(*transact, f"fetch:{d},{c},{a},{d}", f"get:{a}", f"get:{c}", f"fetch:{c},{a}")
    assert (found, len(member.take_data_calls())) == ([f"{d}=4", f"{a}=1", f"{d}=4", f"{a}=1", f"{a}=1"], 1)
    found = do(*transact, f"get:{a}", f"fetch:{a},{b},{c},{d}")
    assert (found, len(member.take_data_calls())) == ([f"{a}=1", f"{a}=1", f"{b}=2", f"{d}=4"], 2)


def test_a_read_of_the_keys_of_all_shards_takes_no_request_for_each(do, transact, member, keyspace, name):
    """A client may first try one shard."""
    keys = [f"{name}/{number:02}" for number in range(20)]
    for key in keys:
        keyspace.put(key, 1)
    member.take_data_calls()
    assert do(*transact, f"fetch:{','.join(keys)}") == [f"{key}=1" for key in keys]
    assert len(member.take_data_calls()) <= 2


def test_a_read_of_several_keys_sees_the_own_writes(do, transact, keyspace, name):
    a, b, c, d, e = keys = [f"{name}/{letter}" for letter in "abcde"]
    for key in (a, b, c, d):
        keyspace.put(key, 1)
    expected = [f"{a}=7", f"{c}=3", f"{d}=1", f"{e}=5"]
    steps = [f"put:{a}=7", f"delete:{b}", f"sum:{c}=1", f"sum:{c}=1", f"sum:{e}=5", f"fetch:{','.join(keys)}"]
    assert do(*transact, *steps) == keyspace.contents(f"{name}/") == expected


@pytest.mark.parametrize("existing", [False, True])
def test_a_change_of_one_of_several_read_keys_runs_the_block_again(do, transact, member, keyspace, name, existing):
    a, b, c = (f"{{{name}}}/{letter}" for letter in "abc")
    keyspace.put_all({a: 1, b: 1} if existing else {a: 1})
    after_the_next_read(member, lambda: keyspace.put(b, 2))
    assert do(*transact, f"fetch:{a},{b}", f"put:{c}=3") == [f"{a}=1", f"{b}=2"]


def test_no_request_follows_the_deadline(do, transact, member, keyspace, name):
    key = f"{name}/k"
    for steps in (
        f"put:{key}=1 sleep:300",
        f"sum:{key}=1,-,-,ttl/60 sleep:300",
        f"sleep:300 get:{key}",
        f"sleep:300 try:get:{key} try:fetch:{key},{key}2 try:scan:{key} try:put:{key}=1",
        "sleep:300",
    ):
        member.take_data_calls()
        assert do.failure(*within(200, transact), *steps.split()).kind == "timeout", steps
        if steps.startswith("sleep"):  # an earlier add may read its key, and grant a lease
            assert member.take_data_calls() == [], steps
    assert keyspace.contents(key) == []
    do(*within(LONG, transact), f"add:{key}=1", "sleep:300")
    assert keyspace.contents(key) == [f"{key}=1"]


@pytest.mark.parametrize("step", ["get", "try:get", "fetch", "scan"])
def test_the_deadline_ends_a_read(do, transact, member, keyspace, name, step):
    ended, waits = threading.Event(), []
    member.on_request = lambda method, _: method.rpartition("/")[2] in READS and waits.append(ended.wait(STALL_SECONDS))
    error = do.failure(*within(300, transact), f"{step}:{name}/k", f"try:put:{name}/k=1")
    ended.set()
    assert (error.kind, all(waits), keyspace.contents(f"{name}/")) == ("timeout", True, []), error


def test_the_deadline_covers_all_runs_and_releases_the_locks(do, transact, member, keyspace, name):
    """Each run alone would end in time."""
    key = f"{name}/k"
    after_the_next_read(member, lambda: keyspace.put(key, 10))
    error = do.failure(*within(5000, transact), f"add:{key}=1", "sleep:2600")
    assert (error.kind, keyspace.contents(key)) == ("timeout", [f"{key}=10"]), error
    eventually(lambda: "Lock" not in member.methods or "Release" in member.methods)
    do(*transact, f"add:{key}=1")
    assert keyspace.contents(key) == [f"{key}=11"]


@pytest.mark.parametrize("response", ["late", "lost"])
def test_a_commit_that_is_unresolved_at_the_deadline_has_an_unknown_outcome(
    do, transact, member, keyspace, name, response
):
    key, ended, start = f"{name}/k", threading.Event(), time.monotonic()

    def withhold(method, _, context):
        if method.endswith(("/Txn", "/Commit")):
            if response == "late":
                ended.wait(STALL_SECONDS)
            reject(context, "UNAVAILABLE", "TIMEOUT")

    member.on_response = withhold
    error = do.failure(*within(2000, transact), f"put:{key}=1")
    ended.set()
    assert (error.kind, time.monotonic() - start < STALL_SECONDS) == ("unknown", True), error
    eventually(lambda: [pair["version"] for pair in keyspace.pairs(key)], ["1"])
