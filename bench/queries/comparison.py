"""A cluster for the comparisons, and the table of their results."""

import base64
import contextlib
import http.client
import json
import os
import socket
import statistics
import subprocess
import sys
import sysconfig
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
WORK = ROOT / "bench/target/queries"
PACKAGES = Path(sysconfig.get_path("purelib"))
ROUNDS = int(os.environ.get("ROUNDS") or 10)
BATCH = 1000

# The process of each server, by the name of its log.
PIDS: dict[str, int] = {}

Json = dict[str, Any]


class Keyspace:
    """A new keyspace whose keys end with the numbers of rows. It uses the JSON gateway."""

    def __init__(self, port: int, name: str, *options: str) -> None:
        self.port = port
        self.name = name
        self.connection = http.client.HTTPConnection("127.0.0.1", port)
        self.concord("keyspace", "create", name, *options)

    def concord(self, *words: str) -> None:
        options = [f"--endpoints=127.0.0.1:{self.port}", "--command-timeout=60s"]
        subprocess.run([ROOT / "bin/concord", *options, *words], check=True, stdout=subprocess.DEVNULL)

    def call(self, path: str, request: Json) -> Json:
        self.connection.request("POST", f"/v3/{path}?keyspace={self.name}", json.dumps(request).encode())
        response = self.connection.getresponse()
        answer: Json = json.load(response)
        if response.status != 200:
            sys.exit(f"{path} failed: {answer}")
        return answer

    def load(self, values: Sequence[str], *fields: str) -> float:
        """Writes the rows, and returns the seconds for building their index. A tag keeps each batch in one shard."""
        for first in range(0, len(values), BATCH):
            rows = enumerate(values[first : first + BATCH], first)
            puts = [{"key": encode(f"{{{first}}}{row}"), "value": encode(value)} for row, value in rows]
            self.call("kv/txn", {"success": [{"request_put": put} for put in puts]})
        self.connection.close()
        start = time.perf_counter()
        self.concord(f"--keyspace={self.name}", "index", "create", "rows", *fields)
        return time.perf_counter() - start

    def query(self, method: str, query: Json, **request: object) -> Json:
        return self.call(f"concordkv/indexes/{method}", {"query": {"index": "rows", **query}, **request})

    def rows(self, query: Json) -> set[int]:
        """The numbers of all matching rows."""
        found: set[int] = set()
        page: Json = {"next": ""}
        while "next" in page:
            page = self.query(
                "search", query, order=[{"field": "$key"}], limit=1000, keys_only=True, after=page["next"]
            )
            found.update(map(row_of, page.get("hits", [])))
        return found


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def row_of(hit: Json) -> int:
    return int(base64.b64decode(hit["kv"]["key"]).partition(b"}")[2])


@contextlib.contextmanager
def running(command: Sequence[object], ready: Callable[[], bool], log: str, user: str | None = None) -> Iterator[None]:
    """Runs a server, whose output goes to a file."""
    with (
        open(WORK / log, "w") as out,
        subprocess.Popen(list(map(str, command)), stdout=out, stderr=out, user=user, cwd="/") as process,
    ):
        PIDS[log] = process.pid
        try:
            while not ready():
                if process.poll() is not None:
                    sys.exit(f"a server has ended: see {WORK / log}")
                time.sleep(0.1)
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def cluster(default_members: int = 3) -> Iterator[int]:
    """Runs the members, and yields the client port of one."""
    count = int(os.environ.get("MEMBERS") or default_members)
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(2 * count)]
    urls = [f"http://127.0.0.1:{port}" for port in ports]

    def healthy() -> bool:
        with (
            contextlib.suppress(OSError),
            contextlib.closing(http.client.HTTPConnection("127.0.0.1", ports[0])) as probe,
        ):
            probe.request("GET", "/health")
            return probe.getresponse().status == 200
        return False

    with tempfile.TemporaryDirectory(dir=WORK) as data, contextlib.ExitStack() as stack:
        for i in range(count):
            settings = {
                "name": f"m{i}",
                "data-dir": f"{data}/{i}",
                "listen-client-urls": urls[i],
                "advertise-client-urls": urls[i],
                "listen-peer-urls": urls[count + i],
                "initial-advertise-peer-urls": urls[count + i],
                "initial-cluster": ",".join(f"m{each}={urls[count + each]}" for each in range(count)),
                "max-txn-ops": BATCH,
            }
            command = [ROOT / "bin/concord", "server", *(f"--{name}={value}" for name, value in settings.items())]
            stack.enter_context(running(command, healthy if i == count - 1 else lambda: True, f"m{i}.log"))
        yield ports[0]


def median_millis[Case](cases: Sequence[Case], run: Callable[[Case], object]) -> float:
    """The first half of the rounds warms up."""
    seconds = []
    for case in list(cases) * ROUNDS:
        start = time.perf_counter()
        run(case)
        seconds.append(time.perf_counter() - start)
    return 1000 * statistics.median(seconds[len(seconds) // 2 :])


class Report:
    """Prints a table in Markdown."""

    def __init__(self, data: str, peer: str) -> None:
        self.failed = False
        print(f"\n| {data} | answers | ConcordKV | {peer} |\n|---|---|---|---|")

    def built(self, title: str, own_seconds: float, peer_seconds: float) -> None:
        print(f"| {title} | | {own_seconds:.1f} s | {peer_seconds:.1f} s |", flush=True)

    def row(self, title: str, compared: str, wrong: int, own_millis: float, peer_millis: float) -> None:
        self.failed |= wrong > 0
        verdict = f"{wrong} DIFFERENT of" if wrong else "equal:"
        print(f"| {title} | {verdict} {compared} | {own_millis:.2f} ms | {peer_millis:.2f} ms |", flush=True)
