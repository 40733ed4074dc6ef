"""Two API servers on one cluster, each with its own certificate and keyspace."""

import contextlib
import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from standin.api import CORE, Api, ApiError
from standin.network import HOST
from standin.support import ROOT, WORK, run, until

DIRECTORY = WORK / "run/tenants"
URL = f"https://{HOST}:2479"
TENANTS = ("red", "blue")
SECRETS = f"{CORE}/namespaces/default/secrets"
MAPS = f"{CORE}/namespaces/default/configmaps"
LIMIT = 10


def issue(name, subject, *addresses):
    """Writes NAME.crt and NAME.key, and both in NAME.pem."""
    certificate, key = DIRECTORY / f"{name}.crt", DIRECTORY / f"{name}.key"
    words = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject]
    if name != "ca":
        words += ["-CA", DIRECTORY / "ca.crt", "-CAkey", DIRECTORY / "ca.key", "-addext", "basicConstraints=CA:FALSE"]
    else:
        words += ["-addext", "keyUsage=critical,keyCertSign"]  # Python verifies strictly
    if addresses:
        words += ["-addext", "subjectAltName=" + ",".join(f"IP:{each}" for each in addresses)]
    run("openssl", *words, "-out", certificate, "-keyout", key)
    (DIRECTORY / f"{name}.pem").write_text(certificate.read_text() + key.read_text())


def concord(certificate, *words):
    files = [f"--cacert={DIRECTORY}/ca.crt", f"--cert={DIRECTORY}/{certificate}.crt"]
    files.append(f"--key={DIRECTORY}/{certificate}.key")
    return run(ROOT / "bin/concord", f"--endpoints={URL}", "--command-timeout=60s", *files, *words)


def start(stack, name, *words):
    log = stack.enter_context((DIRECTORY / f"{name}.log").open("w"))
    process = stack.enter_context(subprocess.Popen([str(word) for word in words], stdout=log, stderr=log))
    stack.callback(process.kill)


def start_api_server(stack, network, tenant):
    """Makes the tenant, and starts its API server with the printed flags."""
    node = network.attach()
    stack.callback(node.close)
    issue(tenant, f"/CN={tenant}-apiserver", node.address)
    printed = concord("root", "tenant", "create", tenant, f"--certificate-name={tenant}-apiserver")
    printed = printed.replace("/etc/kubernetes/pki/etcd", str(DIRECTORY))
    printed = printed.replace("/etc/kubernetes/pki/apiserver-etcd-client", str(DIRECTORY / tenant))
    flags = [word for word in printed.split() if word.startswith("--etcd-")]
    key = DIRECTORY / f"{tenant}.key"
    flags += [f"--tls-cert-file={DIRECTORY}/{tenant}.crt", f"--tls-private-key-file={key}"]
    flags += [f"--service-account-key-file={DIRECTORY}/{tenant}.crt", f"--service-account-signing-key-file={key}"]
    flags += [f"--service-account-issuer=https://{tenant}", f"--client-ca-file={DIRECTORY}/ca.crt"]
    flags += ["--service-cluster-ip-range=10.96.0.0/24", "--etcd-compaction-interval=1s"]
    start(stack, tenant, *node.enter, "kube-apiserver", *flags)
    return Api(node.address, DIRECTORY / "ca.crt", DIRECTORY / "admin.pem")


def is_compacted(tenant):
    try:
        concord(tenant, "get", "k", "--rev=1")
    except AssertionError as error:
        return "compacted" in str(error)
    return False


@pytest.fixture(scope="module")
def apis(network):
    DIRECTORY.mkdir(parents=True)
    issue("ca", "/CN=authority")
    issue("member", "/CN=member", HOST)
    issue("root", "/CN=root")
    issue("admin", "/CN=admin/O=system:masters")
    with contextlib.ExitStack() as stack:
        flags = [f"--data-dir={DIRECTORY}/data", f"--listen-client-urls={URL}", f"--advertise-client-urls={URL}"]
        flags += [f"--cert-file={DIRECTORY}/member.crt", f"--key-file={DIRECTORY}/member.key"]
        flags += [f"--trusted-ca-file={DIRECTORY}/ca.crt", "--client-cert-auth"]
        start(stack, "member", ROOT / "bin/concord", "server", "--listen-peer-urls=http://127.0.0.1:2480", *flags)
        until("the member is ready", lambda: concord("root", "user", "add", "root", "--no-password"))
        concord("root", "auth", "enable")
        yield {tenant: start_api_server(stack, network, tenant) for tenant in TENANTS}


def create_maps(api, prefix, count, clients):
    """Returns the errors by the names of the new ConfigMaps ("": none), and the seconds for all."""

    def create(name):
        try:
            api.call("POST", MAPS, {"metadata": {"name": name}})
        except ApiError as error:
            return name, str(error)
        return name, ""

    begun = time.monotonic()
    with ThreadPoolExecutor(clients) as pool:
        errors = dict(pool.map(create, (f"{prefix}-{number}" for number in range(count))))
    return errors, time.monotonic() - begun


def test_an_api_server_slows_down_at_its_rate_limit_and_recovers(apis, report):
    for api in apis.values():
        until("the API server is ready", lambda api=api: api.text("GET", "/readyz") == "ok")
    limited, neighbor = apis["blue"], apis["red"]
    concord("root", "keyspace", "alter", "blue", f"--rate-limit={LIMIT}")

    errors, seconds = create_maps(limited, "slow", 6 * LIMIT, clients=10)
    report(f"{len(errors)} writes at a limit of {LIMIT} a second", seconds)
    assert not any(errors.values())
    # The burst is free. No machine can be faster than the limit.
    assert seconds >= 5

    with ThreadPoolExecutor(1) as background:
        flood = background.submit(create_maps, limited, "flood", 40 * LIMIT, clients=15 * LIMIT)
        assert not any(create_maps(neighbor, "beside", 20, clients=1)[0].values())
        errors, seconds = flood.result()
    rejected = {name for name, error in errors.items() if error}
    report(f"a flood of {len(errors)} writes, of which {len(rejected)} were rejected", seconds)
    assert any("etcdserver: too many requests" in error for error in errors.values())
    assert all("too many requests" in errors[name].lower() for name in rejected)

    later, seconds = create_maps(limited, "later", 1, clients=1)
    report("the first write after the flood", seconds)
    assert not any(later.values())
    until("the health checks pass", lambda: limited.text("GET", "/readyz") == "ok")
    stored = {each["metadata"]["name"] for each in limited.call("GET", MAPS)["items"]}
    assert stored & errors.keys() == errors.keys() - rejected
    concord("root", "keyspace", "alter", "blue", "--rate-limit=0")


def test_two_api_servers_share_a_cluster_and_nothing_else(apis):
    """It runs last, because it unbinds a certificate."""
    for tenant, api in apis.items():
        for name in ("shared", f"of-{tenant}"):
            secret = {"metadata": {"name": name, "labels": {"owner": tenant}}}
            until("a write", lambda api=api, secret=secret: api.call("POST", SECRETS, secret))
        # An event has a lease.
        event = {"metadata": {"name": "started"}, "involvedObject": {"namespace": "default"}}
        api.call("POST", f"{CORE}/namespaces/default/events", event)

    for tenant, other in (TENANTS, TENANTS[::-1]):
        api = apis[tenant]
        # This list comes from the cache, after a progress notification of its watch.
        items = api.call("GET", SECRETS)["items"]
        assert {each["metadata"]["name"]: each["metadata"]["labels"]["owner"] for each in items} == {
            "shared": tenant,
            f"of-{tenant}": tenant,
        }
        for method in ("GET", "DELETE"):
            with pytest.raises(ApiError, match="404"):
                api.call(method, f"{SECRETS}/of-{other}")
        for words in ((f"--keyspace={other}", "get", "/"), ("--keyspace=default", "put", "k", "v")):
            with pytest.raises(AssertionError, match="bound to one keyspace"):
                concord(tenant, *words)
        (event,) = json.loads(concord(tenant, "get", "/registry/events/default/started", "-w", "json"))["kvs"]
        assert event["lease"]
        until("the health checks pass", lambda api=api: api.text("GET", "/readyz") == "ok")
        until("a compaction", lambda tenant=tenant: is_compacted(tenant))
        assert "PermissionDenied" not in (DIRECTORY / f"{tenant}.log").read_text()
    assert not concord("root", "get", "", "--prefix")

    concord("root", "tenant", "unbind", "--certificate-name=red-apiserver")
    with pytest.raises(ApiError, match="was unbound"):
        apis["red"].call("GET", f"{SECRETS}/shared")
    apis["blue"].call("DELETE", f"{SECRETS}/shared")
