"""Each write applies once and returns its result, even if its request or response is lost, or it is repeated."""

import secrets
import subprocess
import time
from contextlib import suppress

import grpc
import pytest

from driver import LONG, ClientError, Driver, eventually
from members import PassingMember, reject
from proxies import HAPROXY_IN_HTTP_MODE, Proxy
from relays import CuttingRelay, Relay
from servers import ETCD, Gateway, only_concordkv, running, unknown_with_etcd

# The command, its results, and the pairs with their versions afterwards. `@` is a prefix that has only `k=1` before.
# Only the request of the write contains `mark`.
WRITES = {
    "put": ("put @mark 2", "", "k=1:1 mark=2:1"),
    "put with a TTL": ("put @mark 2 600", "", "k=1:1 mark=2:1"),
    "delete": ("delete @mark", "", "k=1:1"),
    "delete_range": ("delete_range @", "1", ""),
    "add": ("add @mark 5", "5", "k=1:1 mark=5:1"),
    "batch": ("batch if:@k=1 put:@k=mark", "true", "k=mark:2"),
    "transact": ("transact add:@k=1 put:@mark=2", "", "k=2:2 mark=2:1"),
    "transact_across": ("transact_across in:KEYSPACE add:@k=1 put:@mark=2", "", "k=2:2 mark=2:1"),
}
SINGLE = [kind for kind in WRITES if not kind.startswith("transact")]
TRANSACTIONS = ["transact", "transact_across"]


@pytest.fixture(scope="module", params=["ordinary", pytest.param("sharded", marks=only_concordkv)])
def keyspace(request, server):
    if ETCD:
        return server
    if request.param == "sharded":
        return server.create_keyspace("once-sharded", 3, partitioning={"input": "TAG"})
    return server.create_keyspace("once-ordinary")


class Write:
    """One of WRITES, under a prefix of its own."""

    def __init__(self, kind, keyspace, name):
        command, results, pairs = WRITES[kind]
        if kind == "transact_across" and keyspace.keyspace != "once-sharded":
            pytest.skip("the keyspace lacks the setting `transactions`")
        self.keyspace, self.prefix = keyspace, f"{{{name}}}/"
        self.verb, *self.words = command.replace("@", self.prefix).replace("KEYSPACE", keyspace.keyspace).split()
        self.marker = self.prefix if kind == "delete_range" else "mark"
        self.results, self.after = results.split(), pairs.split()
        keyspace.put(f"{self.prefix}k", 1)
        if kind == "delete":
            keyspace.put(f"{self.prefix}mark", 1)
        self.before = self.stored()

    def on(self, client):
        return self.verb, client, *self.words

    def stored(self):
        versions = {pair["key"]: pair["version"] for pair in self.keyspace.pairs(self.prefix)}
        pairs = self.keyspace.contents(self.prefix)
        return [f"{pair.removeprefix(self.prefix)}:{versions[pair.partition('=')[0]]}" for pair in pairs]


def connect(do, endpoint, keyspace, **options):
    return do.open(endpoint, **({"keyspace": keyspace.keyspace} if keyspace.keyspace else {}), **options)


@pytest.fixture(scope="module")
def other_process():
    driver = Driver()
    yield driver
    driver.end()


@pytest.mark.parametrize("lost", ["response", "request"])
@pytest.mark.parametrize("kind", WRITES)
def test_a_write_on_a_cut_connection_applies_once(do, keyspace, stop_later, name, kind, lost):
    if ETCD and kind == "add":
        pytest.skip("with etcd, an add is a transaction")
    write = Write(kind, keyspace, name)
    relay = stop_later(CuttingRelay(keyspace.endpoint, write.marker, limit=1, loses_requests=lost == "request"))
    with unknown_with_etcd():
        assert do(*write.on(connect(do, relay.endpoint, keyspace))) == write.results
    assert relay.cuts == 1
    assert write.stored() == (write.before if ETCD and lost == "request" else write.after)


def with_a_user(keyspace):
    keyspace.call("auth/user/add", name="root", password="secret")
    keyspace.call("auth/role/add", name="root")
    keyspace.call("auth/user/grant", user="root", role="root")
    keyspace.call("auth/enable")
    token = keyspace.call("auth/authenticate", name="root", password="secret")["token"]
    return Gateway(keyspace.endpoint, keyspace.keyspace, token)


def haproxy_with_tls(target, directory):
    """Returns the proxy and its self-signed certificate."""
    certificate = directory / "proxy.pem"
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=localhost"
    files = ["-keyout", f"{certificate}.key", "-out", certificate]
    names = ["-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"]
    subprocess.run([*request.split(), *names, *files], check=True, capture_output=True)
    config = HAPROXY_IN_HTTP_MODE.replace("bind :2379 proto h2", f"bind :2379 ssl crt {certificate} alpn h2")
    return Proxy("haproxy", target, directory, config), certificate


@only_concordkv
@pytest.mark.parametrize("path", ["direct", "sharded", "haproxy"])
def test_conditional_writes_stay_exact_while_every_tenth_response_is_lost(do, server, stop_later, tmp_path, name, path):
    rounds, relay = 25, stop_later(CuttingRelay(server.endpoint, "exact/", interval=10))
    endpoint, options = relay.endpoint, {}
    if path == "sharded":
        keyspace = server.create_keyspace(name, 3)
    else:
        keyspace, options = with_a_user(server.create_keyspace(name)), {"user": "root", "password": "secret"}
    if path == "haproxy":
        proxy, options["ca"] = haproxy_with_tls(relay.endpoint, tmp_path)
        endpoint = "https://" + stop_later(proxy).endpoint.replace("127.0.0.1", "localhost")
    keyspace.put("exact/counter", 0)
    client = connect(do, endpoint, keyspace, **options)
    for number in range(rounds):
        assert do("batch", client, f"if:exact/counter={number}", f"put:exact/counter={number + 1}") == ["true"]
        # A second run of this block would fail.
        do("transact", client, f"unless:exact/new/{number}", f"put:exact/new/{number}=1")
    assert relay.cuts >= 7
    assert [pair["version"] for pair in keyspace.pairs("exact/")] == [str(rounds + 1)] + ["1"] * rounds


@pytest.mark.skipif(not ETCD, reason="ConcordKV has no unknown outcomes here")
def test_etcd_applies_nothing_twice_while_every_tenth_response_is_lost(do, server, stop_later, name):
    relay, unknown = stop_later(CuttingRelay(server.endpoint, name, interval=10)), 0
    client = do.open(relay.endpoint)
    for number in range(50):
        try:
            do("put", client, f"{name}/{number}", 1)
        except ClientError as error:
            unknown += error.kind == "unknown"
    assert (unknown, relay.cuts) == (5, 5)
    assert [pair["version"] for pair in server.pairs(f"{name}/")] == ["1"] * 50


def test_a_slow_write_waits_at_a_live_member_without_idempotency_keys(do, server, stop_later, name):
    def delay(method, context):
        if "Keyed" in method:
            context.abort(grpc.StatusCode.UNIMPLEMENTED, "Method not found")
        time.sleep(3 if method.endswith("/Put") else 0)

    members = [stop_later(PassingMember(server.endpoint)) for _ in range(2)]
    for member in members:
        member.on_request = delay
    do("put", do.open(",".join(member.endpoint for member in members)), f"{name}/k", 1)
    assert [pair["version"] for pair in server.pairs(f"{name}/")] == ["1"]


@only_concordkv
def test_a_write_leaves_a_frozen_leader(do, stop_later, tmp_path, name):
    with running(3, tmp_path) as nodes:
        eventually(lambda: sum(node.leads() for node in nodes), 1)
        leader, *others = sorted(nodes, key=lambda node: not node.leads())
        relays = [stop_later(Relay(each)) for each in (leader.endpoint, None, None)]
        client = do.open(",".join(relay.endpoint for relay in relays), timeout=LONG)
        do("put", client, name, 1)
        for relay, node in zip(relays[1:], others, strict=True):
            relay.lead_to(node.endpoint)
        do("put", client, name, 2)
        leader.freeze()
        assert do("batch", client, f"if:{name}=2", f"put:{name}=3") == ["true"]
        leader.thaw()
        eventually(leader.serves)
        assert [pair["version"] for pair in leader.pairs(name)] == ["3"]
        do.close_handles()


@only_concordkv
@pytest.mark.parametrize("kind", WRITES)
def test_another_process_repeats_a_write_with_a_chosen_key(do, other_process, keyspace, name, kind):
    write, key = Write(kind, keyspace, name), f"订单/{name}".ljust(251, "x")
    assert do("keyed", key, *write.on(connect(do, keyspace.endpoint, keyspace))) == write.results
    assert write.stored() == write.after
    keyspace.put(f"{write.prefix}mark", 70)
    expected, again = write.stored(), ("keyed", key, *write.on(connect(other_process, keyspace.endpoint, keyspace)))
    if kind in SINGLE:
        assert other_process(*again) == write.results
    else:
        error = other_process.failure(*again)
        assert (error.kind, error.code) == ("refused", "ALREADY_COMMITTED")
    other_process.close_handles()
    assert write.stored() == expected


@only_concordkv
@pytest.mark.parametrize("kind", WRITES)
def test_a_write_with_a_chosen_key_succeeds_after_a_lost_response(do, keyspace, stop_later, name, kind):
    write = Write(kind, keyspace, name)
    relay = stop_later(CuttingRelay(keyspace.endpoint, write.marker, limit=1))
    assert do("keyed", name, *write.on(connect(do, relay.endpoint, keyspace))) == write.results
    assert (relay.cuts, write.stored()) == (1, write.after)


@only_concordkv
@pytest.mark.parametrize("lost", ["response", "request"])
def test_a_rejected_add_with_a_chosen_key_gets_its_error_and_can_succeed_later(do, keyspace, stop_later, name, lost):
    relay = stop_later(CuttingRelay(keyspace.endpoint, "mark", limit=1, loses_requests=lost == "request"))
    add = "keyed", name, "add", connect(do, relay.endpoint, keyspace), f"{name}/mark", -1, 0
    error = do.failure(*add)
    assert (error.kind, error.code, relay.cuts) == ("refused", "OUT_OF_BOUNDS", 1), error
    keyspace.put(f"{name}/mark", 1)
    assert do(*add) == do(*add) == ["0"]


@only_concordkv
@pytest.mark.parametrize("kind", WRITES)
def test_the_key_of_another_write_is_refused(do, keyspace, name, kind):
    write, client = Write(kind, keyspace, name), connect(do, keyspace.endpoint, keyspace)
    do("keyed", name, "put", client, f"other-{name}", 1)
    error = do.failure("keyed", name, *write.on(client))
    assert (error.kind, error.code, write.stored()) == ("refused", "IDEMPOTENCY_KEY_REUSED", write.before)


@pytest.mark.parametrize("kind", WRITES)
def test_an_invalid_key_writes_nothing(do, keyspace, name, kind):
    write, client = Write(kind, keyspace, name), connect(do, keyspace.endpoint, keyspace)
    generated = [f"concord.{'0' * 32}.1"] if kind in TRANSACTIONS else []
    for key in ("-", "x" * 256, "é" * 128, *generated):
        assert do.failure("keyed", key, *write.on(client)).kind == "invalid", key
    # Only ConcordKV knows that no error has had this key.
    assert do.failure("keyed", "concord.mine", *write.on(client)).kind in ("invalid", "unknown" if ETCD else "refused")
    assert write.stored() == write.before


@pytest.mark.parametrize("kind", WRITES)
def test_a_server_without_idempotency_keys_refuses_a_chosen_one(do, keyspace, stop_later, name, kind):
    write, member = Write(kind, keyspace, name), stop_later(PassingMember(keyspace.endpoint))
    if not ETCD:
        member.on_request = lambda method, context: (
            "Keyed" in method and context.abort(grpc.StatusCode.UNIMPLEMENTED, "Method not found")
        )
    client = connect(do, member.endpoint, keyspace)
    error = do.failure("keyed", name, *write.on(client))
    assert (error.kind, write.stored()) == ("refused", write.before), error
    assert "1.2" in error.message
    do("put", client, name, "the-member-still-serves")


def leave_out_responses(member):
    def leave_out(method, _, context):
        if method.endswith(("/Put", "/DeleteRange", "/Txn", "Commit")):
            reject(context, "UNKNOWN", "ANSWER_LEFT_OUT")

    member.on_response = leave_out


@only_concordkv
@pytest.mark.parametrize("kind", SINGLE)
def test_the_key_of_an_unknown_outcome_asks_for_the_result(do, keyspace, stop_later, name, kind):
    write, member = Write(kind, keyspace, name), stop_later(PassingMember(keyspace.endpoint))
    client = connect(do, member.endpoint, keyspace)
    leave_out_responses(member)
    error = do.failure(*write.on(client))
    (key,) = do("last_key")
    assert (error.kind, key.startswith("concord."), key in error.message) == ("unknown", True, True), error
    assert abs(int(key.rpartition(".")[2]) / 1e6 - time.time()) < 300, "the sequence number is the time"
    member.on_response = lambda *_: None
    do("put", client, f"{{{name}}}later", 1)
    assert do("keyed", key, *write.on(client)) == write.results
    assert write.stored() == write.after


def key_of_an_error(minutes_ago=0):
    return f"concord.{secrets.token_hex(16)}.{int((time.time() - 60 * minutes_ago) * 1e6)}"


@only_concordkv
@pytest.mark.parametrize(
    ("kind", "status", "failure"),
    [
        *((kind, "PERMISSION_DENIED", "PERMISSION_DENIED") for kind in SINGLE),
        ("put", "RESOURCE_EXHAUSTED", "TOO_MANY_REQUESTS"),
        ("add", "UNAVAILABLE", "NO_LEADER"),
    ],
)
def test_the_outcome_stays_unknown_while_asking_again_fails(do, server, stop_later, name, kind, status, failure):
    write, member, key = Write(kind, server, name), stop_later(PassingMember(server.endpoint)), key_of_an_error()
    client = do.open(member.endpoint, timeout=3000)
    member.on_request = lambda method, call: method.endswith("/Check") or reject(call, status, failure)
    error = do.failure("keyed", key, *write.on(client))
    assert (error.kind, do("last_key"), key in error.message) == ("unknown", [key], True), error


@only_concordkv
def test_the_key_of_a_failed_add_says_that_it_was_not_applied(do, keyspace, name):
    add = "keyed", key_of_an_error(), "add", connect(do, keyspace.endpoint, keyspace), name, -1, 0
    error = do.failure(*add)
    assert (error.kind, error.code) == ("refused", "OUT_OF_BOUNDS"), error
    keyspace.put(name, 1)
    error = do.failure(*add)
    assert (error.kind != "unknown", "without the key" in error.message) == (True, True), error
    assert do("get", add[3], name) == ["1"]


@only_concordkv
@pytest.mark.parametrize("kind", ["put", "add"])
@pytest.mark.parametrize("minutes", [1, 20])
def test_the_key_of_an_error_executes_its_write_only_while_it_is_young(do, keyspace, stop_later, name, kind, minutes):
    write, member = Write(kind, keyspace, name), stop_later(PassingMember(keyspace.endpoint))
    client, lost = connect(do, member.endpoint, keyspace), []

    def lose_the_first_request(method, context):
        if "Keyed" in method and not lost:
            lost.append(method)
            reject(context, "UNAVAILABLE", "TIMEOUT")

    member.on_request = lose_the_first_request
    key = key_of_an_error(minutes)
    if minutes == 1:
        assert (do("keyed", key, *write.on(client)), write.stored()) == (write.results, write.after)
    else:
        assert (do.failure("keyed", key, *write.on(client)).kind, write.stored()) == ("unknown", write.before)
    assert lost


@only_concordkv
def test_a_transaction_reports_only_a_chosen_key(do, keyspace, stop_later, name):
    member = stop_later(PassingMember(keyspace.endpoint))
    client = connect(do, member.endpoint, keyspace)
    leave_out_responses(member)
    assert do.failure("keyed", name, "transact", client, f"put:{name}/a=1").kind == "unknown"
    assert do("last_key") == [name]
    assert do.failure("transact", client, f"put:{name}/b=1").kind == "unknown"
    assert do("last_key") == ["-"]


@only_concordkv
def test_a_repeated_order_is_committed_whatever_its_block_does(do, keyspace, name):
    client, order = connect(do, keyspace.endpoint, keyspace), [f"unless:{name}/sold", f"put:{name}/sold=1"]
    lock = do.new("lock", client, f"{{{name}}}", 120, LONG)
    keyspace.delete(keyspace.pairs(f"{{{name}}}/")[0]["key"])
    endings = [["fail"], [f"get:{name}/sold"], [], [f"guard:{lock}", f"put:{name}/k=1"], [f"sum:{name}/k=-1,0"]]
    for steps in endings:
        with suppress(ClientError):
            do("keyed", name, "transact", client, *steps)
    do("keyed", name, "transact", client, *order)
    assert do.failure("keyed", f"{name}-next", "transact", client, *order).kind == "other", "sold out"
    for steps in (order, *endings):
        error = do.failure("keyed", name, "transact", client, *steps)
        assert (error.kind, error.code) == ("refused", "ALREADY_COMMITTED"), steps
    assert keyspace.contents(f"{name}/") == [f"{name}/sold=1"]


@only_concordkv
def test_a_failed_block_has_an_unknown_outcome_if_the_lookup_of_its_key_fails(do, keyspace, stop_later, name):
    member = stop_later(PassingMember(keyspace.endpoint))
    member.on_request = lambda method, call: (
        "Keyed" in method and reject(call, "PERMISSION_DENIED", "PERMISSION_DENIED")
    )
    assert do.failure("keyed", name, "transact", connect(do, member.endpoint, keyspace), "fail").kind == "unknown"
    assert do("last_key") == [name]


@only_concordkv
@pytest.mark.parametrize("cause", ["LOGIN_FAILED", "USER_EMPTY", "KEYSPACE_NOT_FOUND"])
def test_a_key_hides_no_error_of_the_login_or_the_keyspace(do, server, name, cause):
    # Some clients connect at once, so the cause follows later.
    keyspace = server.create_keyspace(name)
    client = connect(
        do, server.endpoint, keyspace, **({"user": "root", "password": "wrong"} if cause == "LOGIN_FAILED" else {})
    )
    if cause == "KEYSPACE_NOT_FOUND":
        server.drop_keyspace(name)
        eventually(lambda: do.failure("get", client, "k").code, cause)
    else:
        with_a_user(keyspace)
    for steps in (["get:k", "put:k=1"], ["fail"]):
        error = do.failure("keyed", name, "transact", client, *steps)
        assert (error.kind, error.code) == ("refused", cause), error


@pytest.mark.parametrize("failure", ["RESPONSE_LOST", "ANSWER_LEFT_OUT", "OUTCOME_FORGOTTEN"])
def test_an_error_advises_no_repetition_that_cannot_succeed(do, server, stop_later, name, failure):
    member = stop_later(PassingMember(server.endpoint))
    member.on_response = lambda method, _, call: method.endswith("/Put") and reject(call, "UNKNOWN", failure)
    error = do.failure("put", do.open(member.endpoint), name, 1)
    assert (error.kind, error.code, "retry" in error.message) == ("unknown", failure, False), error
