"""Lets a Prometheus write the same samples to a member and to a second Prometheus, and compares their costs.

SERIES lists the sizes, and MINUTES is the length of each run. It needs Linux.
"""

import contextlib
import http.server
import os
import random
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from comparison import PIDS, cluster
from series import OPENER, post, prometheus, promql, series

SIZES = [int(each) for each in (os.environ.get("SERIES") or "9000 90000").split()]
SECONDS = 60 * float(os.environ.get("MINUTES") or 20)
HOST_SERIES = 1000
PERIODS = 4
QUERIES = ['{instance="host-1:9100"}', "node_metric_7_total", "sum by (mode) (rate(node_metric_8_total[1m]))"]


class Exporter(http.server.BaseHTTPRequestHandler):
    """Stands for all hosts. Half of the series are constant, 30% count, and 20% have fractions."""

    def do_GET(self) -> None:
        now = time.time() % 1e7
        lines = []
        for i in range(HOST_SERIES):
            grown = (now + random.random()) * (i + 1)
            value = i if i % 10 < 5 else int(grown) if i % 10 < 8 else round(grown / 100, 2)
            lines.append(f'node_metric_{i // 4}_total{{device="nvme{i % 2}n1",mode="mode{i % 4}"}} {value}\n')
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write("".join(lines).encode())

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def exporter() -> Iterator[int]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exporter) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_port
        server.shutdown()


def counter(port: int, name: str, receiver: str) -> float:
    """A metric of the sender's queue for one receiver."""
    with OPENER.open(f"http://127.0.0.1:{port}/metrics") as response:
        lines = response.read().decode().splitlines()
    prefix = f'prometheus_remote_storage_{name}{{remote_name="{receiver}"'
    return next(float(line.split()[-1]) for line in lines if line.startswith(prefix))


def usage(sender: int, receiver: str) -> list[float]:
    """Samples, CPU in microseconds, bytes passed to the kernel (also for sockets), and bytes of dirtied pages."""
    process = Path(f"/proc/{PIDS[receiver + '.log']}")
    ticks = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:13]))
    io = dict(line.split(": ") for line in (process / "io").read_text().splitlines())
    micros = 1e6 * ticks / os.sysconf("SC_CLK_TCK")
    samples = counter(sender, "samples_total", receiver) - counter(sender, "samples_retried_total", receiver)
    return [samples, micros, int(io["wchar"]), int(io["write_bytes"])]


def slowest_put(port: int, seconds: float) -> float:
    """Puts a key in the default keyspace every 2 seconds. A failure ends the run."""
    slowest = 0.0
    end = time.monotonic() + seconds
    while (start := time.monotonic()) < end:
        post(port, "/v3/kv/put", '{"key": "aw==", "value": "dg=="}')
        slowest = max(slowest, time.monotonic() - start)
        time.sleep(2)
    return slowest


def measure(size: int, member: int, sender: int) -> None:
    print(f"\n| {size:,} series; a sample in ConcordKV / Prometheus | CPU, µs | bytes written ", end="")
    print("| bytes of dirtied pages | slowest put |\n|---|---:|---:|---:|---:|")
    for period in range(1, PERIODS + 1):
        before = {name: usage(sender, name) for name in ("m0", "receiver")}
        slowest = slowest_put(member, SECONDS / PERIODS)
        ours, theirs = ([b - a for a, b in zip(old, usage(sender, name), strict=True)] for name, old in before.items())
        cells = " | ".join(f"{ours[i] / ours[0]:.1f} / {theirs[i] / theirs[0]:.1f}" for i in (1, 2, 3))
        print(f"| until minute {SECONDS * period / PERIODS / 60:g} | {cells} | {1000 * slowest:.0f} ms |", flush=True)


def await_delivery(sender: int, end: int) -> None:
    """A sender that is behind drops the rest of its log when it stops."""
    for receiver in ("m0", "receiver"):
        while counter(sender, "queue_highest_sent_timestamp_seconds", receiver) < end + 20:
            if time.time() > end + 300:
                sys.exit(f"{receiver} does not keep up")
            time.sleep(1)


def run(size: int) -> bool:
    with (
        exporter() as hosts,
        cluster(default_members=1) as member,
        prometheus("receiver", {}, "--web.enable-remote-write-receiver") as peer,
    ):
        series(member, "create", name="metrics")
        url = f"http://127.0.0.1:{member}/api/v1/%s?keyspace=metrics"
        targets = [
            {"targets": [f"127.0.0.1:{hosts}"], "labels": {"instance": f"host-{i}:9100"}}
            for i in range(size // HOST_SERIES)
        ]
        config = {
            "scrape_configs": [{"job_name": "node", "scrape_interval": "15s", "static_configs": targets}],
            "remote_write": [
                {"name": "m0", "url": url % "write", "queue_config": {"retry_on_http_429": True}},
                {"name": "receiver", "url": f"http://127.0.0.1:{peer}/api/v1/write"},
            ],
        }
        with prometheus("writer", config) as sender:
            start = int(time.time())
            measure(size, member, sender)
            end = int(time.time())
            await_delivery(sender, end)
            failed, retried = (counter(sender, f"samples_{kind}_total", "m0") for kind in ("failed", "retried"))
        with prometheus("reader", {"remote_read": [{"url": url % "read", "read_recent": True}]}) as reader:
            ours, theirs = ([promql(port, start, end, each, step=15) for each in QUERIES] for port in (reader, peer))
    equal = ours == theirs and all(theirs)
    verdict = "equal" if equal else "DIFFERENT"
    print("\n| check | failed | retried | query results |\n|---|---:|---:|---|")
    print(f"| all samples | {failed:.0f} | {retried:.0f} | {verdict}: {sum(map(len, theirs)):,} series |")
    return failed > 0 or not equal


if __name__ == "__main__":
    sys.exit(max(map(run, SIZES)))
