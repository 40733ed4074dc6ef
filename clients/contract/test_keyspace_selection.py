"""A selected keyspace takes effect, or the call fails."""

import sys

import grpc
import pytest

from driver import LONG, ClientError, eventually
from members import PassingMember, ScriptedMember, plain_answer
from servers import ETCD, only_concordkv

CALLS = [
    ("put", "k", 1),
    ("put", "k", 1, 60),
    ("get", "k"),
    ("delete_range", "k"),
    ("add", "k", 1),
    ("transact", "put:k=1"),
    ("watch", "watch", "k"),
    ("lock", "lock", "k", 60, 0),
]


class WithoutKeyspaces(ScriptedMember):
    """Responds as an etcd does. With a `failure`, its health check ends with that status and text."""

    def __init__(self, failure: tuple[str, str] | None = None) -> None:
        self.served: list[str] = []
        """All calls except for the checks."""

        def answers(method, requests, context):
            next(requests, b"")
            if failure and method.endswith("/Check"):
                context.abort(grpc.StatusCode[failure[0]], failure[1])
            if not method.endswith(("/Check", "/Status")):
                self.served.append(method)
            yield plain_answer(method)

        super().__init__(answers)


def require_refusal(do, endpoint, command, *words):
    def call():
        client = do.open(endpoint, keyspace="staging", timeout=2000)
        do(command, client, *words)
        if command == "watch":  # A client may open it in the background.
            do.close("watch")
            do("get", client, "k")

    def names_the_cause():
        with pytest.raises(ClientError) as failed:
            call()
        assert failed.value.kind in ("unreachable", "timeout"), failed.value
        assert "https" not in failed.value.message
        return failed.value.kind == "unreachable" and "has no keyspaces" in failed.value.message

    # On a busy machine, a call can time out before the response to its check.
    eventually(names_the_cause)


@pytest.mark.parametrize("call", CALLS, ids=lambda call: call[0])
def test_a_server_without_keyspaces_gets_no_call(do, stop_later, call):
    etcd = stop_later(WithoutKeyspaces())
    require_refusal(do, etcd.endpoint, *call)
    assert etcd.served == []


@pytest.mark.parametrize("failure", [("UNIMPLEMENTED", "unknown service"), ("UNAVAILABLE", "etcdserver: no leader")])
def test_a_failed_check_does_not_show_keyspaces(do, stop_later, failure):
    etcd = stop_later(WithoutKeyspaces(failure))
    require_refusal(do, etcd.endpoint, "put", "k", 1)
    assert etcd.served == []


@pytest.mark.skipif(not ETCD, reason="it needs an etcd")
def test_etcd_keeps_its_keys(do, server, name):
    server.put(f"{name}/k", 1)
    require_refusal(do, server.endpoint, "delete_range", f"{name}/")
    assert server.contents(f"{name}/") == [f"{name}/k=1"]


def test_each_server_has_the_keyspace_default(do, server, stop_later, name):
    for endpoint in (server.endpoint, stop_later(WithoutKeyspaces()).endpoint):
        do("put", do.open(endpoint, keyspace="default"), name, 1)
    assert server.contents(name) == [f"{name}=1"]


@only_concordkv
def test_calls_pass_over_an_endpoint_without_keyspaces(do, server, stop_later, name):
    keyspace, etcd = server.create_keyspace(name), stop_later(WithoutKeyspaces())
    client = do.open(f"{etcd.endpoint},{server.endpoint}", keyspace=name)
    watch = do.new("watch", client, "k")
    do("put", client, "k", 1)
    assert do("next", watch, LONG) == ["put:k=1"]
    assert (keyspace.contents("k"), etcd.served) == (["k=1"], [])


@only_concordkv
@pytest.mark.parametrize("shards", [0, 2])
def test_a_new_cluster_without_a_history_has_keyspaces(do, server, stop_later, name, shards):
    keyspace, member = server.create_keyspace(name, shards), stop_later(PassingMember(server.endpoint))
    member.on_headers = lambda method, headers, context: headers.pop("concord-history", None)
    do("put", do.open(member.endpoint, keyspace=name), "k", 1)
    assert keyspace.contents("k") == ["k=1"]


@only_concordkv
def test_a_new_connection_is_checked_again(do, server, relay, stop_later, name):
    server.create_keyspace(name)
    client, etcd = do.open(relay.endpoint, keyspace=name, timeout=2000), stop_later(WithoutKeyspaces())
    do("put", client, "k", 1)
    relay.lead_to(etcd.endpoint)
    eventually(lambda: "has no keyspaces" in do.failure("get", client, "k").message)
    etcd.served.clear()  # gRPC can move a call to a new connection while the old one ends.
    assert "has no keyspaces" in do.failure("put", client, "k", 2).message
    assert etcd.served == []


class SplittingProxy(PassingMember):
    """Leads the checks to a member, and the next `etcd_calls` other calls to an etcd."""

    def __init__(self, target: str) -> None:
        super().__init__(target)
        self.etcd_calls = sys.maxsize
        self.served: list[str] = []
        """The calls that the etcd has executed."""

    def _pass_on(self, method, requests, context):
        if self.etcd_calls == 0 or method.endswith(("/Check", "/Status")):
            yield from super()._pass_on(method, requests, context)
            return
        self.etcd_calls -= 1
        if method.startswith("/etcdserverpb."):
            self.served.append(method)
            yield plain_answer(method)
        else:
            context.abort(grpc.StatusCode.UNIMPLEMENTED, f"unknown service {method.split('/')[1]}")


@only_concordkv
@pytest.mark.parametrize("call", CALLS, ids=lambda call: call[0])
def test_an_etcd_behind_a_checked_endpoint_executes_no_call(do, server, stop_later, name, call):
    keyspace, proxy = server.create_keyspace(name), stop_later(SplittingProxy(server.endpoint))
    client = do.open(proxy.endpoint, keyspace=name, timeout=1500)

    def names_the_cause():
        try:
            do(call[0], client, *call[1:])
        except ClientError as error:
            failure = error
        else:
            assert call[0] == "watch"  # A client may open it in the background.
            failure = do.failure("next", "watch", LONG)
            do.close("watch")
        return "has no keyspaces" in failure.message and failure.kind != "unknown"

    eventually(names_the_cause)
    assert (proxy.served, keyspace.contents("k")) == ([], [])


@only_concordkv
def test_a_call_with_a_long_timeout_does_not_wait_behind_an_etcd(do, server, stop_later, name):
    if do("calls")[0] != "java":
        pytest.skip("only the commands, which use this client, have calls without a practical time limit")
    server.create_keyspace(name)
    client = do.open(stop_later(SplittingProxy(server.endpoint)).endpoint, keyspace=name, timeout=10 * LONG)
    assert "has no keyspaces" in do.failure("put", client, "k", 1).message


@only_concordkv
def test_a_write_and_a_watch_continue_after_an_etcd_has_rejected_them(do, server, stop_later, name):
    keyspace, proxy = server.create_keyspace(name), stop_later(SplittingProxy(server.endpoint))
    client = do.open(proxy.endpoint, keyspace=name)

    proxy.etcd_calls = 1
    do("put", client, "k", 1)
    proxy.etcd_calls = 1
    watch = do.new("watch", client, "k")
    assert proxy.etcd_calls == 0
    keyspace.put("k", 2)
    assert do("next", watch, LONG) == ["put:k=2"]
    assert proxy.served == []


@only_concordkv
def test_a_running_watch_outlasts_an_endpoint_without_keyspaces(do, server, relay, stop_later, name):
    keyspace, etcd = server.create_keyspace(name), stop_later(WithoutKeyspaces())
    client = do.open(relay.endpoint, keyspace=name, timeout=2000)
    watch = do.new("watch", client, "k")
    keyspace.put("k", 1)
    assert do("next", watch, LONG) == ["put:k=1"]
    relay.lead_to(etcd.endpoint)
    eventually(lambda: "has no keyspaces" in do.failure("get", client, "k").message)
    keyspace.put("k", 2)
    relay.lead_to(server.endpoint)
    assert do("next", watch, LONG) == ["put:k=2"]


@only_concordkv
def test_a_missing_keyspace_has_its_own_error(do, server):
    with pytest.raises(ClientError) as failed:
        do("put", do.open(server.endpoint, keyspace="missing"), "k", 1)
    assert failed.value.code == "KEYSPACE_NOT_FOUND"


def test_an_empty_name_is_invalid(do, server):
    if do("calls")[0] in ("go", "cpp"):
        pytest.skip("an empty field of a struct is an omitted one")
    assert do.failure("open", "client", server.endpoint, "keyspace=").kind == "invalid"
