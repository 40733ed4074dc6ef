"""Stands in for all nodes of the cluster."""

import contextlib
import threading
from pathlib import Path

from standin import volumes
from standin.api import CORE, Api, ApiError
from standin.network import Network
from standin.pod import Pod
from standin.support import Json, run


def _without_programs(pod: Json) -> Json:
    """A member is ready at once, and listens on no port. A job succeeds, unless it calls the API server: it then runs."""
    spec = pod["spec"]
    if spec.get("automountServiceAccountToken"):
        return pod
    command = ["sleep", "infinity"] if spec["restartPolicy"] == "Always" else ["true"]
    container = {"image": "empty", "command": command}
    return pod | {"spec": spec | {"initContainers": [], "containers": [container], "terminationGracePeriodSeconds": 0}}


class Kubelet(threading.Thread):
    """Registers six nodes in three zones, and runs each pod that the scheduler binds."""

    def __init__(self, api: Api, network: Network, directory: Path) -> None:
        super().__init__(daemon=True)
        self._api = api
        self._network = network
        self._directory = directory
        (directory / "pods").mkdir()
        self._pods: dict[str, Pod] = {}
        self.stopped = threading.Event()

        # The names of pods that do not start or restart, as on a node that is down.
        self.held: set[str] = set()

        # The namespaces of tests that need the objects of a release, but no cluster.
        self.without_programs: set[str] = set()

        capacity = {"cpu": "8", "memory": "32Gi", "pods": "110"}
        for number, zone in enumerate("abcabc"):
            labels = {"kubernetes.io/hostname": f"node-{number}", "topology.kubernetes.io/zone": zone}
            status = {"capacity": capacity, "conditions": [{"type": "Ready", "status": "True"}]}
            node = {"metadata": {"name": f"node-{number}", "labels": labels}, "status": status}
            api.call("POST", f"{CORE}/nodes", node)

    def run(self) -> None:
        while not self.stopped.wait(0.5):
            with contextlib.suppress(ApiError):
                self._follow_pods()
                slices = self._api.items("/apis/discovery.k8s.io/v1/endpointslices")
                self._network.follow(self._api.items(f"{CORE}/services"), slices)
                volumes.provision(self._api, self._directory / "volumes")

    def _follow_pods(self) -> None:
        listed = {pod["metadata"]["uid"]: pod for pod in self._api.items(f"{CORE}/pods")}
        for uid, pod in listed.items():
            if uid not in self._pods and pod["spec"].get("nodeName") and pod["metadata"]["name"] not in self.held:
                if pod["metadata"]["namespace"] in self.without_programs:
                    pod = _without_programs(pod)
                self._pods[uid] = Pod(self._api, self._network, self._directory / "pods", pod, self.held)
                self._pods[uid].start()
        for uid, running in self._pods.items():
            if uid not in listed or "deletionTimestamp" in listed[uid]["metadata"]:
                running.deleted.set()

    def pod(self, name: str) -> Pod:
        """The latest pod with this name."""
        found = [each for each in list(self._pods.values()) if each.pod["metadata"]["name"] == name]
        assert found, f"no pod {name} has started"
        return found[-1]

    def execute(self, name: str, *words: str, stdin: str = "") -> str:
        """As `kubectl exec`, which needs the server of a real kubelet."""
        container = self.pod(name).container
        assert container, f"the pod {name} has no container"
        return run(*container.prefix, *words, stdin=stdin)
