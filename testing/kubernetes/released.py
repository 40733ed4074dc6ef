"""The chart and the image of the last release, from the Git history."""

import functools
import shutil

from standin.control_plane import fresh
from standin.support import RELEASED, ROOT, WORK, run


@functools.cache
def released_chart(commit):
    directory = fresh(WORK / commit / "source")
    run("git", "-C", ROOT, "archive", f"--output={directory}/deploy.tar", commit, "deploy")
    run("tar", "--extract", "--no-same-owner", f"--file={directory}/deploy.tar", f"--directory={directory}")
    return directory / "deploy/helm/concordkv"


def build_image():
    """It may download dependencies, so it runs before the tests enter their own network."""
    image = WORK / RELEASED / "image"
    if not (image / "concord.aot").exists():
        build = run(ROOT / "testing/build-release.sh", RELEASED).strip()
        shutil.copytree(f"{build}/cli/target", fresh(image), dirs_exist_ok=True)
        shutil.copytree(f"{build}/bin", image / "bin")
        run(image / "bin/start-up-cache")


if __name__ == "__main__":
    build_image()
