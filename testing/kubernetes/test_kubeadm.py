"""ConcordKV as the store of a control plane, with the examples of the manual."""

import concurrent.futures
import json
import os
import subprocess

import pytest
import yaml

from manual import blocks
from standin.api import CORE
from standin.container import Container
from standin.control_plane import ControlPlane
from standin.network import HOST
from standin.probes import http_get
from standin.support import ROOT, VERSION, WORK, run, until

PKI = "/etc/kubernetes/pki/etcd"
NAMESPACE = {"metadata": {"name": "stored"}}


def stacked(name, network):
    patch, patches = blocks("kubernetes-store.md", "As kubeadm's static pod")
    cluster = {"controlPlaneEndpoint": f"{HOST}:6443"}
    plane = ControlPlane(WORK / "run" / name, network.hosts, cluster, yaml.safe_load(patches))
    plane.path("/etc/kubernetes/patches").mkdir()
    plane.path("/etc/kubernetes/patches/etcd.yaml").write_text(patch)
    return plane


def concord(plane, *words):
    (example,) = blocks("kubernetes-store.md", "As kubeadm's static pod", "sh")
    flags = [word for word in example.split() if word.startswith("--") and "=" in word]
    return run(*plane.containers["etcd"].prefix, "concord", *words, *flags)


def test_static_pods_pass_their_probes_and_kubeadm_joins_a_second_one(network):
    first, second = stacked("first", network), stacked("second", network)
    node = network.attach()
    try:
        api = first.start("etcd", "kube-apiserver")
        api.call("POST", f"{CORE}/namespaces", NAMESPACE)
        pod = first.manifest("etcd")
        (spec,) = pod["spec"]["containers"]
        assert (spec["image"], pod["spec"]["securityContext"]["runAsUser"]) == (
            f"registry.example.com/concordkv:{VERSION}",
            0,
        )
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            assert http_get(spec, spec[probe], "")[0] == 200

        # kubeadm finds the members through their mirror pods, which a kubelet would create.
        pod["metadata"]["annotations"]["kubernetes.io/config.mirror"] = "1"
        pod["spec"]["nodeName"] = "control"
        api.call("POST", f"{CORE}/nodes", {"metadata": {"name": "control"}})
        until("the mirror pod", lambda: api.call("POST", f"{CORE}/namespaces/kube-system/pods", pod))
        first.kubeadm("init", "phase", "upload-config", "all")
        first.kubeadm("init", "phase", "bootstrap-token")
        join(first, second, node)
        members = json.loads(concord(first, "member", "list", "-w", "json"))["members"]
        assert sorted((each["name"], each.get("isLearner", False)) for each in members) == [
            ("control", False),
            ("second", False),
        ]
        assert "stored" in concord(second, "get", "/registry/namespaces/stored", "--keys-only")
    finally:
        first.stop()
        second.stop()
        node.close()


def join(first, second, node):
    """Runs the phases of `kubeadm join --control-plane` that concern the store."""
    second.enter = node.enter
    second.path(PKI).mkdir(parents=True)
    for name in (
        "ca.crt",
        "ca.key",
        "sa.key",
        "sa.pub",
        "front-proxy-ca.crt",
        "front-proxy-ca.key",
        "etcd/ca.crt",
        "etcd/ca.key",
    ):
        second.path(f"/etc/kubernetes/pki/{name}").write_bytes(first.path(f"/etc/kubernetes/pki/{name}").read_bytes())
    second.path("/etc/kubernetes/admin.conf").write_bytes(first.kubeconfig.read_bytes())
    configuration = yaml.safe_load(blocks("kubernetes-store.md", "As kubeadm's static pod")[1]) | {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "JoinConfiguration",
        "timeouts": {"discovery": "30s"},
        "discovery": {"file": {"kubeConfigPath": "/etc/kubernetes/admin.conf"}},
        "controlPlane": {"localAPIEndpoint": {"advertiseAddress": node.address}},
        "nodeRegistration": {"name": "second", "criSocket": "unix:///none"},
    }
    second.path("/etc/kubernetes/kubeadm.yaml").write_text(yaml.safe_dump(configuration))
    second.kubeadm("join", "phase", "control-plane-prepare", "certs")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        joining = pool.submit(second.kubeadm, "join", "phase", "etcd-join")
        until("a manifest", lambda: joining.done() or second.manifest("etcd"))
        if not joining.done():
            second.start_static_pod("etcd")
        joining.result()


def test_an_external_cluster_with_the_settings_for_systemd(network):
    directory = WORK / "run/external"
    (directory / "tls").mkdir(parents=True)
    nodes = [network.attach() for _ in range(3)]

    def located(text):
        for number, node in enumerate(nodes):
            text = text.replace(f"10.0.1.{number + 1}", node.address)
        return text

    (certificates,) = blocks("production.md", "1. Make the certificates", "sh")[:1]
    subprocess.run(
        ["sh", "-e"], input=located(certificates), cwd=directory / "tls", check=True, text=True, capture_output=True
    )
    packaged = yaml.safe_load((ROOT / "packaging/debian/server.yaml").read_text())
    (example,) = blocks("production.md", "2. Write the configuration")
    members = []
    for number, node in enumerate(nodes, 1):
        # The later blocks have the compaction, the backups and the standby.
        own, cluster, access = example.split("\n\n")[:3]
        own = own.replace("e1", f"e{number}").replace("10.0.1.1", f"10.0.1.{number}")
        (directory / f"e{number}.yaml").write_text(
            yaml.safe_dump(packaged | yaml.safe_load(located(f"{own}\n{cluster}\n{access}")))
        )
        volumes = {"/etc/concordkv": directory, "/var/lib/concordkv": directory / f"e{number}"}
        volumes["/var/lib/concordkv"].mkdir()
        command = ["env", "-i", f"JAVA_HOME={os.environ['JAVA_HOME']}", "/opt/concordkv/bin/concord"]
        spec = {
            "image": "package",
            "command": [*command, "server", f"--config-file=/etc/concordkv/e{number}.yaml"],
            "volumeMounts": [{"name": path, "mountPath": path} for path in volumes],
        }
        members.append(Container({"spec": {}}, spec, volumes.__getitem__, network.hosts, node.enter))
        members[-1].start(directory / f"e{number}.log")

    (external,) = blocks("kubernetes-store.md", "As an external cluster")
    plane = ControlPlane(directory / "control", network.hosts, yaml.safe_load(located(external)), {})
    try:
        run(*members[0].prefix, *command, "cluster", "init", "--config-file=/etc/concordkv/e1.yaml", "--wait=240")
        plane.path(PKI).mkdir(parents=True)
        for source, target in (
            ("ca.pem", "etcd/ca.crt"),
            ("root.pem", "apiserver-etcd-client.crt"),
            ("root.key", "apiserver-etcd-client.key"),
        ):
            plane.path(f"/etc/kubernetes/pki/{target}").write_bytes((directory / "tls" / source).read_bytes())
        # The checks of the node fail, since it has no kubelet.
        with pytest.raises(AssertionError, match="validating the external etcd version") as failure:
            plane.kubeadm("init", "phase", "preflight", "--v=1")
        assert "ExternalEtcd" not in str(failure.value)
        api = plane.start("kube-apiserver")
        api.call("POST", f"{CORE}/namespaces", NAMESPACE)
        members[0].stop(0)
        assert until("a read without the first member", lambda: api.call("GET", f"{CORE}/namespaces/stored"))
    finally:
        plane.stop()
        for member in members:
            member.stop(0)
