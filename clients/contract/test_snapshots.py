"""Scans of one point in time, and the watches that continue them."""

import pytest

from driver import ClientError, eventually
from members import PassingMember, reject
from servers import only_concordkv

pytestmark = only_concordkv
GROUPS = [[f"k/{{{tag:02}}}{number:03}" for number in range(100)] for tag in range(12)]
"""Several pages of keys. Each group is in one shard."""


def filled(server, name, shards):
    keyspace = server.create_keyspace(name, shards, **({"partitioning": {"input": "TAG"}} if shards else {}))
    for keys in GROUPS:
        keyspace.put_all(dict.fromkeys(keys, 1))
    return keyspace


@pytest.mark.parametrize("shards", [0, 3])
def test_a_scan_shows_the_snapshot_and_a_watch_all_later_changes(do, server, relay, name, shards):
    keyspace = filled(server, name, shards)
    snapshot = do.new("snapshot", do.open(relay.endpoint, keyspace=name), "k/")
    changes = []
    for first, *_, last in GROUPS:
        keyspace.delete(first)
        keyspace.put(last, 2)
        changes += [f"delete:{first}", f"put:{last}=2"]
    if shards:
        server.split_a_shard(name)
    assert do("scan", snapshot) == [f"{key}=1" for keys in GROUPS for key in keys]
    watch = do.new("resume", snapshot)
    assert sorted(do.events(watch, len(changes))) == sorted(changes)
    relay.lead_to(server.endpoint)
    keyspace.put("k/new", 3)
    assert do.events(watch, 1) == ["put:k/new=3"]


def test_a_compacted_snapshot_fails(do, server, name):
    keyspace = filled(server, name, 2)
    snapshot = do.new("snapshot", do.open(server.endpoint, keyspace=name), "k/")
    for keys in GROUPS:
        keyspace.put(keys[-1], 2)
    server.compact_shards(name)
    assert do.failure("scan", snapshot).code == "COMPACTED"
    with pytest.raises(ClientError, match=r"^compacted"):
        do.events(do.new("resume", snapshot), 1)


def test_an_older_member_causes_an_error_instead_of_a_torn_read(do, server, stop_later, name):
    server.create_keyspace(name, 2)
    member = stop_later(PassingMember(server.endpoint))
    member.on_request = lambda method, context: method.endswith("/Snapshot") and reject(context, "UNIMPLEMENTED", "")
    assert do.failure("snapshot", do.open(member.endpoint, keyspace=name), "snapshot", "k/").kind == "refused"


def test_a_copy_starts_from_a_snapshot_and_its_cursor(do, server, stop_later, name):
    keyspace = filled(server, name, 3)
    member, methods = stop_later(PassingMember(server.endpoint)), []

    def change_before_the_watch(method, _):
        methods.append(method.rpartition("/")[2].replace("Watches", "Watch"))
        if methods[-1] == "Watch" and methods.count("Watch") == 1:
            keyspace.delete(GROUPS[0][0])
            keyspace.put(GROUPS[-1][-1], 2)

    member.on_request = change_before_the_watch
    copy = do.new("copy", do.open(member.endpoint, keyspace=name), "k/")
    eventually(lambda: "Watch" in methods)
    eventually(lambda: do("pairs", copy) == keyspace.contents("k/"))
    assert "Snapshot" in methods[: methods.index("Watch")]


@pytest.mark.parametrize("shards", [0, 2])
def test_a_copy_also_loads_from_a_member_without_snapshots(do, server, stop_later, name, shards):
    keyspace = filled(server, name, shards)
    member = stop_later(PassingMember(server.endpoint))
    member.on_request = lambda method, context: method.endswith("/Snapshot") and reject(context, "UNIMPLEMENTED", "")
    copy = do.new("copy", do.open(member.endpoint, keyspace=name), "k/")
    assert do("pairs", copy) == keyspace.contents("k/")
    keyspace.delete(GROUPS[0][0])
    eventually(lambda: do("pairs", copy) == keyspace.contents("k/"))
