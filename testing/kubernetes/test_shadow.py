"""An API server moves from etcd to a shadow and back without a restart, while its clients write and watch.

ETCD names the program of etcd, and COUNT the number of stored objects.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
import time
import uuid
from collections import Counter

import grpc
import pytest
from concordkv.proto.etcd import rpc_pb2 as rpc

from standin.api import CORE, Api
from standin.network import HOST
from standin.support import ROOT, WORK, run, until
from traffic import ObjectWatch, ObjectWriter, StoreProxy

DIRECTORY = WORK / "run/shadow"
ETCD = os.environ.get("ETCD") or "etcd"
COUNT = int(os.environ.get("COUNT") or 50_000)
RESTORE_TOOL = shutil.which(os.path.join(os.path.dirname(ETCD), "etcdutl")) or shutil.which("etcdutl") or "etcdctl"
PROXY_PORTS = (2379, 2380, 2381)
COMPACTION_SECONDS = 45
STORED = f"{CORE}/namespaces/stored/configmaps"
LIVE = f"{CORE}/namespaces/live"


def start(stack, name, *words):
    log = stack.enter_context((DIRECTORY / f"{name}.log").open("w"))
    process = stack.enter_context(subprocess.Popen([str(word) for word in words], stdout=log, stderr=log))
    stack.callback(process.kill)
    return process


def logs(name, process, text):
    log = DIRECTORY / f"{name}.log"
    until(f"{name} logs '{text}'", lambda: text in log.read_text() or process.poll() is not None)
    assert text in log.read_text()


def urls(ports):
    return ",".join(f"http://127.0.0.1:{port}" for port in ports)


class Store:
    """Three members of etcd or ConcordKV. It reads them with plain gRPC calls, apart from the code under test."""

    def __init__(self, name, program, first_port):
        self.name, self.program = name, program
        self.ports = [first_port + member for member in range(3)]
        self.members = []
        options = [("grpc.max_receive_message_length", -1), ("grpc.max_reconnect_backoff_ms", 200)]
        self._channel = grpc.insecure_channel(f"127.0.0.1:{first_port}", options)

    def identity(self, member):
        peers = [urls([port + 10]) for port in self.ports]
        flags = [f"--name=m{member}", f"--data-dir={DIRECTORY}/{self.name}-{member}"]
        flags.append("--initial-cluster=" + ",".join(f"m{each}={url}" for each, url in enumerate(peers)))
        return [*flags, f"--initial-advertise-peer-urls={peers[member]}"]

    def restore(self, snapshot):
        for member in range(3):
            run(RESTORE_TOOL, "snapshot", "restore", snapshot, *self.identity(member))

    def start(self, stack):
        # As with kubeadm. Without it, the watch of an idle resource cannot resume after a compaction.
        progress = "--watch-progress-notify-interval"
        usage = subprocess.run([self.program, "--help"], capture_output=True, text=True, check=False)
        if self.program == ETCD and progress not in usage.stdout + usage.stderr:
            progress = "--experimental" + progress[1:]
        # A closed keyspace serves only serializable reads.
        again = bool(self.members)
        for member, port in enumerate(self.ports):
            flags = [f"--listen-client-urls={urls([port])}", f"--advertise-client-urls={urls([port])}"]
            flags += [f"--listen-peer-urls={urls([port + 10])}", f"{progress}=5s", *self.identity(member)]
            self.members.append(start(stack, f"{self.name}-{member}", self.program, *flags))
        until(f"{self.name} serves", lambda: self.range(key=b"any", serializable=again).header.revision, 90)

    def stop(self):
        for member in self.members:
            member.kill()

    def call(self, method, request, response):
        path = f"/etcdserverpb.KV/{method}"
        send = self._channel.unary_unary(path, type(request).SerializeToString, response.FromString)
        try:
            return send(request, timeout=60)
        except grpc.RpcError as error:
            raise AssertionError(f"{self.name}: {error.details()}") from error

    def range(self, **fields):
        return self.call("Range", rpc.RangeRequest(**fields), rpc.RangeResponse)

    def revision(self):
        return self.range(key=b"any").header.revision

    def pairs(self, key=b"\0", end=b"\0", revision=0):
        pairs = []
        while True:
            page = self.range(key=key, range_end=end, revision=revision, limit=5000, serializable=revision > 0)
            pairs += page.kvs
            if not page.more:
                return pairs
            key, revision = pairs[-1].key + b"\0", revision or page.header.revision

    def versions(self, path):
        """The resource version of each object of a collection, by name."""
        namespace, resource = path.split("/")[-2:]
        folder = f"/registry/{resource}/{namespace}".encode()
        return {
            each.key.decode().split("/")[-1]: each.mod_revision for each in self.pairs(folder + b"/", folder + b"0")
        }

    def has_compacted(self, revision):
        try:
            self.range(key=b"any", revision=revision, serializable=True)
        except AssertionError as error:
            return "compacted" in str(error)
        return False

    def awaits_compaction(self):
        """Returns right after the next compaction by the API server."""
        (last,) = until(
            "the API server compacts", lambda: self.range(key=b"compact_rev_key").kvs, 3 * COMPACTION_SECONDS
        )
        until(
            "the API server compacts again", lambda: self.has_compacted(last.mod_revision - 1), 3 * COMPACTION_SECONDS
        )
        return last.mod_revision

    def fill(self):
        """Writes ConfigMaps of about 700 bytes in JSON, which the API server reads like its own format."""
        for first in range(0, COUNT, 100):
            request = rpc.TxnRequest()
            for number in range(first, min(first + 100, COUNT)):
                metadata = {"name": f"c{number}", "namespace": "stored", "uid": str(uuid.uuid4())}
                item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}
                value = json.dumps(item | {"data": {"text": os.urandom(256).hex()}}).encode()
                key = f"/registry/configmaps/stored/c{number}".encode()
                request.success.add(request_put=rpc.PutRequest(key=key, value=value))
            self.call("Txn", request, rpc.TxnResponse)


def start_api_server(stack):
    certificate, key, both = (DIRECTORY / f"api.{ending}" for ending in ("crt", "key", "pem"))
    words = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    words += ["-subj", "/CN=admin/O=system:masters", "-addext", f"subjectAltName=IP:{HOST}"]
    run("openssl", *words, "-out", certificate, "-keyout", key)
    both.write_text(certificate.read_text() + key.read_text())
    flags = [f"--etcd-servers={urls(PROXY_PORTS)}", f"--etcd-compaction-interval={COMPACTION_SECONDS}s"]
    flags += [f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--client-ca-file={certificate}"]
    flags += [f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}"]
    flags += ["--service-account-issuer=https://shadow", "--service-cluster-ip-range=10.96.0.0/24"]
    start(stack, "api-server", "kube-apiserver", f"--advertise-address={HOST}", *flags)
    api = Api(HOST, certificate, both)
    until("the API server is ready", lambda: api.text("GET", "/readyz") == "ok")
    for name in ("stored", "live"):
        api.call("POST", f"{CORE}/namespaces", {"metadata": {"name": name}})
    return api


def cache_loads(api):
    """How often the API server has listed each resource for its watch cache."""
    lines = re.findall(
        r"^apiserver_watch_cache_initializations_total(\{.*\}) (\d+)", api.text("GET", "/metrics"), re.MULTILINE
    )
    assert lines
    return Counter({resource: int(count) for resource, count in lines})


class Migration:
    """The operator's steps, with the clients that run meanwhile."""

    def __init__(self, stack, keyspace, proxy, api, report):
        self.stack, self.proxy, self.api, self.report = stack, proxy, api, report
        self.concord = [ROOT / "bin/concord", f"--endpoints={urls(keyspace.ports)}", "--command-timeout=60s"]
        # ConfigMaps are watched in the cache, and events in the store. Events have leases. Secrets are idle.
        self.watches = [ObjectWatch(api, f"{LIVE}/{resource}") for resource in ("configmaps", "events", "secrets")]
        self.writers = [ObjectWriter(api, f"{LIVE}/configmaps", name, {"data": {"a": "b"}}) for name in "abc"]
        self.writers.append(ObjectWriter(api, f"{LIVE}/events", "e", {"involvedObject": {"namespace": "live"}}))
        for client in self.watches + self.writers:
            client.start()
        for writer in self.writers:
            stack.callback(writer.stopped.set)

    def shadow(self, command, *flags):
        return start(self.stack, f"shadow-{command}", *self.concord, "shadow", command, *flags)

    def switch(self, what, follower, old, new, stop_old=lambda: None):
        """Redirects the API server as soon as `new` is open. The command may wait for `stop_old`."""
        loads = cache_loads(self.api)
        since = time.monotonic()
        errors = {name for writer in self.writers for name in writer.errors}
        words = [str(word) for word in (*self.concord, "shadow", what, "--yes")]
        command = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.stack.enter_context(command)
        self.stack.callback(command.kill)
        output = ""
        while not (opened := re.search(r"at revision (\d+)\. Writes were stopped for (\d+) ms", output)):
            line = command.stdout.readline()
            assert line, output
            output += f"{time.monotonic() - since:6.1f} s  {line}"
        (DIRECTORY / f"{what}.log").write_text(output)
        self.proxy.redirect(new.ports)
        self.report(f"{what}: the command, with its comparison", time.monotonic() - since)
        self.report(f"{what}: the pause that it reports", int(opened[2]) / 1000)

        for writer in self.writers:
            writer.proceeds()
        pauses = [writer.longest_pause(since) for writer in self.writers]
        failed = [error for each in self.writers for name, error in list(each.errors.items()) if name not in errors]
        statuses = dict(Counter(error.status for error in failed))
        self.report(f"{what}: the longest pause of a writer; failed requests by status: {statuses}", max(pauses))

        ours, theirs = (store.pairs(revision=int(opened[1])) for store in (new, old))
        assert len(ours) == len(theirs) > COUNT
        assert not [(one, other) for one, other in zip(ours, theirs, strict=True) if one != other][:3]
        stop_old()
        assert command.wait(60) == 0, command.stdout.read()
        assert follower.wait(60) == 0
        shadow = json.loads(run(*self.concord, "shadow", "status", "-w", "json"))["report"]
        assert not int(shadow.get("differences", 0)), shadow
        assert int(shadow["compared_keys"]) >= COUNT and int(shadow["checked_revisions"]) > 0, shadow
        until("the API server is ready", lambda: self.api.text("GET", "/readyz") == "ok", 30)
        assert not cache_loads(self.api) - loads, "the API server has listed resources again"

    def force_rollback(self, follower, keyspace, restored):
        """Kills ConcordKV under the writers, and follows the runbook. Returns the number of lost revisions."""
        keyspace.stop()
        for writer in self.writers:
            writer.stopped.set()
        words = [*self.concord[:2], "shadow", "rollback", "--force", "--yes", f"--etcd={urls(restored.ports)}"]
        forced = subprocess.run(words, capture_output=True, text=True, check=False)
        assert forced.returncode == 7, forced
        copied = int(re.search(r"etcd is at revision (\d+)", forced.stdout)[1])
        pairs = restored.pairs(revision=copied)
        self.proxy.redirect(restored.ports)
        writer = ObjectWriter(self.api, f"{LIVE}/secrets", "s", {})
        self.stack.callback(writer.stopped.set)
        writer.start()
        writer.proceeds()

        keyspace.start(self.stack)
        assert follower.wait(90) == 0
        status = subprocess.run([*self.concord, "shadow", "status", "-w", "json"], capture_output=True, check=False)
        state = json.loads(status.stdout)
        assert state["mode"] == "CLOSED" and int(state["report"]["switched_revision"]) == copied, state
        assert keyspace.pairs(revision=copied) == pairs
        assert status.returncode == (int(state["revision"]) > copied), state
        return int(state["revision"]) - copied

    def check_stored(self, versions):
        """The API server reads a single object from the store, and a list from its cache."""
        for name in list(versions)[:: max(1, COUNT // 100)]:
            assert int(self.api.call("GET", f"{STORED}/{name}")["metadata"]["resourceVersion"]) == versions[name]
        listed = (each["metadata"] for each in self.api.call("GET", STORED)["items"])
        assert {each["name"]: int(each["resourceVersion"]) for each in listed} == versions

    def check_clients(self, store):
        last = ObjectWriter(self.api, f"{LIVE}/secrets", "s", {})
        last.start()
        last.proceeds()
        writers = [*self.writers, last]
        for writer in writers:
            writer.stopped.set()
            writer.join()
        for watch in self.watches:
            stored = store.versions(watch.path)
            own = [writer for writer in writers if writer.path == watch.path]
            for writer in own:
                writer.check(stored)
            watch.check(own, stored)


@pytest.fixture(scope="module")
def proxy(network):
    return StoreProxy(PROXY_PORTS, [])


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("rollback", ["planned", "forced"])
def test_an_api_server_moves_to_a_shadow_and_back(proxy, report, rollback):
    assert shutil.which(ETCD), f"ETCD={ETCD} is no program: give its absolute path"
    # etcdctl 3.4 stores the members where etcd 3.6 no longer reads them, so they never elect a leader.
    assert RESTORE_TOOL != "etcdctl" or re.search(r"Version: 3\.[45]\.", run(ETCD, "--version")), "install etcdutl"
    if DIRECTORY.exists():
        DIRECTORY.rename(f"{DIRECTORY}-before-{rollback}")
    DIRECTORY.mkdir(parents=True)
    began = time.monotonic()
    etcd, keyspace = Store("etcd", ETCD, 3100), Store("concord", ROOT / "bin/etcd", 3200)
    restored = Store("restored", ETCD, 3300)
    with contextlib.ExitStack() as stack:
        etcd.start(stack)
        etcd.fill()
        versions = etcd.versions(STORED)
        assert len(versions) == COUNT
        proxy.redirect(etcd.ports)
        api = start_api_server(stack)
        keyspace.start(stack)
        migration = Migration(stack, keyspace, proxy, api, report)
        loads = cache_loads(api)

        follower = migration.shadow("start", f"--etcd={urls(etcd.ports)}")
        logs("shadow-start", follower, "loaded a snapshot")
        if rollback == "planned":
            compacted = etcd.awaits_compaction()
            until("the shadow follows the compaction", lambda: keyspace.has_compacted(compacted - 1), 60)
        migration.switch("switch", follower, etcd, keyspace, etcd.stop)
        migration.check_stored(versions)

        follower = migration.shadow("reverse", "--yes", f"--etcd={urls(restored.ports)}")
        logs("shadow-reverse", follower, "waiting for etcd")
        # The revision of the snapshot must outlast the comparison. Now it has two intervals of compaction.
        keyspace.awaits_compaction()
        member = f"--endpoints={urls(keyspace.ports[:1])}"
        run(ROOT / "bin/concord", member, "snapshot", "save", DIRECTORY / "way-back.db")
        restored.restore(DIRECTORY / "way-back.db")
        restored.start(stack)
        logs("shadow-reverse", follower, "etcd follows the keyspace")
        if rollback == "forced":
            until("etcd catches up", lambda: keyspace.revision() - restored.revision() < 20, 60)
            lost = migration.force_rollback(follower, keyspace, restored)
            migration.check_stored(versions)
            report(f"forced rollback: {lost} revisions were lost and reported", time.monotonic() - began)
            return
        compacted = keyspace.awaits_compaction()
        until("etcd follows the compaction", lambda: restored.has_compacted(compacted - 1), 60)
        migration.switch("rollback", follower, keyspace, restored)
        keyspace.stop()
        migration.check_stored(versions)

        migration.check_clients(restored)
        assert not cache_loads(api) - loads, "the API server has listed resources again"
        events = sum(len(watch.seen) for watch in migration.watches)
        summary = f"{COUNT} objects and {events} events; no watch was closed, and no cache was loaded again"
        report(summary, time.monotonic() - began)
