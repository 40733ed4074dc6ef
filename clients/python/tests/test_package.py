import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

from servers import ROOT


def test_the_source_distribution_and_its_wheel_have_the_license(tmp_path: Path) -> None:
    checkout = tmp_path / "checkout"  # a build replaces the generated modules, which the other tests use
    for part in ("clients/python", "proto/src/main/protobuf"):
        shutil.copytree(ROOT / part, checkout / part, ignore=shutil.ignore_patterns("LICENSE"))
    shutil.copy(ROOT / "LICENSE", checkout)
    build = "import sys, hatchling.build as b; print(getattr(b, sys.argv[1])(sys.argv[2]))"

    def built(hook: str, project: Path) -> Path:
        name = subprocess.check_output([sys.executable, "-c", build, hook, tmp_path], cwd=project, text=True)
        return tmp_path / name.strip()

    archive = built("build_sdist", checkout / "clients/python")
    subprocess.run(["tar", "-xzf", archive], cwd=tmp_path, check=True)
    unpacked = tmp_path / archive.name.removesuffix(".tar.gz")
    with zipfile.ZipFile(built("build_wheel", unpacked)) as wheel:
        assert wheel.read(f"{unpacked.name}.dist-info/licenses/LICENSE") == (ROOT / "LICENSE").read_bytes()
