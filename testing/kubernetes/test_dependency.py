"""An application whose chart depends on two clusters."""

import dataclasses
import re
import time

import pytest
import yaml
from concordkv import Client, ConcordError

from charts import CHART, parent_chart
from release import NAME, Release
from standin.probes import http_get
from standin.support import until

ALIASES = ("kv", "locks")


def application():
    """A pod that is ready once it has read a key from each cluster."""
    security = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}

    def container(name, script, mounts):
        return {
            "name": name,
            "image": "shop",
            "command": ["sh", "-c", script],
            "securityContext": security,
            "volumeMounts": mounts,
        }

    def reader(alias):
        files = "--cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key"
        script = f"until concord --endpoints=https://{NAME}-{alias}.shop.svc:2379 {files} get /app/; do sleep 5; done"
        return container(alias, script, [{"name": alias, "mountPath": "/tls"}])

    spec = {
        "securityContext": yaml.safe_load((CHART / "values.yaml").read_text())["podSecurityContext"],
        "terminationGracePeriodSeconds": 0,
        "initContainers": [reader(each) for each in ALIASES],
        "containers": [container("shop", "sleep infinity", [])],
        "volumes": [{"name": each, "secret": {"secretName": f"{NAME}-{each}-user-app"}} for each in ALIASES],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "shop", "labels": {"app": "shop"}}, "spec": spec}


@pytest.fixture(scope="module")
def parent(tmp_path_factory):
    directory = parent_chart(tmp_path_factory.mktemp("shop"), *ALIASES)
    (directory / "templates/pod.yaml").write_text(yaml.safe_dump(application()))
    return directory


@pytest.fixture(scope="module")
def release(kubernetes, parent):
    values = {"enabled": True, "replicas": 1, "users": {"app": [{"access": "readwrite", "prefix": "/app/"}]}}
    release = Release(*kubernetes, "shop", dict.fromkeys(ALIASES, values))
    release.apply("install", "--wait", chart=parent)
    yield release
    release.delete_namespace()


def read(tls):
    """Returns whether the first cluster accepts a certificate."""
    with Client(f"https://{NAME}-kv.shop.svc:2379", tls=tls, proxy="none", timeout=3) as client:
        try:
            client.get("/app/")
        except ConcordError:
            return False
        return True


def test_the_application_becomes_ready_with_two_separate_clusters(release):
    assert release.kubelet.pod("shop").container.spec["name"] == "shop"
    own = release.tls("kv-root")
    until("a read", lambda: read(own))
    assert not read(dataclasses.replace(release.tls("locks-root"), ca=own.ca))


def test_a_member_exports_the_expiry_of_its_certificates(release):
    probe = {"httpGet": {"path": "/metrics", "port": 2381}, "timeoutSeconds": 60}
    _, page = http_get({}, probe, release.kubelet.pod(f"{NAME}-kv-0").network.address)
    found = re.findall(r'concordkv_certificate_expiry_timestamp_seconds\{setting="(.*)"} (.*)', page)
    days = {setting: round((float(value) - time.time()) / 86400) for setting, value in found}
    assert days == dict.fromkeys(["cert-file", "peer-cert-file", "trusted-ca-file", "peer-trusted-ca-file"], 3650)


def test_a_leaked_key_stays_rejected_after_a_rollback(release, parent):
    leaked = release.tls("kv-root")
    release.kubectl("delete", "secret", f"{NAME}-kv-ca")
    release.apply("upgrade", chart=parent)
    replaced = release.secrets()
    release.helm("rollback", NAME)
    assert release.secrets() == replaced
    current = release.tls("kv-user-app")
    until("a read", lambda: read(current))
    assert not read(dataclasses.replace(leaked, ca=current.ca))
