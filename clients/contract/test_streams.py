"""Watches and renewals share streams, so a limit of streams limits neither. AMOUNT=full has the sizes of the manual."""

import time

import pytest

from driver import ClientError, eventually
from members import ReversingMember, SlowWatchMember
from relays import Relay
from servers import FULL, only_concordkv, running

STREAMS, WATCHES, LOCKS = (100, 10_000, 1000) if FULL else (16, 100, 40)
TTL = 10 if FULL else 5
SHARDS = [0, pytest.param(3, marks=only_concordkv)]


@pytest.fixture(scope="module")
def narrow(tmp_path_factory):
    with running(1, tmp_path_factory.mktemp("narrow"), f"--max-concurrent-streams={STREAMS}") as (node,):
        yield node


def keyspace_and_client(do, node, name, shards):
    if not shards:
        return node, do.open(node.endpoint)
    return node.create_keyspace(name, shards, partitioning={"input": "TAG"}), do.open(node.endpoint, keyspace=name)


@pytest.mark.parametrize("shards", SHARDS)
def test_there_can_be_more_watches_and_locks_than_streams(do, narrow, name, shards):
    keyspace, client = keyspace_and_client(do, narrow, name, shards)
    keys = [f"{name}/{{{number}}}/k" for number in range(WATCHES)]
    watches = [do.new("watch_key", client, key) for key in keys[::2]]
    watches += [do.new("watch", client, key) for key in keys[1::2]]
    locks = [do.new("lock", client, f"{name}-{{{number}}}", TTL, 0) for number in range(LOCKS)]
    reads = narrow.metric("etcd_mvcc_range_total") if shards else 0
    time.sleep(TTL + 1)
    assert not shards or narrow.metric("etcd_mvcc_range_total") - reads <= 2 * LOCKS, "a holder does not poll"
    for key, watch in zip(keys[::2] + keys[1::2], watches, strict=True):
        do("put", client, key, 1)
        assert do.events(watch, 1) == [f"put:{key}=1"]
    assert all(do.holds("held", lock) for lock in locks)
    (last,) = keyspace.pairs(f"{name}-{{{LOCKS - 1}}}/")
    do("delete", client, last["key"])
    assert do.holds("lost", locks[-1], 3000), "each holder watches its key"


@pytest.mark.parametrize("shards", SHARDS)
def test_a_slow_reader_delays_no_other_watch_and_misses_nothing(do, server, name, shards):
    keyspace, client = keyspace_and_client(do, server, name, shards)
    slow, quick = do.new("watch", client, f"{name}/slow"), do.new("watch", client, f"{name}/quick")
    values = [f"{number}{'x' * 500_000}" for number in range(40)]
    for value in values:
        keyspace.put(f"{name}/slow", value)
    keyspace.put(f"{name}/quick", 1)
    assert do.events(quick, 1) == [f"put:{name}/quick=1"]
    assert do.events(slow, len(values)) == [f"put:{name}/slow={value}" for value in values]


def test_watches_resume_although_their_turn_comes_after_the_timeout(do, server, stop_later, name):
    member = stop_later(SlowWatchMember(server.endpoint))
    relay = stop_later(Relay(member.endpoint))
    client = do.open(relay.endpoint, timeout=2000)
    copies = [do.new("copy", client, name) for _ in range(60)]
    member.delay = 0.1
    relay.lead_to(member.endpoint)
    server.put(name, 1)
    for copy in copies:
        eventually(lambda copy=copy: do("pairs", copy), [f"{name}=1"])


def test_a_watch_that_ends_leaves_the_others_of_its_stream(do, server, client, name):
    server.put(name, 1)
    server.put(name, 2)
    server.compact()
    kept, closed = do.new("watch_key", client, name), do.new("watch_key", client, name)
    do.close(closed)
    with pytest.raises(ClientError, match=r"^compacted"):
        do.events(do.new("watch_key", client, name, 2), 1)
    server.put(name, 3)
    assert do.events(kept, 1) == [f"put:{name}=3"]


@only_concordkv
def test_closed_watches_end_at_the_member(do, server, client, name):
    def watchers():
        return server.metric("etcd_debugging_mvcc_watcher_total")

    kept = do.new("watch_key", client, name)
    before = watchers()
    for watch in [do.new("watch_key", client, name) for _ in range(20)]:
        do.close(watch)
    eventually(lambda: watchers() <= before)
    do.close(kept)


def test_responses_in_another_order_keep_the_stream_of_renewals(do, server, stop_later):
    member = stop_later(ReversingMember(server.endpoint))
    client = do.open(member.endpoint)
    leases = [do.new("lease", client, 5) for _ in range(10)]
    eventually(lambda: member.most_renewals_on_a_stream > 2 * len(leases))


@only_concordkv
def test_renewals_go_first_and_a_call_without_a_stream_says_so(do, tmp_path, name):
    with running(1, tmp_path, "--max-concurrent-streams=1") as (node,):
        client = do.open(node.endpoint, timeout=2000)
        do("attach", client, do.new("lease", client, TTL), f"{name}/leased", 1)
        watch = do.new("watch_key", client, f"{name}/quiet")
        deadline = time.monotonic() + TTL + 1
        while time.monotonic() < deadline:
            do("next", watch, 100)
            try:
                do("put", client, name, 1)
            except ClientError as error:
                assert error.kind != "unknown"  # noqa: PT017
                assert "stream" in error.message  # noqa: PT017
        assert node.contents(f"{name}/") == [f"{name}/leased=1"]
        do.close_handles()
