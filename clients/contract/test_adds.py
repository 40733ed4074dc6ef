"""An atomic add applies exactly once, alone or in a transaction, and its errors change nothing."""

import pytest

from driver import eventually
from members import PassingMember, fields, reject
from servers import ETCD, only_concordkv

LARGEST = 2**63 - 1


@pytest.fixture(params=[0, pytest.param(2, marks=only_concordkv)])
def shards(request):
    return request.param


@pytest.fixture
def keyspace(server, name, shards):
    """The ordinary one takes no part in transactions across keyspaces."""
    return server.create_keyspace(name, shards) if shards else server


@pytest.fixture
def keys(server, keyspace, name, shards):
    return [server.word_in_shard(name, place, f"{name}/") if shards else f"{name}/{place}" for place in (0, 1)]


@pytest.fixture
def client(do, keyspace):
    return do.open(keyspace.endpoint, **selection(keyspace))


def selection(keyspace):
    return {"keyspace": keyspace.keyspace} if keyspace.keyspace else {}


FAILURES = [
    ("five", "1", "NOT_AN_INTEGER"),
    ("+5", "1", "NOT_AN_INTEGER"),
    ("5.0", "1", "NOT_AN_INTEGER"),
    ("1_0", "1", "NOT_AN_INTEGER"),
    (LARGEST + 1, "-1", "NOT_AN_INTEGER"),
    (LARGEST, "1", "INTEGER_OVERFLOW"),
    (-LARGEST - 1, "-1", "INTEGER_OVERFLOW"),
    (5, "-6,0", "OUT_OF_BOUNDS"),
    (5, "1,-,5", "OUT_OF_BOUNDS"),
]


@only_concordkv
def test_an_add_returns_all_64_bits_and_keeps_the_lease(do, client, keyspace, keys):
    key, lease = keys[0], do.new("lease", client, 60)
    do("attach", client, lease, key, "-07")
    watch = do.new("watch_key", client, key)
    assert do("add", client, key, 7, 0, 0) == ["0"]
    assert do("add", client, key, LARGEST) == [str(LARGEST)]
    assert do.events(watch, 2) == [f"put:{key}=0", f"put:{key}={LARGEST}"]
    do.close(lease)
    eventually(lambda: keyspace.contents(key), [])


@only_concordkv
def test_a_failed_add_names_its_key_and_changes_nothing(do, client, keyspace, keys):
    for value, words, code in FAILURES:
        keyspace.put(keys[0], value)
        error = do.failure("add", client, keys[0], *words.split(","))
        assert (error.kind, error.code) == ("refused", code)
        assert keys[0] in error.message
        assert keyspace.contents(keys[0]) == [f"{keys[0]}={value}"]


@pytest.mark.parametrize("read", [False, True])
def test_a_failed_add_ends_its_transaction_without_a_write(do, client, keyspace, keys, name, read):
    for bad, other in (keys, keys[::-1]):
        keyspace.delete(other)
        for value, words, code in FAILURES:
            keyspace.put(bad, value)
            error = do.failure("transact", client, *[f"get:{bad}"] * read, f"sum:{other}=1", f"sum:{bad}={words}")
            assert (error.kind, error.code) == ("refused", code)
            assert bad in error.message
            assert keyspace.contents(f"{name}/") == [f"{bad}={value}"]


def test_a_transaction_sees_its_adds(do, client, keyspace, keys, name):
    one, other = keys
    keyspace.put(one, 10)
    assert do("transact", client, f"sum:{one}=1", f"sum:{other}=2", f"get:{one}") == [f"{one}=11"]
    assert do("transact", client, f"sum:{one}=1", f"sum:{other}=2", f"scan:{name}/") == sorted(
        [f"{one}=12", f"{other}=4"]
    )
    do("transact", client, f"sum:{one}=1", f"sum:{one}=2", f"put:{other}=20", f"sum:{other}=1")
    assert keyspace.contents(f"{name}/") == sorted([f"{one}=15", f"{other}=21"])
    do("transact", client, f"delete:{one}", f"sum:{one}=3", f"sum:{other}=1", f"put:{other}=0")
    assert keyspace.contents(f"{name}/") == sorted([f"{one}=3", f"{other}=0"])
    for later in (f"sum:{one}=10", f"put:{one}=1", f"delete:{one}"):
        assert do.failure("transact", client, f"sum:{other}=1", f"sum:{one}=-4,0", later).code == "OUT_OF_BOUNDS"


@pytest.mark.parametrize("read", [False, True])
def test_an_add_in_a_transaction_keeps_the_lease(do, client, keyspace, keys, name, read):
    lease = do.new("lease", client, 60)
    do("attach", client, lease, keys[0], 1)
    do("transact", client, *[f"get:{keys[0]}"] * read, *(f"sum:{key}=1" for key in keys))
    do.close(lease)
    eventually(lambda: keyspace.contents(f"{name}/"), [f"{keys[1]}=1"])


@only_concordkv
def test_a_transfer_across_shards_needs_no_read(do, server, stop_later, name):
    keyspace, member = server.create_keyspace(name, 2), stop_later(PassingMember(server.endpoint))
    one, other = (server.word_in_shard(name, place) for place in (0, 1))
    client = do.open(member.endpoint, keyspace=name)
    do("put", client, one, 5)
    member.take_data_calls()
    do("transact", client, f"sum:{one}=-2,0", f"sum:{other}=2")
    assert member.take_data_calls() == ["Commit"]
    assert keyspace.contents("w") == sorted([f"{one}=3", f"{other}=2"])


@only_concordkv
@pytest.mark.parametrize(("shards", "across"), [(2, False), (2, True), (0, False), (0, True)])
def test_several_adds_to_one_key_need_no_read(do, server, stop_later, name, shards, across):
    keyspace = server.create_keyspace(name, shards, settings={"transactions": True})
    member = stop_later(PassingMember(server.endpoint))
    client = do.open(member.endpoint, keyspace=name)
    transact = ("transact_across", client, f"in:{name}") if across else ("transact", client)
    do("put", client, "k", 5)
    member.take_data_calls()
    do(*transact, "sum:k=-1,0", "sum:other=1", "sum:k=-1,0", "sum:k=-1,0")
    do(*transact, "sum:k=8,-,10", "sum:k=-3")
    assert do.failure(*transact, "sum:k=-8,0", "sum:k=8").code == "OUT_OF_BOUNDS"
    assert member.take_data_calls() == ["Commit"] * 3
    assert keyspace.contents("k") + keyspace.contents("other") == ["k=7", "other=1"]


def test_several_adds_to_one_key_succeed_only_if_each_one_does(do, client, keyspace, keys):
    """Without a read, an overflow of the first sum can appear as a violated bound."""
    key = keys[0]
    for value, adds, total in [
        (5, ["-5,0", "10"], 10),
        (5, ["-6,0", "10"], None),
        (5, ["-3,0", "-3,0"], None),
        (5, ["2,-,6", "-2"], None),
        (5, ["1,6", "1,-,6"], None),
        (-5, [LARGEST, 1], LARGEST - 4),
        (-5, [f"1,-,{LARGEST - 1}", 2], -2),
        (LARGEST - 1, [1, -1], LARGEST - 1),
        (LARGEST, [1, -1], None),
        (-LARGEST - 1, [-1, 1], None),
        (LARGEST - 1, [1, 1, -2], None),
    ]:
        keyspace.put(key, value)
        words = ("transact", client, *(f"sum:{key}={each}" for each in adds))
        if total is None:
            assert do.failure(*words).code in ("OUT_OF_BOUNDS", "INTEGER_OVERFLOW"), adds
        else:
            do(*words)
        assert keyspace.contents(key) == [f"{key}={value if total is None else total}"], adds


@pytest.fixture(params=[pytest.param("alone", marks=only_concordkv), "unread", "read", "twice"])
def form(request):
    return request.param


@pytest.fixture
def add_two(client, form):
    """Returns the words of a command that adds 2 to a key. The second of two adds has an expiry that never applies."""
    return lambda key, expiry, caller=client: {
        "alone": ("add", caller, key, 2, "-", "-", expiry),
        "unread": ("transact", caller, f"sum:{key}=2,-,-,{expiry}"),
        "read": ("transact", caller, f"get:{key}", f"sum:{key}=2,-,-,{expiry}"),
        "twice": ("transact", caller, f"sum:{key}=1,-,-,{expiry}", f"sum:{key}=1,-,-,ttl/900"),
    }[form]


@only_concordkv
def test_a_sum_out_of_bounds_has_its_key_and_ttl(do, client, keyspace, keys, name):
    rate, quota = keys
    do("add", client, rate, 1, "-", "-", "ttl/600")
    keyspace.put(quota, 1)

    def counter(*words):
        assert do.failure(*words).code == "OUT_OF_BOUNDS"
        return do("last_counter")

    for words in (("add", client, rate, 1, "-", 1), ("transact", client, f"sum:{quota}=1", f"sum:{rate}=1,-,1")):
        key, ttl = counter(*words)
        assert key == rate
        assert 0 < int(ttl) <= 600
    assert counter("transact", client, f"sum:{rate}=1", f"sum:{quota}=1,-,1") == [quota, "-"]
    assert counter("transact", client, f"get:{quota}", f"sum:{quota}=1,-,1") == [quota, "-"]
    keyspace.put(f"{name}/text", "five")
    assert do.failure("add", client, f"{name}/text", 1).code == "NOT_AN_INTEGER"
    assert do("last_counter") == ["-", "-"]


def test_the_ttl_of_an_add_applies_only_to_a_key_that_it_creates(do, keyspace, keys, name, add_two):
    new, old = keys
    do(*add_two(new, "ttl/600"))
    lease = keyspace.lease_of(new)
    assert lease
    assert lease[1] == 600
    keyspace.put(old, 1)
    for key in keys:
        do(*add_two(key, "ttl/700"))
    assert [keyspace.lease_of(key) for key in keys] == [lease, None]
    assert keyspace.contents(f"{name}/") == sorted([f"{new}=4", f"{old}=3"])


def test_the_lease_of_an_add_applies_only_to_a_key_that_it_creates(do, client, keyspace, keys, name, add_two):
    (new, old), first, second = keys, do.new("lease", client, 600), do.new("lease", client, 700)
    keyspace.put(old, 1)
    for key, lease in ((new, first), (new, second), (old, first)):
        do(*add_two(key, f"lease/{lease}"))
    assert keyspace.contents(f"{name}/") == sorted([f"{new}=4", f"{old}=3"])
    do.close(first)
    eventually(lambda: keyspace.contents(f"{name}/"), [f"{old}=3"])


def test_an_add_creates_no_key_with_an_invalid_ttl_or_a_lost_lease(do, client, keyspace, keys, name, add_two):
    for ttl in (0, -1):
        assert do.failure(*add_two(keys[0], f"ttl/{ttl}")).kind == "invalid"
    lease = do.new("lease", client, 600)
    do("attach", client, lease, keys[1], 1)
    keyspace.call("lease/revoke", ID=keyspace.lease_of(keys[1])[0])
    error = do.failure(*add_two(keys[0], f"lease/{lease}"))
    assert error.code == "LEASE_NOT_FOUND", error
    assert keyspace.contents(keys[0]) == []


def test_an_add_with_a_ttl_costs_a_grant_only_if_the_client_creates_the_key(
    do, keyspace, keys, stop_later, form, add_two
):
    member = stop_later(PassingMember(keyspace.endpoint))
    caller, writes, expiring_add = do.open(member.endpoint, **selection(keyspace)), 3, 5
    do("get", caller, keys[0])
    member.take_data_calls()
    for grants in (1, 0):
        do(*add_two(keys[0], "ttl/600", caller))
        if form == "alone" or (not ETCD and form != "read"):
            assert member.take_data_calls() == ["Commit"]
            assert expiring_add in fields(fields(member.commits[-1])[writes])
        else:
            assert member.take_data_calls().count("LeaseGrant") == grants


@only_concordkv
@pytest.mark.parametrize("shards", [0, 2])
@pytest.mark.parametrize("read", [False, True])
def test_the_lease_for_a_ttl_is_granted_in_the_keyspace_of_its_key(do, server, name, shards, read):
    keyspace, client = server.create_keyspace(name, shards, settings={"transactions": True}), do.open(server.endpoint)
    do("transact_across", client, f"in:{name}", *["get:k"] * read, "sum:k=1,-,-,ttl/600")
    assert keyspace.lease_of("k")[1] == 600
    do("transact", client, f"add:{name}=1")  # the client does not take its own keyspace for a sharded one


@pytest.mark.parametrize("form", [pytest.param("alone", marks=only_concordkv), "read"])
def test_a_counter_with_a_ttl_expires_and_starts_again(do, keyspace, keys, add_two):
    do(*add_two(keys[0], "ttl/3"))
    eventually(lambda: keyspace.contents(keys[0]), [])
    do(*add_two(keys[0], "ttl/600"))
    assert keyspace.contents(keys[0]) == [f"{keys[0]}=2"]


@only_concordkv
def test_the_first_call_of_a_client_also_leaves_its_add_to_the_member(do, server, stop_later, name):
    keyspace, member = server.create_keyspace(name, 2), stop_later(PassingMember(server.endpoint))
    client, writes, add = do.open(member.endpoint, keyspace=name), 3, 4
    for _ in range(2):
        do("transact", client, "sum:k=1")
    assert [add in fields(fields(each)[writes]) for each in member.commits] == [True, True]
    assert keyspace.contents("k") == ["k=2"]


@only_concordkv
def test_an_add_without_a_response_is_resent_with_its_age_and_returns_its_own_sum(do, keyspace, keys, stop_later):
    member, key = stop_later(PassingMember(keyspace.endpoint)), keys[0]

    def lose_the_first_response(method, _, context):
        if method.endswith("/Commit") and len(member.commits) == 1:
            eventually(lambda: keyspace.contents(key), [f"{key}=5"])
            keyspace.put(key, 100)
            reject(context, "UNAVAILABLE", "TIMEOUT")

    member.on_headers = lose_the_first_response
    assert do("add", do.open(member.endpoint, **selection(keyspace)), key, 5) == ["5"]
    assert keyspace.contents(key) == [f"{key}=100"]
    first, second = map(fields, member.commits)
    idempotency_key, resent, age_millis = 6, 7, 8
    assert (second[idempotency_key], second[resent]) == (first[idempotency_key], 1)
    assert 0 < second[age_millis] < 60_000


@only_concordkv
def test_a_failed_add_without_a_response_gets_its_error(do, keyspace, keys, stop_later):
    member = stop_later(PassingMember(keyspace.endpoint))
    member.on_headers = lambda method, _, context: (
        method.endswith("/Commit") and len(member.commits) == 1 and reject(context, "UNAVAILABLE", "TIMEOUT")
    )
    client = do.open(member.endpoint, **selection(keyspace))
    for value, words, code in (FAILURES[0], FAILURES[-1]):
        member.commits.clear()
        keyspace.put(keys[0], value)
        error = do.failure("add", client, keys[0], *words.split(","))
        assert (error.kind, error.code) == ("refused", code)
        assert len(member.commits) > 1


@pytest.mark.parametrize("fetch", [False, True])
def test_callers_of_one_client_lose_no_update_of_hot_keys(do, client, keyspace, keys, name, fetch):
    callers, rounds, ends = 16, 10, [f"fetch:{','.join(keys)}"] * fetch
    do("race", client, callers, rounds, *ends, f"add:{keys[0]}=-1", f"add:{keys[1]}=1", *ends)
    assert keyspace.contents(f"{name}/") == sorted([f"{keys[0]}={-callers * rounds}", f"{keys[1]}={callers * rounds}"])
