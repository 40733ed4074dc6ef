"""The network and the Kubernetes cluster of all tests, and the table of their times."""

import os

import pytest
import yaml

from manual import blocks
from standin.control_plane import ControlPlane, fresh
from standin.kubelet import Kubelet
from standin.network import Network
from standin.support import WORK

TIMES = []


@pytest.fixture(scope="session")
def network():
    directory = fresh(WORK / "run")
    (directory / "nsswitch.conf").write_text("hosts: files\n")
    (directory / "host.conf").write_text("multi on\n")
    return Network(directory / "hosts")


@pytest.fixture(scope="session")
def kubernetes(network):
    """The API and the kubelet for all tests of the chart. Tests with another control plane must run before them."""
    patch, init = blocks("kubernetes-store.md", "As kubeadm's static pod")
    plane = ControlPlane(WORK / "run/control", network.hosts, {}, yaml.safe_load(init))
    plane.path("/etc/kubernetes/patches").mkdir()
    plane.path("/etc/kubernetes/patches/etcd.yaml").write_text(patch)
    api = plane.start("etcd", "kube-apiserver")
    # The controller manager exits if the API server starts slowly.
    plane.start_static_pod("kube-controller-manager")
    plane.start_static_pod("kube-scheduler")
    os.environ["KUBECONFIG"] = str(plane.kubeconfig)
    kubelet = Kubelet(api, network, WORK / "run")
    kubelet.start()
    yield api, kubelet
    kubelet.stopped.set()
    plane.stop()


@pytest.fixture
def report():
    """Times depend on the machine, so they are printed, and never asserted."""
    return lambda what, seconds: TIMES.append(f"{seconds:6.1f} s  {what}")


def pytest_terminal_summary(terminalreporter):
    for line in TIMES:
        terminalreporter.write_line(line)
    if terminalreporter.stats.get("failed") or terminalreporter.stats.get("error"):
        terminalreporter.write_line(f"The logs of all pods are in {WORK / 'run'}")
