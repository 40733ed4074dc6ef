"""Failover, endpoints that follow the members, and proxies."""

from contextlib import suppress

import grpc
import pytest

from driver import LONG, ClientError, Driver, eventually
from members import ScriptedMember, field, plain_answer
from relays import HttpProxy, Relay
from servers import free_addresses, running


def test_a_watch_a_copy_and_a_lock_outlive_the_leader_and_their_only_endpoint(do, stop_later, name, tmp_path):
    with running(3, tmp_path) as nodes:
        eventually(lambda: sum(node.leads() for node in nodes), 1)
        leader, *others = sorted(nodes, key=lambda node: not node.leads())
        clients = [do.open(",".join(node.endpoint for node in (leader, *others)))]
        door = stop_later(Relay(leader.endpoint))
        clients.append(do.open(door.endpoint, follow=100))
        fixed = do.open(door.endpoint, timeout=3000)
        watches = [do.new("watch", client, f"{name}/") for client in clients]
        copies = [do.new("copy", client, f"{name}/") for client in clients]
        locks = [do.new("lock", client, f"{name}-{client}", 40, 0) for client in clients]
        leader.put(f"{name}/k", 1)
        assert not do.holds("lost", locks[1], 3000)

        leader.kill()
        eventually(others[0].serves)
        do("put", clients[1], f"{name}/k", 2)
        assert do.failure("get", fixed, name).kind in ("unreachable", "timeout")
        for watch, copy, lock in zip(watches, copies, locks, strict=True):
            assert do.events(watch, 2) == [f"put:{name}/k=1", f"put:{name}/k=2"]
            eventually(lambda copy=copy: (do("pairs", copy), do("stale", copy)), ([f"{name}/k=2"], ["false"]))
            assert do.holds("held", lock)
            do.close(lock)

        others[0].kill()
        eventually(lambda: do.holds("stale", copies[0]))
        leader.start()
        eventually(lambda: do.holds("stale", copies[0]), False)
        do.close_handles()


def test_followed_endpoints_are_the_present_voters(do, stop_later):
    """While all members refuse a put, it goes to each endpoint."""
    listed, asked = ["old"], []

    def member(name):
        def answers(method, requests, context):
            next(requests, b"")
            if method.endswith("/MemberList"):
                entries = [field(1, 7) + field(2, each) + field(4, urls[each]) for each in listed]
                entries.append(field(1, 8) + field(2, "learner") + field(4, urls["learner"]) + field(5, 1))
                entries.append(field(1, 9))
                yield plain_answer(method) + b"".join(field(2, entry) for entry in entries)
                return
            if method.endswith("/Put"):
                asked.append(name)
                if name not in listed or refuse:
                    context.abort(grpc.StatusCode.UNAVAILABLE, "etcdserver: no leader")
            yield plain_answer(method)

        return "http://" + stop_later(ScriptedMember(answers)).endpoint

    def tried():
        asked.clear()
        with suppress(ClientError):
            do("put", client, "k", 1)
        return set(asked)

    urls = {name: member(name) for name in ("given", "old", "new", "learner")}
    refuse = True
    client = do.open(urls["given"], follow=100, timeout=2000)
    eventually(tried, {"given", "old"})
    listed[:] = ["new"]
    eventually(tried, {"given", "new"})
    refuse = False
    do("put", client, "k", 1)


def test_variables_lead_no_loopback_connection_to_a_proxy(server, stop_later, name):
    proxy = stop_later(HttpProxy(server.endpoint))
    names = ("http_proxy", "https_proxy", "grpc_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY")
    do = Driver(**dict.fromkeys(names, f"http://{proxy.endpoint}"))
    try:
        for endpoint in (server.endpoint, server.endpoint.replace("127.0.0.1", "localhost")):
            do("put", do.open(endpoint), name, 1)
    finally:
        do.end()
    assert proxy.connections == 0


def test_the_option_names_a_proxy(do, server, stop_later, name):
    proxy = stop_later(HttpProxy(server.endpoint))
    client = do.open(server.endpoint, proxy=f"http://{proxy.endpoint}")
    watch = do.new("watch", client, name)
    do("put", client, name, 1)
    assert do("next", watch, LONG) == [f"put:{name}=1"]
    assert proxy.connections > 0


def test_the_error_names_a_proxy_that_is_down_and_none_avoids_it(server, name):
    (dead,) = free_addresses(1)
    do = Driver(CONCORD_PROXY=f"http://{dead}")
    try:
        with pytest.raises(ClientError) as failed:
            do("put", do.open(server.endpoint, timeout=5000), name, 1)
        assert failed.value.kind == "unreachable"
        assert "proxy" in failed.value.message
        assert dead in failed.value.message
        do("put", do.open(server.endpoint, proxy="none"), name, 1)
    finally:
        do.end()


def test_an_unusable_proxy_is_refused(do, server):
    assert do.failure("open", "client", server.endpoint, "proxy=socks5://127.0.0.1:1").kind == "invalid"
