"""Rare cases of the calls for sharded keyspaces: partial failures, bad cursors, and handles older than a split."""

import base64
import itertools
import re
import threading
import time

import grpc
import pytest

from driver import LONG, ClientError, eventually
from members import PassingMember, ScriptedMember, field, plain_answer, reject
from model import require_refusal
from servers import free_addresses, only_concordkv

pytestmark = only_concordkv
KEYS = [f"k/{number:02}" for number in range(20)]
TTL = 120


class PutObserver(PassingMember):
    """Fails the puts that contain `refused` or `unknown`, and counts concurrent puts."""

    def __init__(self, target):
        super().__init__(target)
        self.peak, self._open, self._lock = 0, 0, threading.Lock()

    def _pass_on(self, method, requests, context):
        if method.endswith("/Put"):
            request = next(requests)
            requests = iter([request])
            if b"refused" in request:
                reject(context, "INVALID_ARGUMENT", "VALUE_REFUSED")
            if b"unknown" in request and ".KeyedKV/" in method:
                context.abort(grpc.StatusCode.UNIMPLEMENTED, "Method not found")
            if b"unknown" in request:
                reject(context, "UNAVAILABLE", "TIMEOUT")
            with self._lock:
                self._open += 1
                self.peak = max(self.peak, self._open)
            time.sleep(0.05)
            with self._lock:
                self._open -= 1
        yield from super()._pass_on(method, requests, context)


@pytest.mark.parametrize("shards", [0, 2])
def test_a_failed_put_stops_no_other_one(do, server, stop_later, name, shards):
    keyspace, member = server.create_keyspace(name, shards), stop_later(PutObserver(server.endpoint))
    others = [f"k/{number:03}=1" for number in range(150)]
    client = do.open(member.endpoint, keyspace=name)
    failed = [] if do("calls")[0] == "cpp" else ["failed"]  # its results cannot be discarded
    results = do("put_many", client, "k/000=refused", others[0], "unknown=1", *others[1:])
    assert [each if each.isalpha() else "" for each in results] == [*failed, "refused", "", "unknown", *[""] * 149]
    assert keyspace.contents("k/") == others
    assert 1 < member.peak <= 64
    *_, first, second = do("put_many", client, "twice=unknown", "twice=2")
    assert (first, keyspace.contents("twice")) == ("unknown", []), "the first put could still overwrite the second"
    assert second in ("refused", "other")


@pytest.mark.parametrize("shards", [0, 2])
def test_a_lock_that_is_lost_before_the_commit_prevents_it(do, server, stop_later, name, shards):
    keyspace = server.create_keyspace(name, shards, **({"partitioning": {"input": "TAG"}} if shards else {}))
    lock = do.new("lock", do.open(server.endpoint, keyspace=name), "{jobs}", TTL, LONG)
    member, key = stop_later(PassingMember(server.endpoint)), keyspace.pairs("{jobs}/")[0]["key"]
    member.on_request = lambda method, _: method.endswith(("/Commit", "/Txn")) and keyspace.delete(key)
    steps = [f"guard:{lock}", *(f"put:{each}=1" for each in KEYS)]
    assert do.failure("transact", do.open(member.endpoint, keyspace=name), *steps).kind == "lost"
    assert keyspace.contents("k/") == []


@pytest.mark.parametrize(
    ("shards", "by", "replicas", "partitioning"),
    [
        (0, "key", 0, None),
        (2, "key", 0, {}),
        (3, "tag", 1, {"input": "TAG"}),
        (2, 2, 1, {"input": "PATH", "path_parts": 2}),
    ],
)
def test_a_new_keyspace_has_its_shards_partitioning_and_replicas(
    do, client, server, name, shards, by, replicas, partitioning
):
    do("create", client, name, shards, by, replicas)
    (created,) = server.call("concordkv/keyspaces/list", name=name)["keyspaces"]
    assert len(created["shards"]) == max(shards, 1)
    assert created.get("partitioning") == partitioning
    assert created["settings"].get("replicas", 0) == replicas
    assert created["settings"].get("transactions", False) == (shards > 0)
    assert do.failure("create", client, name, shards, by, replicas).kind == "refused"


def failures_of(do, client, cursor):
    """The errors of a scan and of a watch with this cursor. Each may come from the opening or from the first read."""
    with pytest.raises(ClientError) as scan:
        do("scan", do.new("snapshot", client, "k/", cursor))
    with pytest.raises(ClientError) as watch:
        do.events(do.new("watch_after", client, "k/", cursor), 1)
    return scan.value, watch.value


def require_advice_without_a_gap(error):
    assert "snapshot" in error.message.lower(), error
    assert "without a cursor" not in error.message


@pytest.mark.parametrize("shards", [0, 2])
def test_a_damaged_or_foreign_cursor_fails(do, server, name, shards):
    for each in (name, f"{name}-other"):
        server.create_keyspace(each, shards)
    client = do.open(server.endpoint, keyspace=name)
    (cursor,) = do("cursor", do.new("snapshot", client, "k/"))
    for damaged in ("nonsense", "-5", "1x", "shards:", "shards:////", cursor[:-5], f"{cursor[:9]}!{cursor[9:]}"):
        assert [error.kind for error in failures_of(do, client, damaged)] == ["invalid"] * 2, damaged
    scan, watch = failures_of(do, do.open(server.endpoint, keyspace=f"{name}-other"), cursor)
    assert watch.kind == "compacted"
    for error in (scan, watch):
        assert error.code == "FOREIGN_SNAPSHOT"
        assert "has been compacted" not in error.message
        require_advice_without_a_gap(error)


@pytest.mark.parametrize("start", [(), (1,)], ids=["now", "at a revision"])
@pytest.mark.parametrize("shards", [0, 1])
def test_the_cursor_of_a_watch_fails_in_a_recreated_keyspace(do, server, name, shards, start):
    """The new keyspace has passed the revision of the cursor."""
    keyspace, client = server.create_keyspace(name, shards), do.open(server.endpoint, keyspace=name)
    watch = do.new("watch_key", client, "k/a", *start)
    keyspace.put("k/a", 1)
    assert do.events(watch, 1) == ["put:k/a=1"]
    (cursor,) = do("cursor", watch)
    if not shards:
        assert re.fullmatch(f"{keyspace.revision()}@[0-9a-f]{{16}}", cursor)
        keyspace.put("k/a", 2)
        assert do.events(do.new("watch_after", client, "k/", cursor), 1) == ["put:k/a=2"]
    do.close_handles()
    server.drop_keyspace(name)
    eventually(lambda: all(each["name"] != name for each in server.call("concordkv/keyspaces/list")["keyspaces"]))
    keyspace = server.create_keyspace(name, shards)
    for value in range(5):
        keyspace.put("k/a", value)
    scan, watch = failures_of(do, do.open(server.endpoint, keyspace=name), cursor)
    assert watch.kind == "compacted", watch
    assert scan.kind in ("compacted", "refused", "invalid"), scan


def test_a_cursor_has_one_form_in_all_languages(do, server, name):
    keyspace = server.create_keyspace(name)
    keyspace.put("k/a", 1)
    revision, client = keyspace.revision(), do.open(server.endpoint, keyspace=name)
    number = server.call("concordkv/keyspaces/list", name=name)["keyspaces"][0]["id"]
    cursor = "shards:" + base64.b64encode(field(2, field(3, revision) + field(4, number))).decode()
    assert do("cursor", do.new("snapshot", client, "k/")) == [cursor]
    keyspace.put("k/a", 2)
    # The tab stands for the line break of a file, which would end the command.
    for text in (cursor, f"\t{cursor}\t"):
        assert do("scan", do.new("snapshot", client, "k/", text)) == ["k/a=1"]
    for text in (cursor, revision, f"{cursor}\t", f"{revision}\t"):
        assert do.events(do.new("watch_after", client, "k/", text), 1) == ["put:k/a=2"]


@pytest.mark.parametrize("shards", [0, 2])
def test_a_watch_that_lacks_events_advises_a_snapshot(do, server, relay, name, shards):
    keyspace = server.create_keyspace(name, shards)
    client = do.open(relay.endpoint, keyspace=name)
    watches = [do.new("watch", client, "k/"), do.new("watch_key", client, KEYS[0])]
    relay.lead_to(None)
    for key in KEYS * 2:
        keyspace.put(key, 1)
    if shards:
        server.compact_shards(name)
    else:
        keyspace.compact()
    relay.lead_to(server.endpoint)
    for watch in watches:
        error = do.failure("next", watch, LONG)
        assert error.kind == "compacted"
        require_advice_without_a_gap(error)


def test_the_handles_of_a_single_shard_stay_right_after_its_split(do, server, relay, name):
    keyspace = server.create_keyspace(name, 1)
    keyspace.put_all(dict.fromkeys(KEYS, 0))
    client, first = do.open(relay.endpoint, keyspace=name), keyspace.revision() + 1
    snapshot, copy, lease = do.new("snapshot", client, "k/"), do.new("copy", client, "k/"), do.new("lease", client, TTL)
    watch, from_revision = do.new("watch", client, "k/"), do.new("watch", client, "k/", first)
    keyspace.put(KEYS[0], 0)
    for each in (watch, from_revision):
        assert do.events(each, 1) == [f"put:{KEYS[0]}=0"]
    server.split_a_shard(name)
    ahead, behind = (server.word_in_shard(name, place, "k/w") for place in (0, 1))
    for number in range(30):
        keyspace.put(ahead, number)
    for each in (watch, from_revision):
        assert do.events(each, 30) == [f"put:{ahead}={number}" for number in range(30)]
    relay.lead_to(None)
    keyspace.put(behind, 1)
    relay.lead_to(server.endpoint)
    for each in (watch, from_revision):
        assert do.events(each, 1) == [f"put:{behind}=1"]
    assert do("scan", snapshot) == [f"{key}=0" for key in KEYS]
    for key in (ahead, behind):
        do("attach", client, lease, key, 2)
    eventually(lambda: do("pairs", copy), keyspace.contents("k/"))
    do.close(lease)
    eventually(lambda: do("pairs", copy), [f"{key}=0" for key in KEYS])


def test_a_split_between_two_pages_loses_no_key(do, server, stop_later, name):
    keyspace = server.create_keyspace(name, 1)
    keys = [f"k/{number:04}" for number in range(1200)]
    for start in range(0, len(keys), 100):
        keyspace.put_all(dict.fromkeys(keys[start : start + 100], 1))
    member, pages = stop_later(PassingMember(server.endpoint)), itertools.count(1)
    member.on_request = lambda method, _: method.endswith("/Range") and next(pages) == 2 and server.split_a_shard(name)
    assert do("list", do.open(member.endpoint, keyspace=name), "k/") == [f"{key}=1" for key in keys]
    assert len(server.shards(name)) == 2


@pytest.mark.parametrize("command", ["transact", "get_many"])
def test_a_sharded_keyspace_that_replaces_an_ordinary_one_gives_no_old_values(do, server, name, command):
    server.create_keyspace(name)
    client = do.open(server.endpoint, keyspace=name)
    do("transact", client, "add:k=1")
    server.drop_keyspace(name)
    keyspace = server.create_keyspace(name, 2)
    behind, ahead = (server.word_in_shard(name, place) for place in (0, 1))
    keyspace.put(behind, 0)
    for number in range(10):
        keyspace.put(ahead, number)
    words = [f"get:{key}" if command == "transact" else key for key in (behind, ahead)]
    try:
        found = do(command, client, *words)
    except ClientError as error:
        require_refusal(error, "repeat")
        found = do(command, client, *words)
    assert found == [f"{behind}=0", f"{ahead}=9"]


@pytest.mark.parametrize("call", [["get", "k"], ["put", "k", 1]], ids=["get", "put"])
@pytest.mark.parametrize("later", ["silence", "no leader"])
def test_a_retry_does_not_hide_the_shard_that_a_member_has_named(do, stop_later, call, later):
    attempts = itertools.count()

    def answers(method, requests, context):
        if "KV/" not in method:
            yield plain_answer(method)
            return
        first, ended = next(attempts) == 0, threading.Event()
        if not first and later == "silence" and context.add_callback(ended.set):
            ended.wait()
        context.set_trailing_metadata([("concord-error", "NO_LEADER")])
        context.abort(grpc.StatusCode.UNAVAILABLE, "etcdserver: no leader" + (" in shard 7" if first else ""))

    member = stop_later(ScriptedMember(answers))
    command, *words = call
    error = do.failure(command, do.open(f"{member.endpoint},{free_addresses(1)[0]}", timeout=2000), *words)
    assert "shard 7" in error.message
    if (command, later) == ("put", "silence") and next(attempts) > 1:
        assert error.kind == "unknown"
