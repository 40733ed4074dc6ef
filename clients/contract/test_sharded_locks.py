"""Locks and elections in sharded keyspaces."""

import threading

import pytest

from driver import LONG, eventually
from members import PassingMember
from servers import only_concordkv

pytestmark = only_concordkv
TAG = {"input": "TAG"}
TTL = 120


def test_a_queue_keeps_its_order_across_a_split(do, server, name):
    keyspace = server.create_keyspace(name, 1, partitioning=TAG)
    client = do.open(server.endpoint, keyspace=name)
    holder = do.new("campaign", client, "{jobs}", "ann", TTL, LONG)
    waiting = do.new("queue", client, "{jobs}", TTL)
    eventually(lambda: len(keyspace.pairs("{jobs}/")), 2)
    server.split_a_shard(name)
    assert do.failure("granted", waiting, 200).kind == "timeout"
    assert do.failure("lock", client, "third", "{jobs}", TTL, 0).kind == "timeout"
    assert do("leader", client, "{jobs}") == ["ann"]
    assert do.holds("held", holder)
    assert do.holds("guarded", client, holder, "{jobs}-data", 1)
    keyspace.delete(keyspace.pairs("{jobs}/")[0]["key"])
    do("granted", waiting, LONG)
    assert do.holds("lost", holder, LONG)
    assert not do.holds("guarded", client, holder, "{jobs}-data", 2)
    first, second = (int(*do("token", each)) for each in (holder, waiting))
    do.close(waiting)
    assert first < second < int(*do("token", do.new("lock", client, "{jobs}", TTL, 0)))


def test_a_lock_expires_after_a_split(do, server, relay, name):
    server.create_keyspace(name, 1, partitioning=TAG)
    first = do.new("lock", do.open(relay.endpoint, keyspace=name), "{jobs}", 4, 0)
    server.split_a_shard(name)
    relay.lead_to(None)
    second = do.new("lock", do.open(server.endpoint, keyspace=name), "{jobs}", TTL, LONG)
    assert not do.holds("held", first)
    assert int(*do("token", second)) > int(*do("token", first))
    relay.lead_to(server.endpoint)


def test_an_observer_follows_the_shard_of_its_election(do, server, stop_later, name):
    keyspace = server.create_keyspace(name, 4, partitioning=TAG)
    for number in range(5):
        keyspace.put("\0", number)  # another shard is ahead
    member = stop_later(PassingMember(server.endpoint))
    election = threading.Timer(0.2, keyspace.put, ("{a}/1", "ann"))
    member.on_request = lambda method, _: "/Watch" in method and not election.ident and election.start()
    assert do("observe", do.open(member.endpoint, keyspace=name), "{a}", "ann") == []


@pytest.mark.parametrize(
    ("partitioning", "working"), [(TAG, "{jobs}"), ({"input": "PATH", "path_parts": 3}, "jobs/lock/lock"), ({}, None)]
)
def test_a_name_that_spans_shards_gets_a_working_one(do, server, name, partitioning, working):
    keyspace = server.create_keyspace(name, 2, partitioning=partitioning)
    for command, *words in (["lock", "lock", "jobs", TTL, LONG], ["leader", "jobs"], ["observe", "jobs", "ann"]):
        client = do.open(server.endpoint, keyspace=name)
        error = do.failure(command, client, *words)
        assert error.code == "KEYSPACE_IS_SHARDED"
        assert (f'"{working}"' if working else "--by=hash:tag") in error.message
    assert keyspace.pairs("jobs") == []
    if working:
        assert do("contend", client, working, 3, 3, LONG) == ["9"]
