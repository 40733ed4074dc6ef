"""Sharded keyspaces on three members that fail, restart and move shards."""

import random
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.error import HTTPError

import pytest

from driver import ClientError, Driver, eventually
from servers import Gateway, encoded, only_concordkv, running

pytestmark = only_concordkv
ACCOUNTS = [f"account/{number:02}" for number in range(12)]


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    with running(3, tmp_path_factory.mktemp("sharded"), "--balancing=off") as started:
        yield started


def endpoints(nodes):
    return ",".join(node.endpoint for node in nodes)


def await_all_shards(nodes, name):
    def all_respond():
        try:
            return all(Gateway(node.endpoint, name).pairs("none/") == [] for node in nodes)
        except OSError:
            return False

    eventually(all_respond)


@pytest.mark.parametrize("place", [0, -1], ids=["first", "last"])
def test_an_error_names_the_shard_that_is_down(do, nodes, name, place):
    nodes[0].create_keyspace(name, 3, settings={"replicas": 1})
    await_all_shards(nodes, name)
    shards, key = nodes[0].shards_in_order(name), nodes[0].word_in_shard(name, place)
    assert len({shard["placement"][0] for shard in shards}) == 3
    victim = next(node for node in nodes if node.id() in shards[place]["placement"])
    survivors = [node for node in nodes if node is not victim]
    client = do.open(endpoints(nodes), keyspace=name, timeout=2500)
    eventually(lambda: succeeds(do, "put", client, key, 1))
    victim.kill()
    try:
        for node in survivors:
            eventually(node.serves)
        calls = [
            ["snapshot", "S", "w"],
            ["range", "w", 10],
            ["list", "w"],
            ["get", key],
            ["put", key, 2],
            ["transact", f"add:{key}=1"],
        ]
        for command, *words in calls:
            error = do.failure(command, client, *words)
            assert re.search(rf"shard {shards[place]['id']}\b", error.message), f"{command}: {error}"
            assert not re.search("check the endpoints|ask another one", error.message.lower()), f"{command}: {error}"
            assert "cannot reach" not in error.message or not any(each.endpoint in error.message for each in survivors)
            assert command != "snapshot" or error.code == "SNAPSHOT_UNAVAILABLE"
            assert error.kind != "unknown", f"{command}: {error}"
        with pytest.raises(HTTPError) as refused:
            Gateway(survivors[0].endpoint, name).call("concordkv/store/watch", range={"key": encoded(key)})
        assert "ask another one" not in refused.value.read().decode()
    finally:
        victim.start()
        await_all_shards(nodes, name)


def test_an_error_names_the_shard_that_is_frozen(do, nodes, name):
    nodes[0].create_keyspace(name, 3, settings={"replicas": 1})
    await_all_shards(nodes, name)
    shard, key = nodes[0].shards_in_order(name)[0], nodes[0].word_in_shard(name, 0)
    victim = next(node for node in nodes if node.id() in shard["placement"])
    survivors = [node for node in nodes if node is not victim]
    client = do.open(endpoints(survivors), keyspace=name, timeout=4000)
    eventually(lambda: succeeds(do, "put", client, key, 1))
    victim.freeze()
    try:
        for node in survivors:
            eventually(node.serves)
        calls = [["get", key], ["copy", "K", "w"], ["transact", f"add:{key}=1"]]
        if do("calls")[0] != "java":  # there, this call waits without a limit
            calls.append(["watch", "W", "w"])
        for command, *words in calls:
            error = do.failure(command, client, *words)
            assert re.search(rf"shard {shard['id']}\b", error.message), f"{command}: {error}"
        # A client would resend this commit for 2 minutes, because its outcome is unknown.
        commit = {"writes": [{"put": {"key": encoded(key)}}], "idempotency_key": encoded(name[-16:].ljust(16))}
        with pytest.raises(HTTPError) as unknown:
            Gateway(survivors[0].endpoint, name).call("concordkv/store/commit", **commit)
        assert re.search(rf"shard {shard['id']}\b", unknown.value.read().decode())
        with pytest.raises(HTTPError) as refused:
            Gateway(survivors[0].endpoint, name).call("concordkv/store/watch", range={"key": encoded(key)})
        assert f"shard {shard['id']} of" in refused.value.read().decode()
    finally:
        victim.thaw()
        await_all_shards(nodes, name)


def succeeds(do, *words):
    try:
        do(*words)
    except ClientError:
        return False
    return True


def test_a_watch_that_is_up_to_date_survives_a_compaction_and_what_follows(do, nodes, name):
    admin = nodes[0]
    keyspace = admin.create_keyspace(name, 3, settings={"replicas": 1})
    await_all_shards(nodes, name)
    quiet, busy = (admin.word_in_shard(name, place, "cfg/") for place in (0, -1))
    others = [admin.word_in_shard(name, place) for place in range(3)]
    client = do.open(nodes[1].endpoint, keyspace=name)
    whole = [do.new("watch", client, "cfg/"), do.new("resume", do.new("snapshot", client, "cfg/"))]
    single = [do.new("watch_key", client, quiet), do.new("watch_key", client, quiet, keyspace.revision(quiet) + 1)]
    members = [node.id() for node in nodes]
    disruptions = [nodes[1].restart, lambda: admin.move_a_shard(name, members), lambda: admin.split_a_shard(name)]
    for value, disrupt in enumerate(disruptions):
        assert [do("next", watch, 100) for watch in whole + single] == [[]] * 4
        for key in others * 3:
            keyspace.put(key, value)
        admin.compact_shards(name)
        keyspace.put(busy, value)
        for watch in whole:
            assert do.events(watch, 1) == [f"put:{busy}={value}"]
        disrupt()
        await_all_shards(nodes, name)
        keyspace.put(quiet, value)
        for watch in whole + single:
            assert do.events(watch, 1) == [f"put:{quiet}={value}"]


def transfer_until(stop, nodes, name, transfers):
    """Each transfer also counts itself, in a key outside of the accounts."""
    do, choices = Driver(), random.Random(1)
    try:
        client = do.open(endpoints(nodes), keyspace=name)
        while not stop.wait(0.02):
            (source, target), amount = choices.sample(ACCOUNTS, 2), choices.randint(1, 9)
            do("transact", client, f"add:{source}={-amount}", f"add:{target}={amount}", "add:transfers=1")
            transfers.append(amount)
    finally:
        do.end()


def total(pairs):
    assert [pair.partition("=")[0] for pair in pairs] == ACCOUNTS
    return sum(int(pair.partition("=")[2]) for pair in pairs)


def test_an_application_keeps_its_totals_through_splits_moves_compactions_and_restarts(do, nodes, name):
    admin, members = nodes[0], [node.id() for node in nodes]
    do("create", do.open(endpoints(nodes)), name, 3, "key", 2)
    await_all_shards(nodes, name)
    client = do.open(endpoints(nodes), keyspace=name)
    assert all(each.isdecimal() for each in do("put_many", client, *(f"{key}=100" for key in ACCOUNTS)))
    copy, stop, transfers = do.new("copy", client, "account/"), threading.Event(), []

    def compact():
        admin.compact_shards(name)

    def split():
        admin.split_a_shard(name)

    steps = [
        split,
        compact,
        lambda: admin.move_a_shard(name, members),
        compact,
        *(node.restart for node in nodes),
        split,
    ]
    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(transfer_until, stop, nodes, name, transfers)
        try:
            for step in steps:
                step()
                await_all_shards(nodes, name)
                wanted = len(transfers) + 2
                eventually(lambda wanted=wanted: writer.done() or len(transfers) >= wanted)
                assert not writer.done(), writer.exception()
                assert total(do("get_many", client, *ACCOUNTS)) == 1200
                assert total(do("scan", do.new("snapshot", client, "account/"))) == 1200
        finally:
            stop.set()
        writer.result()
    final = do("get_many", client, *ACCOUNTS)
    assert total(final) == 1200
    assert do("get", client, "transfers") == [str(len(transfers))], "each transfer is applied once"
    eventually(lambda: do("pairs", copy), final)
