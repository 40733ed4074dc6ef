"""The life of one release. Each test continues with the state of the one before it."""

import concurrent.futures
import contextlib
import re
import socket
import ssl
import time

import pytest
import yaml
from concordkv import ConcordError, prefix

from manual import blocks
from release import NAME, Release
from released import released_chart
from standin.api import CORE, ApiError
from standin.probes import http_get
from standin.support import IS_SAMPLE, RELEASED, VERSION, until
from writes import Writer


@pytest.fixture(scope="module")
def release(kubernetes):
    api, kubelet = kubernetes
    values = yaml.safe_load(blocks("kubernetes.md", "Installing")[0])
    del values["envFrom"]
    values["settings"] = {"rejoin-after": "60s"}
    values["backup"] = {"target": "/backups/prod"}
    values["volumes"] = [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}]
    values["volumeMounts"] = [{"name": "backups", "mountPath": "/backups"}]
    release = Release(api, kubelet, "store", values)
    claim = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
    api.call(
        "POST", f"{CORE}/namespaces/store/persistentvolumeclaims", {"metadata": {"name": "backups"}, "spec": claim}
    )
    return release


@pytest.fixture(scope="module")
def writers(release):
    """Installs the last release. The writers write as a user to `default`, and as root to `shop`."""
    policy = release.values.pop("networkPolicy", {})
    release.apply("install", f"--set=image.tag={RELEASED}", "--wait", chart=released_chart(RELEASED))
    release.values["networkPolicy"] = policy
    release.concord("keyspace create shop --replicas=3")
    both = [Writer(lambda: release.client("user-app")), Writer(lambda: release.client("root", keyspace="shop"))]
    for writer in both:
        writer.start()
    yield both
    for writer in both:
        writer.stopped.set()


@pytest.fixture
def event(writers, report):
    """Checks that writes continue after an event, and that none is lost."""

    def await_writes():
        now = time.monotonic()
        until("writes", lambda: all(writer.times and writer.times[-1] > now for writer in writers))

    @contextlib.contextmanager
    def during(name):
        await_writes()
        start = time.monotonic()
        yield
        await_writes()
        report(f"longest pause of writes: {name}", max(writer.longest_pause(start) for writer in writers))
        for writer in writers:
            writer.check()

    return during


def test_a_rolling_upgrade_from_the_last_release(release, event):
    def state():
        return release.members(), release.secrets(), release.names("pvc")

    def roll(name, tag, action):
        with event(name):
            action()
            release.settle(3)
        assert {pod["spec"]["containers"][0]["image"].split(":")[-1] for pod in release.pods().values()} == {tag}
        assert state() == before

    before = state()
    roll("upgrade from the last release", VERSION, lambda: release.apply_and_wait("upgrade"))
    if not IS_SAMPLE:
        roll("rollback to the last release", RELEASED, lambda: release.helm("rollback", NAME, "--wait"))
        roll("second upgrade", VERSION, lambda: release.apply_and_wait("upgrade"))
    release.concord("upgrade finalize")


def test_a_rolling_restart_behind_cached_dns(release, event, report):
    members, old = release.members(), [release.kubelet.pod(name) for name in release.pods()]
    with event("rolling restart"):
        release.kubectl("rollout", "restart", "statefulset", NAME)
        release.kubectl("rollout", "status", "statefulset", NAME)
        release.settle(3)
    new = [release.kubelet.pod(name) for name in release.pods()]
    assert not {pod.network.address for pod in old} & {pod.network.address for pod in new}
    assert release.members() == members
    report("longest time from the start of a pod until it is ready", max(pod.ready_at - pod.started_at for pod in new))


def test_an_installation_is_ready_for_production(release, writers):
    # The first test restore may have preceded the writers, and then proves nothing.
    release.concord("backup schedule chart --now")
    until("the checklist passes", lambda: release.concord("doctor --production --waive=standby"))
    release.helm("test", NAME)
    with release.client("user-app") as client, pytest.raises(ConcordError, match="permission denied"):
        client.get("/other")


@pytest.mark.parametrize("port, secret", [(2379, None), (2380, "root")])
def test_a_port_refuses_the_wrong_certificate(release, writers, port, secret):
    files = release.tls("root")
    context = ssl.create_default_context(cafile=files.ca)
    if secret:
        context.load_cert_chain(files.cert, files.key)
    host = f"{NAME}-0.{NAME}-members.store.svc.cluster.local"
    with contextlib.suppress(ssl.SSLError, ConnectionError), socket.create_connection((host, port), 60) as plain:
        with context.wrap_socket(plain, server_hostname=host) as connection:
            connection.sendall(b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert connection.recv(100) == b""
    until("the log names it", lambda: "rejected" in release.kubelet.pod(f"{NAME}-0").log.read_text())


def test_scaling_restarts_no_pod_and_leaves_no_member(release, event):
    pods, members = release.ready(), release.members()
    with event("scale from 3 to 5"):
        release.apply_and_wait("upgrade", replicas=5)
        release.settle(5)
        release.concord(f"keyspace alter shop --members={NAME}-0,{NAME}-3,{NAME}-4")
    with event("scale from 5 to 3"):
        release.apply_and_wait("upgrade", replicas=3)
        release.settle(3)
    if not IS_SAMPLE:
        with event("scale to 5 on the volumes of removed members, and helm rollback to 3"):
            release.apply_and_wait("upgrade", replicas=5)
            release.settle(5)
            release.helm("rollback", NAME, "--wait")
            release.values["replicas"] = 3
            release.settle(3)
    assert (release.ready(), release.members()) == (pods, members)
    assert [release.kubelet.pod(name).restarts for name in pods] == [0, 0, 0]


def test_a_failed_upgrade_grants_nothing_and_its_removed_member_returns(release, event):
    wide = ["--set=users.app[0].access=readwrite,users.app[0].prefix=/", "--set=replicas=2"]
    with pytest.raises(AssertionError, match="cannot change storage"):
        release.apply("upgrade", *wide, "--set=storage.size=30Gi")
    assert len(release.members()) == 3
    with event("a scale-down fails after its hook"):
        release.kubelet.held.add(f"{NAME}-2")
        with pytest.raises(AssertionError, match="FAILED"):
            release.apply("upgrade", *wide, "--set=resources.limits.memory=1Mi")
        assert len(release.members()) == 2
        until("the service leaves the removed member out", lambda: len(release.ready()) == 2)
        with pytest.raises(AssertionError, match="failed"):
            release.helm("test", NAME)
        with release.client("user-app") as client, pytest.raises(ConcordError, match="permission denied"):
            client.get("/other")
        release.kubelet.held.clear()
        release.settle(3)
    release.apply_and_wait("upgrade")
    release.helm("test", NAME)


def test_an_abandoned_scale_down_removes_nobody_when_the_quorum_returns(release, event):
    members, stopped = release.members(), [f"{NAME}-0", f"{NAME}-1"]
    with event("two pods are down during a scale-down"):
        release.kubelet.held.update(stopped)
        release.kubectl("delete", "pod", *stopped)
        with pytest.raises(AssertionError, match="FAILED"):
            release.apply("upgrade", "--set=replicas=2", "--timeout=5s")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            revert = pool.submit(release.apply, "upgrade")
            until("the revert has cancelled the Job", lambda: f"{NAME}-shrink" not in release.names("job"))
            release.kubelet.held.clear()
            revert.result()
        release.settle(3)
    assert release.members() == members


def test_a_member_with_a_lost_volume_replaces_itself(release, event):
    members = release.members()
    with event("a volume is lost"):
        release.lose_volume(1)
        until("a successor", lambda: release.members().get(f"{NAME}-1", 0) not in (0, members[f"{NAME}-1"]))
        release.settle(3)
    with release.client("root", keyspace="shop") as client:
        key = next(iter(client.scan(prefix("/app/")))).text
    assert key in release.concord(f"--keyspace=shop get {key} --consistency=s", pod=1)


def test_only_one_member_is_evicted_at_a_time(release, event):
    def evict(name):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        return release.api.call("POST", f"{CORE}/namespaces/store/pods/{name}/eviction", body)

    with event("eviction"):
        release.kubelet.held.add(f"{NAME}-0")
        until("an eviction", lambda: evict(f"{NAME}-0"))
        with pytest.raises(ApiError, match="disruption budget"):
            evict(f"{NAME}-1")
        release.kubelet.held.clear()
        release.settle(3)


def test_renewed_certificates_need_no_restart(release, event):
    files, pods = release.tls("root"), release.ready()
    context = ssl.create_default_context(cafile=files.ca)
    context.load_cert_chain(files.cert, files.key)

    def served(name):
        host = f"{name}.{NAME}-members.store.svc.cluster.local"
        with context.wrap_socket(socket.create_connection((host, 2379), 60), server_hostname=host) as connection:
            return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True)).encode()

    old = release.secret("member")["tls.crt"]
    assert until("a current address", lambda: served(f"{NAME}-0")) == old
    with event("renewed certificates"):
        release.kubectl("delete", "secret", f"{NAME}-member", f"{NAME}-root")
        release.apply_and_wait("upgrade")
        new = release.secret("member")["tls.crt"]
        assert new != old
        until("all serve the new one", lambda: all(served(name) == new for name in pods))
    assert release.ready() == pods


def test_a_reinstallation_has_the_data_of_its_volumes(release, event):
    members = release.members()
    with event("uninstall and install"):
        release.uninstall()
        with pytest.raises(AssertionError, match="data-concord-3, data-concord-4 may hold an earlier cluster"):
            release.kubectl("delete", "pvc", f"data-{NAME}-0")
            release.apply("install")
        release.kubectl("delete", "pvc", f"data-{NAME}-3", f"data-{NAME}-4")
        with pytest.raises(AssertionError, match="data-concord-1, data-concord-2 may hold an earlier cluster"):
            release.apply("install", "--set=replicas=1")
        release.apply_and_wait("install")
        release.settle(3)
    assert {name for name, member in release.members().items() if member != members[name]} == {f"{NAME}-0"}


def test_two_lost_volumes_found_no_empty_cluster(release, writers):
    """The third pod is down, and a tool applies the manifests of an installation again."""
    release.kubelet.held.add(f"{NAME}-2")
    release.kubectl("delete", "pod", f"{NAME}-2")
    old = release.ready()
    release.lose_volume(0)
    release.lose_volume(1)

    def reasons():
        pods = [release.kubelet.pod(f"{NAME}-{number}") for number in (0, 1)]
        assert not {pod.pod["metadata"]["uid"] for pod in pods} & set(old.values())
        main = [(pod.pod["spec"]["containers"][0], pod.network.address) for pod in pods]
        return [http_get(spec, spec["readinessProbe"], address) for spec, address in main]

    def name_the_runbook():
        return all(status == 503 and "recovery.md#lost-quorum" in text for status, text in reasons())

    def init_fails_with(reason):
        """It must always fail, but may give another reason while DNS has old addresses."""
        with pytest.raises(AssertionError) as failure:
            release.concord("cluster init --members=3 --wait=10")
        assert re.search(reason, str(failure.value))
        return True

    until("both name the runbook", name_the_runbook)
    until("init misses a member", lambda: init_fails_with("3 members are expected|does not serve"))
    release.kubelet.held.clear()
    until(
        "the third pod",
        lambda: (
            "listening" in release.kubelet.pod(f"{NAME}-2").log.read_text()
            and not release.kubelet.pod(f"{NAME}-2").deleted.is_set()
        ),
    )
    until("init finds the cluster", lambda: init_fails_with("a cluster exists, but does not serve"))
    assert not release.ready()
    assert name_the_runbook()
    # The first hook does not block an upgrade that may be the repair.
    with pytest.raises(AssertionError, match="post-upgrade"):
        release.apply("upgrade", "--timeout=5s")
    release.kubectl("delete", "job", f"{NAME}-setup")


def test_the_runbook_recovers_from_the_last_volume(release, writers):
    release.kubectl(
        "debug",
        f"{NAME}-2",
        "--copy-to=recovery",
        "--container=concord",
        "--profile=restricted",
        "--",
        "sleep",
        "infinity",
    )
    until("the copy runs", lambda: release.kubelet.pod("recovery").container)
    release.kubectl("scale", "statefulset", NAME, "--replicas=0")
    until("no member runs", lambda: not release.pods())
    log = release.kubelet.pod(f"{NAME}-2").log.read_text()
    cluster = re.search(r"opened member=\w+ cluster=(\w+)", log)[1]
    release.kubelet.execute(
        "recovery", "concord", "recover", "--unsafe", "--data-dir=/data/member", f"--cluster-id={cluster}"
    )
    release.kubelet.pod("recovery").grace_seconds = 0
    release.kubectl("delete", "pod", "recovery")
    release.kubectl("scale", "statefulset", NAME, "--replicas=3")
    release.settle(3)
    for writer in writers:
        writer.stopped.set()
        writer.join()
        with writer.connect() as client:
            assert client.get(next(iter(writer.acknowledged)))


def test_an_installation_from_a_backup_has_all_data(release, writers):
    def content():
        clients = [release.client("user-app", timeout=60), release.client("root", keyspace="shop", timeout=60)]
        with clients[0], clients[1]:
            return [{pair.key: pair.mod_revision for pair in client.scan(prefix("/app/"))} for client in clients]

    release.concord("backup schedule chart --adopt")
    until("all is saved", lambda: release.concord("backup status --wait=1m"))
    saved = content()
    release.uninstall()
    release.kubectl("delete", "pvc", "--selector=app.kubernetes.io/component=member")
    release.values["backup"]["adopt"] = True
    release.values["bootstrap"] = {"restoreFrom": "/backups/prod"}

    # The first attempt starts no pod, so an upgrade has to found, restore and adopt.
    with pytest.raises(AssertionError, match="FAILED"):
        release.apply("install", "--set=nodeSelector.wrong=label", "--wait", "--timeout=3s")

    # An application that still runs must never see the cluster before the restore.
    def first_response():
        with contextlib.suppress(ConcordError), release.client("user-app", timeout=1) as client:
            return [client.count(prefix("/app/"))]

    with concurrent.futures.ThreadPoolExecutor() as pool:
        installing = pool.submit(release.apply, "upgrade")
        until("a new pod", lambda: any("nodeSelector" not in pod["spec"] for pod in release.pods().values()))
        release.kubectl("delete", "pod", f"{NAME}-0", f"{NAME}-1")
        assert until("a response", first_response) == [len(saved[0])]
        installing.result()
    release.settle(3)
    assert content() == saved
    release.concord("backup status --wait=2m")
