"""The interfaces, with the builds of their load programs."""

import functools
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from callers import Caller, Commands, LoadProgram
from processes import ROOT, WORK, Command
from servers import CONCORD


def run(*command: str | Path, directory: Path = ROOT) -> None:
    subprocess.run(command, cwd=directory, stdout=sys.stderr, check=True)


@functools.cache
def build_java() -> Command:
    jdk = subprocess.check_output(ROOT / "bin/find-jdk", text=True).strip()
    target = ROOT / "testing/system/target"
    path = f"{target}/test-classes:{(target / 'test-classpath').read_text().strip()}"
    memory = ["-XX:+UseSerialGC", "-Xms32m", "-Xmn8m", "-XX:-UseDynamicNumberOfCompilerThreads"]
    access = ["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"]
    return [f"{jdk}/bin/java", *memory, *access, "-cp", path, "io.concordkv.cli.programs.ClientCost"]


@functools.cache
def build_go() -> Command:
    run("go", "build", "-o", WORK / "go", "./internal/cost", directory=ROOT / "clients/go")
    return [WORK / "go"]


@functools.cache
def build_python() -> Command:
    run(sys.executable, "-m", "venv", WORK / "python")
    run(WORK / "python/bin/pip", "install", "--quiet", "aetcd==1.0.0", ROOT / "clients/python")
    return [WORK / "python/bin/python", ROOT / "clients/python/tests/cost.py"]


@functools.cache
def build_typescript() -> Command:
    client, work = ROOT / "clients/typescript", WORK / "typescript"
    quiet = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
    if not (client / "node_modules").exists():
        run("npm", "ci", *quiet, directory=client)
    run("npm", "run", "--silent", "prepack", directory=client)
    run("npm", "install", *quiet, "--prefix", work, "etcd3@1.1.2", client)
    return ["node", shutil.copy(client / "test/cost.mjs", work)]


@functools.cache
def build_cpp() -> Command:
    options = ["-DCMAKE_BUILD_TYPE=Release", "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=0"]
    run("cmake", "-G", "Ninja", "-S", "clients/cpp/tests/cost", "-B", WORK / "cpp", *options)
    run("cmake", "--build", WORK / "cpp", "-j", "2")
    return [WORK / "cpp/cost"]


def build_http() -> Command:
    return [sys.executable, "-B", Path(__file__).with_name("http_load.py")]


@dataclass(frozen=True)
class Interface:
    title: str
    build: Callable[[], Command] | None
    """Builds the load program. The command line has none."""
    ours: str = "ours"
    """The argument of the load program for ConcordKV."""
    warm_up_seconds: float = 0.1

    def start_ours(self) -> Caller:
        if not self.build:
            return Commands(CONCORD)
        return LoadProgram([*self.build(), self.ours], selects_keyspace=self.ours != "usual")

    def start_usual(self, etcd: Path) -> Caller:
        if not self.build:
            return Commands(etcd.with_name("etcdctl"))
        return LoadProgram([*self.build(), "usual"], selects_keyspace=False)


INTERFACES = {
    # The first column also warms the server up.
    "grpc": Interface("gRPC", build_go, ours="usual", warm_up_seconds=2),
    "http": Interface("HTTP", build_http, ours="usual", warm_up_seconds=1),
    "cli": Interface("CLI", None, warm_up_seconds=0),
    "java": Interface("Java", build_java, warm_up_seconds=1.5),
    "go": Interface("Go", build_go),
    "python": Interface("Python", build_python),
    "python-blocking": Interface("Python, blocking", build_python, ours="blocking"),
    "typescript": Interface("TypeScript", build_typescript, warm_up_seconds=0.7),
    "cpp": Interface("C++", build_cpp),
}
