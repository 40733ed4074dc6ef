"""Directories for the volumes of pods."""

import base64
import hashlib
import json
from pathlib import Path

from standin.api import CORE, Api, ApiError
from standin.support import Json


def provision(api: Api, directory: Path) -> None:
    """Creates a volume for each new claim. The controller manager binds them."""
    for claim in api.items(f"{CORE}/persistentvolumeclaims"):
        uid = claim["metadata"]["uid"]
        if not (directory / uid).exists():
            spec = {
                "capacity": claim["spec"]["resources"]["requests"],
                "accessModes": claim["spec"]["accessModes"],
                "hostPath": {"path": str(directory / uid)},
                "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
            }
            api.call("POST", f"{CORE}/persistentvolumes", {"metadata": {"name": uid}, "spec": spec})
            (directory / uid).mkdir(parents=True)


def mount(api: Api, pod: Json, volume: Json, own: Path) -> Path:
    """Returns the directory of a volume, and renews the files of a secret. Fails if the volume is not available.

    `own` is a directory that only this volume of this pod uses.
    """
    namespace = pod["metadata"]["namespace"]
    prefix = f"{CORE}/namespaces/{namespace}"
    if claim := volume.get("persistentVolumeClaim"):
        name = api.call("GET", f"{prefix}/persistentvolumeclaims/{claim['claimName']}")["spec"]["volumeName"]
        return Path(api.call("GET", f"{CORE}/persistentvolumes/{name}")["spec"]["hostPath"]["path"])
    own.mkdir(parents=True, exist_ok=True)
    if secret := volume.get("secret"):
        try:
            write_secret(own, api.call("GET", f"{prefix}/secrets/{secret['secretName']}")["data"])
        except ApiError as error:
            if error.status != 404 or not secret.get("optional"):
                raise
    elif "projected" in volume:
        # The only projected volume is that of the service account.
        token = api.call("POST", f"{prefix}/serviceaccounts/{pod['spec']['serviceAccountName']}/token", {"spec": {}})
        files = api.call("GET", f"{prefix}/configmaps/kube-root-ca.crt")["data"]
        files |= {"token": token["status"]["token"], "namespace": namespace}
        write_secret(own, {name: base64.b64encode(text.encode()).decode() for name, text in files.items()})
    return own


def write_secret(directory: Path, data: dict[str, str]) -> None:
    """Replaces all files at once through the link `..data`, as the kubelet does."""
    version = directory / f"..{hashlib.sha256(json.dumps(data).encode()).hexdigest()}"
    if (directory / "..data").resolve() == version:
        return
    version.mkdir(exist_ok=True)
    for name, content in data.items():
        (version / name).write_bytes(base64.b64decode(content))
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..new").symlink_to(version.name)
    (directory / "..new").replace(directory / "..data")
