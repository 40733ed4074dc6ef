"""The life of one pod."""

import contextlib
import threading
import time
from pathlib import Path

from standin import volumes
from standin.api import CORE, Api, ApiError, path_of
from standin.container import Container
from standin.network import HOST, Network
from standin.probes import Probes
from standin.support import IS_SAMPLE, Json

# The kubelet waits longer, and doubles the time.
_RESTART_SECONDS = 3

# A network plugin or a service mesh may connect a pod after its start.
_OFFLINE_SECONDS = 2

# The kubelet updates mounted Secrets about once a minute.
_SYNC_SECONDS = 15 if IS_SAMPLE else 60


def _now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Pod(threading.Thread):
    """Runs the containers of a pod one after the other, and reports their state. It supports one main container."""

    def __init__(self, api: Api, network: Network, directory: Path, pod: Json, held: set[str]) -> None:
        super().__init__(daemon=True)
        self._held = held
        self._api = api
        self._hosts = network.hosts
        self._directory = directory / pod["metadata"]["uid"]
        self.pod = pod
        self.network = network.attach(_OFFLINE_SECONDS)
        self.log = directory / f"{pod['metadata']['name']}-{self.network.address}.log"
        self.log.touch()
        self.deleted = threading.Event()
        self.grace_seconds: float = pod["spec"]["terminationGracePeriodSeconds"]
        self.container: Container | None = None
        self.restarts = 0
        self.started_at = 0.0
        self.ready_at = 0.0
        self._reported: object = None

    def run(self) -> None:
        spec = self.pod["spec"]
        (main,) = spec["containers"]
        succeeded = all(self._run(each, each is main) for each in [*spec.get("initContainers", []), main])
        self._report("Succeeded" if succeeded else "Failed", ready=False)
        self.network.close()
        self.deleted.wait()
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.pod["metadata"]["uid"]}}
        self._insist("DELETE", "", options)

    def _mount(self) -> dict[str, Path]:
        return {
            each["name"]: volumes.mount(self._api, self.pod, each, self._directory / each["name"])
            for each in self.pod["spec"].get("volumes", [])
        }

    def _resolve(self, variable: Json) -> Json:
        """Reads a variable from its ConfigMap, as the kubelet does at each start of a container."""
        if source := variable.get("valueFrom", {}).get("configMapKeyRef"):
            path = f"{CORE}/namespaces/{self.pod['metadata']['namespace']}/configmaps/{source['name']}"
            return {"name": variable["name"], "value": self._api.call("GET", path)["data"][source["key"]]}
        return variable

    def _run(self, spec: Json, is_main: bool) -> bool:
        """Runs a container as often as the restart policy says. Returns whether it has succeeded."""
        policy = self.pod["spec"]["restartPolicy"]
        while not self.deleted.is_set():
            try:
                mounts = self._mount()
                resolved = spec | {"env": [self._resolve(each) for each in spec.get("env", [])]}
            except ApiError:
                self.deleted.wait(1)
                continue
            container = Container(self.pod, resolved, mounts.__getitem__, self._hosts, self.network.enter)
            self.container = container
            self.started_at = self.started_at or time.monotonic()
            container.start(self.log)
            self._watch(container, "Running" if is_main else "Pending")
            container.stop(self.grace_seconds)
            if policy == "Never" or (container.exit_code() == 0 and not (is_main and policy == "Always")):
                return container.exit_code() == 0
            if not self.deleted.is_set():
                self.restarts += 1
                self._report("Running" if is_main else "Pending", ready=False)
                while not self.deleted.wait(_RESTART_SECONDS) and self.pod["metadata"]["name"] in self._held:
                    pass
        return False

    def _watch(self, container: Container, phase: str) -> None:
        probes = Probes(container.spec, self.network.address)
        threading.Thread(target=self._probe, args=(container, probes), daemon=True).start()
        while container.exit_code() is None and probes.alive and not self.deleted.wait(0.1):
            if probes.ready:
                self.ready_at = self.ready_at or time.monotonic()
            self._report(phase, ready=probes.ready and phase == "Running")

    def _probe(self, container: Container, probes: Probes) -> None:
        next_mount = time.monotonic() + _SYNC_SECONDS
        while container.exit_code() is None and not self.deleted.wait(0.1):
            probes.poll()
            if time.monotonic() > next_mount:
                next_mount = time.monotonic() + _SYNC_SECONDS
                with contextlib.suppress(ApiError):
                    self._mount()

    def _report(self, phase: str, ready: bool) -> None:
        if self._reported == (phase, ready, self.restarts):
            return
        self._reported = (phase, ready, self.restarts)
        conditions = [
            {"type": kind, "status": str(holds), "lastTransitionTime": _now()}
            for kind, holds in (("PodScheduled", True), ("ContainersReady", ready), ("Ready", ready))
        ]
        address = self.network.address
        status = {
            "phase": phase,
            "conditions": conditions,
            "hostIP": HOST,
            "podIP": address,
            "podIPs": [{"ip": address}],
        }
        self._insist("PATCH", "/status", {"metadata": {"uid": self.pod["metadata"]["uid"]}, "status": status})

    def _insist(self, method: str, suffix: str, body: Json) -> None:
        """Repeats a call until the API server has decided. A refusal means that the pod is gone."""
        while True:
            try:
                self._api.call(method, path_of("pods", self.pod) + suffix, body)
                return
            except ApiError as error:
                if error.status in (404, 409, 422):
                    return
                time.sleep(0.5)
