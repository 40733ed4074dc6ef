"""Calls go to the leaders of their shards. Each scenario repeats a round of calls until the routes have settled."""

import pytest

from driver import eventually
from members import PassingMember, reject
from relays import Relay
from servers import Gateway, only_concordkv, running, span

pytestmark = only_concordkv
KEYS = [f"k/{number}" for number in range(30)]


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    with running(3, tmp_path_factory.mktemp("routed"), "--balancing=off") as started:
        yield started


def endpoints(members):
    return ",".join(each.endpoint for each in members)


def await_direct_calls(do, client, nodes, keys=KEYS):
    """Each shard has one replica, so any other member must forward a call. Returns the number of rounds."""
    rounds = 0

    def forwarded():
        return sum(node.metric("concordkv_server_proxied_calls_total") for node in nodes)

    def round_is_direct():
        nonlocal rounds
        rounds, before = rounds + 1, forwarded()
        for key in keys:
            do("put", client, key, rounds)
            assert do("get", client, key) == [str(rounds)]
        return (forwarded() - before) / (2 * len(keys)) < 0.02

    eventually(round_is_direct)
    return rounds


class ObservedPuts:
    """Notes whether each put has selected its shard at the leader."""

    def __init__(self, nodes, stop_later):
        self.members = [stop_later(PassingMember(node.endpoint)) for node in nodes]
        self._direct = []
        for node, member in zip(nodes, self.members, strict=True):
            member.on_headers = self._observer(node.id())

    def _observer(self, member_id):
        def note(method, headers, context):
            if method.endswith("/Put"):
                selected = "concord-shard" in dict(context.invocation_metadata())
                self._direct.append(selected and headers.get("concord-leader") == member_id)

        return note

    def await_leaders(self, do, client, put_all=None):
        def detours():
            self._direct.clear()
            if put_all:
                put_all()
            else:
                for key in KEYS:
                    do("put", client, key, 1)
            return max(len(KEYS), len(self._direct)) - self._direct.count(True)

        eventually(detours, 0)


def test_few_calls_are_forwarded_also_after_a_split_and_a_move(do, nodes, name):
    admin = nodes[0]
    keyspace = admin.create_keyspace(name, 3, settings={"replicas": 1})
    client = do.open(endpoints(nodes), keyspace=name)
    rounds = await_direct_calls(do, client, nodes)
    admin.split_a_shard(name)
    rounds += await_direct_calls(do, client, nodes)
    admin.move_a_shard(name, [node.id() for node in nodes])
    rounds += await_direct_calls(do, client, nodes)
    assert {pair["version"] for pair in keyspace.pairs("k/")} == {str(rounds)}, "each put is applied once"


def test_routes_follow_a_new_leader(do, nodes, stop_later, name):
    admin, puts = nodes[0], ObservedPuts(nodes, stop_later)
    admin.create_keyspace(name, 3)
    client = do.open(endpoints(puts.members), keyspace=name)
    puts.await_leaders(do, client)
    shard = admin.shards(name)[0]
    heir = next(each for each in shard["placement"] if each != shard["leader"])
    admin.call("concordkv/inspection/transferleader", shard=shard["id"], to=heir, **{"from": shard["leader"]})
    eventually(lambda: admin.shards(name)[0].get("leader"), heir)
    puts.await_leaders(do, client)


def test_adds_and_transactions_go_to_the_leaders_of_their_shards(do, nodes, stop_later, name):
    admin, members, calls = nodes[0], [stop_later(PassingMember(node.endpoint)) for node in nodes], []
    admin.create_keyspace(name, 3, settings={"replicas": 1})
    keys = [admin.word_in_shard(name, place) for place in range(3)]
    leaders = [shard["placement"][0] for shard in admin.shards_in_order(name)]
    assert len(set(leaders)) == 3
    for node, member in zip(nodes, members, strict=True):
        member.on_request = lambda method, _, at=node.id(): calls.append((method.rpartition("/")[2], at))  # noqa: B008
    client = do.open(endpoints(members), keyspace=name)

    def route(*command):
        calls.clear()
        do(command[0], client, *command[1:])
        return [(method == "Commit", at) for method, at in calls if method in ("Range", "Txn", "Read", "Commit")]

    for key, leader in zip(keys, leaders, strict=True):
        eventually(lambda key=key: route("add", key, 1), [(True, leader)])
    for first, second in ((0, 1), (2, 1), (2, 0)):
        steps = f"add:{keys[first]}=-1", f"add:{keys[second]}=1"
        expected = [(False, leaders[first]), (False, leaders[second]), (True, leaders[max(first, second)])]
        eventually(lambda steps=steps: route("transact", *steps), expected)


def test_adds_follow_a_new_leader_without_hints(do, nodes, stop_later, name):
    admin, members, calls = nodes[0], [stop_later(PassingMember(node.endpoint)) for node in nodes], []
    admin.create_keyspace(name, 2)
    key = admin.word_in_shard(name, 0)
    for node, member in zip(nodes, members, strict=True):
        member.on_request = lambda method, _, at=node.id(): method.endswith("/Commit") and calls.append(at)  # noqa: B008
    client = do.open(endpoints(members), keyspace=name)

    def add_reaches_the_leader():
        do("add", client, key, 1)
        return calls[-1] == admin.shards_in_order(name)[0].get("leader")

    eventually(add_reaches_the_leader)
    # Their responses name the leader, and this hint becomes outdated.
    for _ in range(20):
        do("put", client, key, 0)
    shard = admin.shards_in_order(name)[0]
    heir = next(each for each in shard["placement"] if each != shard["leader"])
    admin.call("concordkv/inspection/transferleader", shard=shard["id"], to=heir, **{"from": shard["leader"]})
    eventually(lambda: admin.shards_in_order(name)[0].get("leader"), heir)
    eventually(add_reaches_the_leader)


def test_each_of_many_puts_goes_to_its_shard(do, nodes, stop_later, name):
    nodes[0].create_keyspace(name, 3)
    puts = ObservedPuts(nodes, stop_later)
    client = do.open(endpoints(puts.members), keyspace=name)
    puts.await_leaders(do, client, lambda: do("put_many", client, *(f"{key}=1" for key in KEYS)))


def test_a_routed_write_without_a_response_applies_once(do, nodes, stop_later, name):
    keyspace, puts = nodes[0].create_keyspace(name, 2), ObservedPuts(nodes, stop_later)
    client = do.open(endpoints(puts.members), keyspace=name)
    puts.await_leaders(do, client)
    for member in puts.members:
        member.on_headers = lambda method, _, call: (
            method.endswith(".KV/Put") and reject(call, "UNAVAILABLE", "TIMEOUT")
        )
    do("put", client, "once/k", 1)
    assert [pair["version"] for pair in keyspace.pairs("once/")] == ["1"]


def test_a_chosen_key_names_one_write_with_and_without_a_route(do, nodes, stop_later, name):
    keyspace, puts = nodes[0].create_keyspace(name, 3), ObservedPuts(nodes, stop_later)
    routed, unrouted = (do.open(endpoints(each), keyspace=name) for each in (puts.members, nodes[:1]))
    puts.await_leaders(do, routed)
    for number in range(6):
        for client in (routed, unrouted) if number % 2 else (unrouted, routed):
            do("keyed", f"order-{number}", "put", client, f"once/{number}", 1)
        assert do.failure("keyed", f"order-{number}", "put", routed, "once/other", 1).code == "IDEMPOTENCY_KEY_REUSED"
    assert [pair["version"] for pair in keyspace.pairs("once/")] == ["1"] * 6


def test_calls_avoid_a_silent_leader_and_return(do, nodes, stop_later, name):
    nodes[0].create_keyspace(name, 3, settings={"replicas": 1})
    relays = [stop_later(Relay(node.endpoint)) for node in nodes]
    client = do.open(endpoints(relays), keyspace=name)
    rounds = await_direct_calls(do, client, nodes)
    relays[1].silent = True
    assert [do("get", client, key) for key in KEYS] == [[str(rounds)]] * len(KEYS)
    for key in KEYS:
        do("put", client, key, 0)
    relays[1].lead_to(nodes[1].endpoint)
    await_direct_calls(do, client, nodes)


def test_routes_follow_a_new_keyspace_of_the_same_name(do, nodes, name):
    nodes[0].create_keyspace(name, 3, settings={"replicas": 1})
    client = do.open(endpoints(nodes), keyspace=name)
    await_direct_calls(do, client, nodes)
    nodes[0].drop_keyspace(name)
    nodes[0].create_keyspace(name, 4, settings={"replicas": 1}, partitioning={"input": "TAG"})
    eventually(lambda: all(Gateway(node.endpoint, name).serves() for node in nodes))
    await_direct_calls(do, client, nodes, [f"cart/{{{key}}}/1" for key in KEYS])


def test_clients_send_calls_without_a_route_to_different_members(do, nodes, stop_later, name):
    nodes[0].create_keyspace(name, 1)
    members, used = [stop_later(PassingMember(node.endpoint)) for node in nodes], set()
    for member in members:
        member.on_request = lambda method, _, at=member: method.endswith("/LeaseGrant") and used.add(at)

    def members_used_with_one_more_client():
        client = do.open(endpoints(members), keyspace=name)
        for key in KEYS[:10]:
            do("put", client, key, 1, 600)
        do.close(client)
        return len(used)

    eventually(members_used_with_one_more_client, 3)


def test_a_user_with_one_permission_gets_routes_and_locks(do, nodes, name):
    admin = nodes[0]
    keyspace = admin.create_keyspace(name, 3, settings={"replicas": 1}, partitioning={"input": "TAG"})
    for user in ("root", "ann"):
        admin.call("auth/user/add", name=user, password="secret")
        admin.call("auth/role/add", name=user)
        admin.call("auth/user/grant", user=user, role=user)
    keyspace.call("auth/role/grant", name="ann", perm={"permType": "READWRITE", **span("k/")})
    admin.call("auth/enable")
    root = Gateway(admin.endpoint, token=admin.call("auth/authenticate", name="root", password="secret")["token"])
    try:
        client = do.open(endpoints(nodes), keyspace=name, user="ann", password="secret")
        await_direct_calls(do, client, nodes)
        assert do.failure("put", client, "foreign", 1).code == "PERMISSION_DENIED"
        assert do("contend", client, "k/{jobs}", 3, 3, 60_000) == ["9"]
    finally:
        root.call("auth/disable")


def test_the_root_logs_in_when_its_keyspace_closes(do, tmp_path, name):
    with running(1, tmp_path) as (admin,):
        admin.create_keyspace(name)
        admin.call("auth/user/add", name="root", password="secret")
        admin.call("auth/role/add", name="root")
        admin.call("auth/user/grant", user="root", role="root")
        client = do.open(admin.endpoint, keyspace=name, user="root", password="secret")
        do("put", client, "k", 1)
        admin.call("auth/enable")
        do("put", client, "k", 2)
        with pytest.raises(OSError, match="403"):
            Gateway(admin.endpoint, name).pairs("k")


def test_a_new_client_loads_its_routes_before_a_burst(do, nodes, name):
    def forwarded():
        return sum(node.metric("concordkv_server_proxied_calls_total") for node in nodes)

    nodes[0].create_keyspace(name, 3, settings={"replicas": 1})
    await_direct_calls(do, do.open(endpoints(nodes), keyspace=name), nodes)
    before = forwarded()
    results = do("put_many", do.open(endpoints(nodes), keyspace=name), *(f"b/{number}=1" for number in range(64)))
    assert all(each.isdecimal() for each in results)
    assert forwarded() - before <= 6
