"""Retries must not prolong an overload. A slow machine only makes them rarer, so each case has an upper bound."""

import itertools
import time

import grpc

from members import PassingMember, ScriptedMember, plain_answer, reject


def failing(stop_later, members, fail):
    """Returns endpoints that fail each call for `the-key`, and the times of these calls."""
    times = []

    def answers(method, requests, context):
        if b"the-key" in next(requests, b""):
            times.append(time.monotonic())
            fail(context)
        yield plain_answer(method)

    return ",".join(stop_later(ScriptedMember(answers)).endpoint for _ in range(members)), times


def test_an_overload_names_its_limit_and_causes_few_retries(do, stop_later):
    def overloaded(context):
        context.set_trailing_metadata([("concord-error", "TOO_MANY_REQUESTS"), ("concord-limit", "write-rate: 7/s")])
        context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "etcdserver: too many requests")

    endpoints, times = failing(stop_later, 3, overloaded)
    client = do.open(endpoints)
    error = do.failure("put", client, "the-key", 1)
    assert (error.kind, error.code) == ("refused", "TOO_MANY_REQUESTS")
    assert "write-rate: 7/s" in error.message
    assert all(later - earlier > 0.02 for earlier, later in itertools.pairwise(times)), "each retry follows a pause"
    for _ in range(49):
        do.failure("put", client, "the-key", 1)
    assert len(times) <= 60


def test_a_read_backs_off_from_an_unavailable_member(do, stop_later):
    endpoints, times = failing(stop_later, 1, lambda context: reject(context, "UNAVAILABLE", "TIMEOUT"))
    do.failure("get", do.open(endpoints, timeout=3000), "the-key")
    assert 2 <= len(times) <= 25


def test_a_watch_backs_off_and_recovers(do, server, relay, stop_later, name):
    watch = do.new("watch", do.open(relay.endpoint), f"{name}/")
    member, times = stop_later(PassingMember(server.endpoint)), []

    def fail_at_first(method, context):
        if method.endswith("/Watch"):
            times.append(time.monotonic())
            if len(times) < 8:
                reject(context, "UNAVAILABLE", "TIMEOUT")

    member.on_request = fail_at_first
    relay.lead_to(member.endpoint)
    server.put(f"{name}/k", 1)
    assert do.events(watch, 1) == [f"put:{name}/k=1"]
    assert times[-1] - times[0] > 1.2
