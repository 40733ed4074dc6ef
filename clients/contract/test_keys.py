"""Keys that expire, and local copies."""

import pytest

from driver import ClientError, eventually
from servers import only_concordkv


@pytest.mark.parametrize("shards", [0, pytest.param(2, marks=only_concordkv)])
def test_a_key_with_a_time_to_live_expires_unless_it_is_replaced(do, server, name, shards):
    keyspace = server.create_keyspace(name, shards) if shards else server
    client = do.open(server.endpoint, **({"keyspace": name} if shards else {}))
    do("put", client, f"{name}/long", 1, 600)
    do("put", client, f"{name}/replaced", 1, 3)
    do("put", client, f"{name}/replaced", 2)
    do("put", client, f"{name}/short", 1, 3)
    eventually(lambda: do("get", client, f"{name}/short"), [])
    assert do("get", client, f"{name}/replaced") == ["2"]
    (pair,) = keyspace.pairs(f"{name}/l")
    assert keyspace.call("lease/timetolive", ID=pair["lease"])["grantedTTL"] == "600"


def test_a_negative_time_to_live_writes_nothing(do, client, name):
    assert do.failure("put", client, name, 1, -1).kind == "invalid"
    assert do("get", client, name) == []


def test_a_copy_follows_its_prefix(do, client, server, name):
    server.put_all({f"{name}/b": 1, f"{name}/a": 1, f"{name}0": "outside"})
    copy = do.new("copy", client, f"{name}/")
    assert do("pairs", copy) == [f"{name}/a=1", f"{name}/b=1"]
    assert not do.holds("stale", copy)
    before = int(*do("changes", copy))
    server.delete(f"{name}/a")
    server.put_all({f"{name}/c": 1, f"{name}/b": 2, f"{name}0": "still-outside"})
    eventually(lambda: do("pairs", copy), [f"{name}/b=2", f"{name}/c=1"])
    eventually(lambda: int(*do("changes", copy)) > before)


def test_a_copy_loads_several_pages(do, client, server, name):
    keys = [f"{name}/{number:04}" for number in range(2500)]
    for first in range(0, len(keys), 125):
        server.put_all(dict.fromkeys(keys[first : first + 125], 1))
    assert do("pairs", do.new("copy", client, f"{name}/")) == [f"{key}=1" for key in keys]


def test_a_copy_shows_whole_revisions(do, client, server, name):
    copy = do.new("copy", client, f"{name}/")
    for number in range(30):
        server.put_all({f"{name}/{key}": number for key in range(100)})
        pairs = do("pairs", copy)
        assert len(pairs) in (0, 100)
        assert len({pair.partition("=")[2] for pair in pairs}) <= 1


def test_a_copy_is_stale_during_an_outage_and_survives_a_compaction(do, server, relay, name):
    server.put_all({f"{name}/deleted": 1, f"{name}/kept": 1})
    copy = do.new("copy", do.open(relay.endpoint), f"{name}/")
    before = int(*do("changes", copy))
    relay.lead_to(None)
    eventually(lambda: do.holds("stale", copy))
    server.delete(f"{name}/deleted")
    server.put(f"{name}/new", 1)
    server.put(f"{name}/new", 2)
    server.compact()
    assert do("pairs", copy) == [f"{name}/deleted=1", f"{name}/kept=1"]
    relay.lead_to(server.endpoint)
    eventually(lambda: do("pairs", copy), [f"{name}/kept=1", f"{name}/new=2"])
    eventually(lambda: do.holds("stale", copy), False)
    eventually(lambda: int(*do("changes", copy)) > before)


def test_a_copy_at_a_silent_member_is_stale(do, server, relay, name):
    copy = do.new("copy", do.open(relay.endpoint), f"{name}/")
    relay.silent = True
    eventually(lambda: do.holds("stale", copy))
    server.put(f"{name}/k", 1)
    relay.lead_to(server.endpoint)
    eventually(lambda: do("pairs", copy), [f"{name}/k=1"])
    eventually(lambda: do.holds("stale", copy), False)


def test_a_copy_keeps_to_its_limit(do, client, server, name):
    server.put(f"{name}/small", 1)
    copy = do.new("copy", client, f"{name}/", 1000)
    server.put(f"{name}/large", "x" * 1000)
    eventually(lambda: do.holds("stale", copy))
    assert do("pairs", copy) == [f"{name}/small=1"]
    with pytest.raises(ClientError, match=r"1,?000"):
        do.new("copy", client, f"{name}/", 1000)
    server.put(f"{name}/large", 1)
    eventually(lambda: do("pairs", copy), [f"{name}/large=1", f"{name}/small=1"])
    eventually(lambda: do.holds("stale", copy), False)


def test_the_copy_of_a_closed_client_is_stale(do, client, name):
    copy = do.new("copy", client, f"{name}/")
    do.close(client)
    eventually(lambda: do.holds("stale", copy))
