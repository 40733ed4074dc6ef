"""Runs the container of a pod as a process, with bubblewrap in place of a container runtime."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

from standin.network import HOST
from standin.support import IS_SAMPLE, RELEASED, ROOT, WORK, Json

_DOCKERFILE = (ROOT / "deploy/Dockerfile").read_text().replace("\\\n", " ")
_SYSTEM = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/sys", "/etc/alternatives", "/etc/ssl"]
_BINARY_UNITS = {"Mi": "m", "Gi": "g"}

# The pods live too briefly to gain from the optimizing compiler. Only a full run has the options of a real pod.
_JAVA_OPTIONS = ["-XX:TieredStopAtLevel=1"] if IS_SAMPLE else []


def _instruction(name: str) -> str:
    return str(re.findall(rf"(?m)^{name} (.*)", _DOCKERFILE)[-1])


def _expand(text: str, variables: dict[str, str]) -> str:
    """Replaces $(NAME) and $$, as the kubelet does."""
    return re.sub(r"\$\$|\$\((\w+)\)", lambda it: variables.get(it[1], it[0]) if it[1] else "$", text)


def _field(pod: Json, path: str) -> str:
    if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", path):
        return str(pod["metadata"]["labels"].get(label[1], ""))
    part, name = path.split(".")
    return str(pod[part][name])


class Container:
    """Images of Kubernetes stand for its programs. Any other is the archive, with the settings of the Dockerfile."""

    def __init__(self, pod: Json, spec: Json, volume: Callable[[str], Path], hosts: Path, enter: list[str]) -> None:
        self.spec = spec
        variables: dict[str, str] = {}
        for each in spec.get("env", []):
            source = each.get("valueFrom")
            value = (
                _field(pod, source["fieldRef"]["fieldPath"]) if source else _expand(each.get("value", ""), variables)
            )
            variables[each["name"]] = value
        self._command = [_expand(word, variables) for word in spec["command"] + spec.get("args", [])]
        security = pod["spec"].get("securityContext", {}) | spec.get("securityContext", {})

        bwrap = Path(str(shutil.which("bwrap")))
        words: list[object] = [*enter, bwrap, "--unshare-user", "--unshare-pid", "--as-pid-1", "--clearenv"]
        words += ["--proc", "/proc", "--dev", "/dev", "--dir", "/tmp", "--ro-bind", hosts, "/etc/hosts"]
        for path in [*_SYSTEM, *map(str, Path("/etc").glob("java-*")), os.environ["JAVA_HOME"]]:
            words += ["--ro-bind-try", path, path]
        words += ["--ro-bind", hosts.with_name("nsswitch.conf"), "/etc/nsswitch.conf"]
        words += ["--ro-bind", hosts.with_name("host.conf"), "/etc/host.conf"]
        if re.search(r"/kube[-a-z]*:", spec["image"]):
            user, environment = 0, {"PATH": "/opt/tools/bin:/usr/bin:/bin"}
            words += ["--ro-bind", bwrap.parent.parent, "/opt/tools"]
        else:
            user = int(_instruction("USER").split(":")[0])
            environment = dict(each.split("=", 1) for each in _instruction("ENV").split())
            environment["PATH"] = environment["PATH"].replace("$PATH", "/usr/bin:/bin")
            environment["JAVA_HOME"] = os.environ["JAVA_HOME"]
            environment |= {"KUBERNETES_SERVICE_HOST": HOST, "KUBERNETES_SERVICE_PORT": "6443"}
            options = list(_JAVA_OPTIONS)
            if limit := spec.get("resources", {}).get("limits", {}).get("memory"):
                options.append(f"-XX:MaxRAM={limit[:-2]}{_BINARY_UNITS[limit[-2:]]}")
            environment["CONCORD_JAVA_OPTS"] = " ".join(options)
            workdir = _instruction("WORKDIR")
            image = WORK / RELEASED / "image" if spec["image"].endswith(f":{RELEASED}") else WORK / "image"
            words += ["--ro-bind", image, "/opt/concordkv", "--dir", workdir, "--chdir", workdir]
        words += ["--uid", security.get("runAsUser", user)]
        for mount in spec.get("volumeMounts", []):
            words += ["--ro-bind" if mount.get("readOnly") else "--bind", volume(mount["name"]), mount["mountPath"]]
        if security.get("readOnlyRootFilesystem"):
            words += ["--remount-ro", "/"]
        for name, value in (environment | variables).items():
            words += ["--setenv", name, value]
        self.prefix = [str(word) for word in words]
        self._pid = 0
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, log: Path) -> None:
        info, into = os.pipe()
        with log.open("ab") as output, os.fdopen(info) as answer:
            words = [*self.prefix, "--info-fd", str(into), *self._command]
            self._process = subprocess.Popen(
                words, stdin=subprocess.DEVNULL, stdout=output, stderr=output, pass_fds=[into]
            )
            os.close(into)
            self._pid = json.loads(answer.read())["child-pid"]

    def exit_code(self) -> int | None:
        """None while it runs."""
        return self._process.poll() if self._process else 0

    def stop(self, grace_seconds: float) -> None:
        for kind, seconds in ((signal.SIGTERM, grace_seconds), (signal.SIGKILL, 60)):
            if self._process and self.exit_code() is None:
                with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                    os.kill(self._pid, kind)
                    self._process.wait(seconds)
