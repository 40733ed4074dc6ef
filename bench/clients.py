"""Measures what our clients cost in their own process, beside the usual etcd client of each language.

The arguments name the rows; the default is all. COUNT is the number of calls in a round, and ROUNDS their number.
Each language has a load program that takes `ours` or `usual` and an endpoint, and obeys lines on its input:

    put N, get N   makes N sequential calls for the key `bench`, with 256 bytes
    watch N        watches that key, prints `ready`, and reads N events
    idle N         opens N more watches for other keys, and keeps them

It prints `done` after each line. This program reads CPU time, memory and threads from Linux.
"""

import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
WORK = ROOT / "target/bench-clients"
COUNT = int(os.environ.get("COUNT") or 3000)
ROUNDS = int(os.environ.get("ROUNDS") or 3)
WATCHES = 10_000
LOADS = ("put", "get", "watch")

Command = list[str | Path]


def run(*command: str | Path, directory: Path = ROOT) -> None:
    subprocess.run(command, cwd=directory, stdout=sys.stderr, check=True)


def build_java() -> Command:
    jdk = subprocess.check_output(ROOT / "bin/find-jdk", text=True).strip()
    target = ROOT / "testing/system/target"
    path = f"{target}/test-classes:{(target / 'test-classpath').read_text().strip()}"
    memory = ["-XX:+UseSerialGC", "-Xms32m", "-Xmn8m", "-XX:-UseDynamicNumberOfCompilerThreads"]
    access = ["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"]
    return [f"{jdk}/bin/java", *memory, *access, "-cp", path, "io.concordkv.cli.programs.ClientCost"]


def build_go() -> Command:
    run("go", "build", "-o", WORK / "go", "./internal/cost", directory=ROOT / "clients/go")
    return [WORK / "go"]


def build_python() -> Command:
    run(sys.executable, "-m", "venv", WORK / "python")
    run(WORK / "python/bin/pip", "install", "--quiet", "aetcd==1.0.0", ROOT / "clients/python")
    return [WORK / "python/bin/python", ROOT / "clients/python/tests/cost.py"]


def build_typescript() -> Command:
    client, work = ROOT / "clients/typescript", WORK / "typescript"
    quiet = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
    if not (client / "node_modules").exists():
        run("npm", "ci", *quiet, directory=client)
    run("npm", "run", "--silent", "prepack", directory=client)
    run("npm", "install", *quiet, "--prefix", work, "etcd3@1.1.2", client)
    return ["node", shutil.copy(client / "test/cost.mjs", work)]


def build_cpp() -> Command:
    options = ["-DCMAKE_BUILD_TYPE=Release", "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=0"]
    run("cmake", "-G", "Ninja", "-S", "clients/cpp/tests/cost", "-B", WORK / "cpp", *options)
    run("cmake", "--build", WORK / "cpp", "-j", "2")
    return [WORK / "cpp/cost"]


@dataclass(frozen=True)
class Language:
    title: str
    usual: str
    build: Callable[[], Command]
    warm_up: int = 1000
    ours: str = "ours"


LANGUAGES = {
    "java": Language("Java", "jetcd", build_java, warm_up=15_000),
    "go": Language("Go", "clientv3", build_go),
    "python": Language("Python, asyncio", "aetcd", build_python),
    "python-blocking": Language("Python, blocking", "aetcd", build_python, ours="blocking"),
    "typescript": Language("TypeScript", "etcd3", build_typescript, warm_up=5000),
    "cpp": Language("C++", "gRPC stubs", build_cpp),
}


class Program:
    """A running load program."""

    def __init__(self, command: Command) -> None:
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._files = Path(f"/proc/{self._process.pid}")

    def ask(self, load: str, count: int, answer: str = "done") -> None:
        print(load, count, file=self._process.stdin, flush=True)
        self.expect(answer)

    def expect(self, answer: str) -> None:
        assert self._process.stdout
        if (line := self._process.stdout.readline().strip()) != answer:
            raise RuntimeError(f"a load program printed {line!r} instead of {answer!r}")

    def cpu_nanos(self) -> int:
        """The CPU time of all threads, also of those that ended, but not of the JVM's compilers."""
        clock = ~self._process.pid << 3 | 2  # What clock_getcpuclockid(3) returns on Linux.
        compiling = 0
        for task in (self._files / "task").iterdir():
            try:
                if "CompilerThre" in (task / "comm").read_text():
                    compiling += int((task / "schedstat").read_text().split()[0])
            except FileNotFoundError, ProcessLookupError:
                continue  # The thread ended, so it was no compiler.
        return time.clock_gettime_ns(clock) - compiling

    def status(self, name: str) -> int:
        lines = (self._files / "status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(name + ":"))

    def close(self) -> None:
        self._process.kill()
        self._process.wait()


def cpu_micros(program: Program, writer: Program, load: str, count: int) -> float:
    before = program.cpu_nanos()
    if load == "watch":
        program.ask(load, count, "ready")
        writer.ask("put", count)
        program.expect("done")
    else:
        program.ask(load, count)
    return (program.cpu_nanos() - before) / count / 1000


def idle_watches(command: Command) -> str:
    with closing(Program(command)) as program:
        program.ask("idle", 1)
        memory, threads = program.status("VmRSS"), program.status("Threads")
        program.ask("idle", WATCHES)
        time.sleep(2)
        return f"{(program.status('VmRSS') - memory) / 1024:.0f} MiB, {program.status('Threads') - threads} threads"


def row(language: Language, endpoint: str) -> str:
    command = language.build()
    cells = [language.title, language.usual]
    with (
        closing(Program([*command, language.ours, endpoint])) as ours,
        closing(Program([*command, "usual", endpoint])) as usual,
    ):
        for load in LOADS:

            def both(count: int, load: str = load) -> tuple[float, float]:
                return cpu_micros(ours, usual, load, count), cpu_micros(usual, ours, load, count)

            both(language.warm_up)
            rounds = [both(COUNT) for _ in range(ROUNDS)]
            ratio = statistics.median(our / their for our, their in rounds)
            cells.append(f"{ratio:.2f} ({statistics.median(our for our, _ in rounds):.0f} µs)")
    cells.append(idle_watches([*command, language.ours, endpoint]))
    return f"| {' | '.join(cells)} |"


def free_url() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"http://127.0.0.1:{listener.getsockname()[1]}"


@contextmanager
def member() -> Iterator[str]:
    client, peer = free_url(), free_url()
    with tempfile.TemporaryDirectory() as data, (WORK / "member.log").open("w") as log:
        flags = [f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}"]
        flags += [f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}", f"--data-dir={data}/d"]
        with subprocess.Popen([ROOT / "bin/etcd", *flags], stdout=log, stderr=log) as process:
            try:
                put: Command = [ROOT / "bin/concord", f"--endpoints={client}", "put", "bench", "first"]
                while subprocess.run(put, capture_output=True).returncode:
                    if process.poll() is not None:
                        sys.exit(f"the member stopped; see {log.name}")
                yield client
            finally:
                process.kill()


def main() -> None:
    names = sys.argv[1:] or list(LANGUAGES)
    if unknown := set(names) - LANGUAGES.keys():
        sys.exit(f"unknown language {min(unknown)}; choose from: {' '.join(LANGUAGES)}")
    WORK.mkdir(parents=True, exist_ok=True)
    with member() as endpoint:
        print(f"| client | beside | put | get | watch event | {WATCHES:,} idle watches add |")
        print("|---|---|---:|---:|---:|---:|")
        for name in names:
            print(row(LANGUAGES[name], endpoint), flush=True)


if __name__ == "__main__":
    main()
