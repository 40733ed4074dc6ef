"""Locks and elections."""

import threading
import time
from contextlib import suppress

import pytest

from driver import LONG, PATIENCE, ClientError, eventually
from members import LaggingMember, PassingMember, reject

TTL = 120
"""No lease with this time ends while a scenario waits."""


def test_a_lock_has_one_holder_at_a_time(do, client, name):
    assert do("contend", client, name, 4, 5, LONG) == ["20"]


def test_candidates_win_in_their_order_with_growing_tokens(do, client, server, name):
    holder = do.new("lock", client, name, TTL, 0)
    waiting = []
    for place in (2, 3):
        waiting.append(do.new("queue", client, name, TTL))
        eventually(lambda: len(server.pairs(f"{name}/")), place)
    for successor in waiting:
        assert do.failure("granted", successor, 200).kind == "timeout"
        assert do.holds("held", holder)
        token = int(*do("token", holder))
        do.close(holder)
        do("granted", successor, LONG)
        assert int(*do("token", successor)) > token
        holder = successor
    do.close(holder)
    assert server.pairs(f"{name}/") == []


def test_a_lock_outlasts_its_time_to_live_and_a_slow_renewal(do, server, stop_later, name):
    slow = stop_later(LaggingMember(server.endpoint))
    lock = do.new("lock", do.open(slow.endpoint), name, 9, 0)
    assert not do.holds("lost", lock, 10_000)
    assert slow.delayed
    assert do.holds("held", lock)
    assert len(server.pairs(f"{name}/")) == 1


def test_leases_locks_and_leaderships_outlast_an_outage_that_is_shorter_than_their_ttl(do, server, relay, name):
    """The outage includes the first renewal and its whole timeout."""
    client, ttl = do.open(relay.endpoint, timeout=3000), 24
    do("attach", client, do.new("lease", client, ttl), f"{name}/leased", 1)
    holders = [do.new("lock", client, f"{name}/lock", ttl, LONG)]
    holders.append(do.new("campaign", client, f"{name}/election", "ann", ttl, LONG))
    relay.lead_to(None)
    assert not do.holds("lost", holders[0], 13_000)
    relay.lead_to(server.endpoint)
    leases = [pair["lease"] for pair in server.pairs(f"{name}/")]
    assert len(leases) == 3
    for lease in leases:
        eventually(lambda lease=lease: int(server.call("lease/timetolive", ID=lease).get("TTL", 0)) > ttl / 2)
    assert [do.holds("held", each) for each in holders] == [True, True]


@pytest.mark.parametrize("pause", [0, 1])
@pytest.mark.parametrize("command", ["lock", "campaign"])
def test_a_holder_learns_that_its_key_is_deleted(do, client, server, name, command, pause):
    holder = do.new(command, client, name, *(["ann"] if command == "campaign" else []), TTL, LONG)
    time.sleep(pause)
    (pair,) = server.pairs(f"{name}/")
    server.delete(pair["key"])
    successor = do.new("lock", client, name, TTL, 0)
    assert do.holds("lost", holder, LONG)
    assert not do.holds("held", holder)
    assert do.holds("held", successor)
    eventually(lambda: server.call("lease/timetolive", ID=pair["lease"])["TTL"], "-1")


@pytest.mark.parametrize("noticed", [False, True])
@pytest.mark.parametrize("command", ["lock", "campaign"])
def test_a_release_reports_a_loss(do, server, stop_later, name, command, noticed):
    """Without a watch, the holder cannot notice the deletion before its release."""
    member, released = stop_later(PassingMember(server.endpoint)), threading.Event()
    member.on_request = lambda method, context: noticed or "Watch" not in method or released.wait(PATIENCE)
    holder = do.new(command, do.open(member.endpoint), name, *(["ann"] if command == "campaign" else []), TTL, LONG)
    (pair,) = server.pairs(f"{name}/")
    server.delete(pair["key"])
    assert not noticed or do.holds("lost", holder, LONG)
    try:
        with pytest.raises(ClientError, match="lost before its release") as failed:
            do.close(holder)
    finally:
        released.set()
    assert failed.value.kind == "lost"
    eventually(lambda: server.call("lease/timetolive", ID=pair["lease"])["TTL"], "-1")


def test_a_release_reports_an_expired_lease(do, relay, name):
    lock = do.new("lock", do.open(relay.endpoint, timeout=2000), name, 4, 0)
    relay.lead_to(None)
    assert do.holds("lost", lock, LONG)
    with pytest.raises(ClientError, match="lost before its release"):
        do.close(lock)


def test_a_failed_read_at_the_release_is_no_loss(do, server, stop_later, name):
    member = stop_later(PassingMember(server.endpoint))
    lock = do.new("lock", do.open(member.endpoint), name, TTL, 0)
    failure = "PERMISSION_DENIED", "PERMISSION_DENIED"
    member.on_request = lambda method, context: method.endswith("/Range") and reject(context, *failure)
    do.close(lock)
    assert server.pairs(f"{name}/") == []


def test_a_holder_learns_that_its_lease_is_revoked(do, client, server, name):
    lock = do.new("lock", client, name, 600, 0)
    server.call("lease/revoke", ID=server.pairs(f"{name}/")[0]["lease"])
    assert do.holds("lost", lock, LONG)
    assert not do.holds("held", lock)


def test_a_compaction_neither_ends_a_lock_nor_hides_its_deletion(do, server, relay, name):
    client = do.open(relay.endpoint)
    kept = do.new("lock", client, f"{name}-kept", TTL, 0)
    deleted = do.new("lock", client, name, TTL, 0)
    relay.lead_to(None)
    server.delete(server.pairs(f"{name}/")[0]["key"])
    for number in range(2):
        server.put(f"{name}-other", number)
    server.compact()
    relay.lead_to(server.endpoint)
    assert do.holds("lost", deleted, LONG)
    assert not do.holds("lost", kept, 1000)
    assert do.holds("held", kept)
    server.delete(server.pairs(f"{name}-kept/")[0]["key"])
    assert do.holds("lost", kept, LONG)


@pytest.mark.parametrize("command", ["lock", "campaign"])
def test_the_guard_admits_only_the_holder(do, client, server, name, command):
    holder = do.new(command, client, name, *(["ann"] if command == "campaign" else []), TTL, LONG)
    assert do.holds("guarded", client, holder, f"{name}-data", 1)
    server.delete(server.pairs(f"{name}/")[0]["key"])
    assert not do.holds("guarded", client, holder, f"{name}-data", 2)
    assert do("get", client, f"{name}-data") == ["1"]


def test_a_lock_is_lost_before_another_client_gets_it(do, client, relay, name):
    first = do.new("lock", do.open(relay.endpoint), name, 4, 0)
    relay.lead_to(None)
    do.new("lock", client, name, TTL, LONG)
    assert not do.holds("held", first)
    assert do.holds("lost", first, LONG)


def test_a_failed_try_writes_nothing(do, client, server, name):
    do.new("lock", client, name, TTL, 0)
    before = server.revision()
    assert do.failure("lock", client, "second", name, TTL, 0).kind == "timeout"
    assert server.revision() == before


def test_only_winning_tries_enter_the_queue(do, client, server, name):
    before = server.revision()
    successes = int(*do("contend", client, name, 16, 10, 0))
    assert successes > 0
    assert server.revision() - before == 2 * successes, "each success writes one key and deletes it"


@pytest.mark.parametrize("command", ["lock", "campaign"])
def test_a_candidate_that_gives_up_leaves_the_queue(do, client, server, name, command):
    do.new("campaign", client, name, "ann", TTL, LONG)
    value = ["bob"] if command == "campaign" else []
    assert do.failure(command, client, "second", name, *value, TTL, 500).kind == "timeout"
    eventually(lambda: len(server.pairs(f"{name}/")), 1)
    assert do("leader", client, name) == ["ann"]


@pytest.mark.parametrize("status", ["RESOURCE_EXHAUSTED TOO_MANY_REQUESTS", "UNAVAILABLE TIMEOUT"])
def test_a_key_leaves_the_queue_although_revocations_fail_at_first(do, server, stop_later, name, status):
    member = stop_later(PassingMember(server.endpoint))
    client = do.open(member.endpoint, timeout=3000)
    holder = do.new("lock", client, name, TTL, LONG)
    waiting = do.new("queue", do.open(server.endpoint), name, TTL)
    member.on_request = lambda method, context: method.endswith("/LeaseRevoke") and reject(context, *status.split())
    assert do.failure("campaign", client, "loser", name, "bob", TTL, 1000).kind == "timeout"
    with suppress(ClientError):
        do.close(holder)
    assert do.failure("granted", waiting, 100).kind == "timeout"
    member.on_request = lambda method, context: None
    do("granted", waiting, LONG)
    do.close(waiting)
    eventually(lambda: server.pairs(f"{name}/"), [])


def test_a_deleted_candidate_never_wins(do, client, server, name):
    holder = do.new("lock", client, name, TTL, 0)
    waiting = do.new("queue", client, name, TTL)
    eventually(lambda: len(server.pairs(f"{name}/")), 2)
    server.delete(server.pairs(f"{name}/")[1]["key"])
    do.close(holder)
    assert do.failure("granted", waiting, LONG).kind == "lost"


def test_no_interruption_leaves_a_lock_behind(do, client, server, name):
    do("interrupt", client, name, 3, 150)
    eventually(lambda: server.pairs(f"{name}/"), [])
    do.new("lock", client, name, TTL, LONG)
