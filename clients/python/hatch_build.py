"""Generates the package `concordkv.proto` from the server's .proto files, and copies the license, in each build."""

import re
import shutil
import tempfile
from pathlib import Path
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet
from grpc_tools import protoc
from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

ROOT = Path(__file__).resolve().parent
DEFINITIONS = ROOT / "../../proto/src/main/protobuf"
SOURCES = ROOT / "src"
PACKAGE = "concordkv/proto"

# A process has one pool of message names. Without this scope, no other etcd client could be imported beside this one.
SCOPE = "concordkv_python."


def generate() -> None:
    shutil.rmtree(SOURCES / PACKAGE, ignore_errors=True)
    with tempfile.TemporaryDirectory() as work:
        names = [copy_into_scope(file, Path(work)) for file in sorted(DEFINITIONS.rglob("*.proto"))]
        descriptors = Path(work, "descriptors")
        outputs = [f"--python_out={SOURCES}", f"--pyi_out={SOURCES}", f"--descriptor_set_out={descriptors}"]
        if protoc.main(["protoc", f"-I{work}", *outputs, *names]) != 0:
            raise RuntimeError(f"protoc cannot compile the files in {DEFINITIONS}")
        files = FileDescriptorSet.FromString(descriptors.read_bytes()).file
    classes = {
        f".{file.package}.{message.name}": f"{file.name.removesuffix('.proto').replace('/', '.')}_pb2.{message.name}"
        for file in files
        for message in file.message_type
    }
    (SOURCES / PACKAGE / "__init__.py").touch()
    for file in files:
        admit_older_protobuf(SOURCES / f"{file.name.removesuffix('.proto')}_pb2.py")
        (SOURCES / file.name).with_name("__init__.py").touch()
        if file.service:
            (SOURCES / file.name).with_suffix(".py").write_text(services(file, classes), encoding="utf-8")


def admit_older_protobuf(module: Path) -> None:
    """Removes the demand for the protobuf of the generator. check.sh tests the modules with the oldest supported one.

    An older generator is no alternative: it has no wheels for new versions of Python.
    """
    demand = r"(?ms)^from google\.protobuf import runtime_version [^\n]*\n|^_runtime_version\.Validate.*?^\)\n"
    text, count = re.subn(demand, "", module.read_text(encoding="utf-8"))
    if count != 2:
        raise RuntimeError(f"{module} checks the version of protobuf in an unknown way: use the pinned grpcio-tools")
    module.write_text(text, encoding="utf-8")


def copy_into_scope(file: Path, work: Path) -> str:
    name = f"{PACKAGE}/{file.relative_to(DEFINITIONS).as_posix()}"
    text = re.sub(r"(?m)^package ", f"package {SCOPE}", file.read_text(encoding="utf-8"))
    (work / name).parent.mkdir(parents=True, exist_ok=True)
    (work / name).write_text(re.sub(r'(?m)^import "', f'import "{PACKAGE}/', text), encoding="utf-8")
    return name


def services(file: FileDescriptorProto, classes: dict[str, str]) -> str:
    """Returns a module with a class for each service. Its methods keep the paths that the server knows."""
    imports = {"from concordkv._method import Method"}
    lines = []
    for service in file.service:
        lines.append(f"\nclass {service.name}:")
        for method in service.method:
            types = []
            for name in (method.input_type, method.output_type):
                package, module, message = classes[name].rsplit(".", 2)
                imports.add(f"from {package} import {module}")
                types.append(f"{module}.{message}")
            path = f"/{file.package.removeprefix(SCOPE)}.{service.name}/{method.name}"
            lines.append(f'    {method.name} = Method("{path}", {", ".join(types)})')
    return "\n".join([*sorted(imports), *lines, ""])


class GenerateMessages(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if DEFINITIONS.is_dir():
            generate()
        elif not (SOURCES / PACKAGE).is_dir():  # a source distribution has the generated files
            raise RuntimeError(f"{DEFINITIONS} is missing: build in a complete checkout or archive of ConcordKV")


class CopyLicense(MetadataHookInterface):
    """A package can only name files in its own directory. A source distribution already has the copy."""

    def update(self, metadata: dict[str, Any]) -> None:
        if DEFINITIONS.is_dir():
            shutil.copyfile(ROOT / "../../LICENSE", ROOT / "LICENSE")
        metadata["license-files"] = ["LICENSE"]


if __name__ == "__main__":
    generate()
