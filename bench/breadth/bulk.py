"""Measures the commands that move all keys, on new members. The JVM's compilers count here."""

import json
import os
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from pathlib import Path

from features import store_all, text
from gateway import Gateway
from processes import WORK, Command, Usage, run
from servers import MEMBER, PATIENCE_SECONDS, Server, Store, free_url
from table import CPU_MILLIS, MEMORY, Cost, Row, Table

STEPS = ("import", "export", "backup", "restore", "standby")
KEYS = int(os.environ.get("COUNT") or 60_000)
VALUE_BYTES = 900

type Costs = dict[str, tuple[Cost, Cost]]
"""The CPU milliseconds and the peak MiB of each step."""


def cost_of(step: Callable[[], Usage], *servers: Server) -> tuple[Cost, Cost]:
    before = sum(each.cpu_nanos() for each in servers)
    usage = step()
    nanos = sum(each.cpu_nanos() for each in servers) - before
    peak = max((each.mib("VmHWM") for each in servers), default=None)
    return Cost(usage.cpu_nanos / 1e6, nanos / 1e6 if servers else None), Cost(usage.peak_mib, peak)


def follow(standby: Server) -> Usage:
    usage, deadline = standby.concord("standby", "follow", "primary"), time.monotonic() + 10 * PATIENCE_SECONDS
    with closing(Gateway(standby.url)) as gateway:
        while not (status := gateway.call("concordkv/standby/status", {})).get("complete"):
            if time.monotonic() > deadline:
                sys.exit(f"the standby has no copy: {status}")
            time.sleep(0.2)
    return usage


def start_pair(stack: ExitStack) -> tuple[Server, Server]:
    """Returns a primary, and its future standby. A new cluster serves only after its peer has responded."""
    urls = free_url(), free_url()
    primary = stack.enter_context(closing(Server(MEMBER, f"--peer-cluster=standby={urls[1]}", url=urls[0])))
    standby = stack.enter_context(closing(Server(MEMBER, f"--peer-cluster=primary={urls[0]}", url=urls[1])))
    primary.await_start()
    return primary, standby


def measure_ours(steps: list[str], rows: Path, sharded: bool) -> Costs:
    costs: Costs = {}
    keyspace, backups = f"--keyspace={'sharded' if sharded else 'default'}", rows.with_name(f"backups-{sharded}")
    with ExitStack() as stack:
        source, standby = (
            start_pair(stack) if "standby" in steps else (stack.enter_context(closing(Server(MEMBER))), None)
        )
        if sharded:
            source.create_sharded("sharded")
        costs["import"] = cost_of(lambda: source.concord(keyspace, "import", rows, "row/{id}"), source)
        if "export" in steps:
            costs["export"] = cost_of(lambda: source.concord(keyspace, "export"), source)
        if "backup" in steps or "restore" in steps:
            costs["backup"] = cost_of(lambda: source.concord("backup", "save", backups, "--yes"), source)
        if "restore" in steps:
            with closing(Server(MEMBER)) as empty:
                costs["restore"] = cost_of(lambda: empty.concord("backup", "restore", backups), empty)
        if standby:
            costs["standby"] = cost_of(lambda: follow(standby), source, standby)
    return costs


def measure_etcd(etcd: Path, rows: Path) -> Costs:
    with closing(Server(etcd)) as source, (WORK / "commands.log").open("a") as log, rows.open() as lines:
        store_all(Store(source), ((f"row/{number}", line) for number, line in enumerate(lines)))
        etcdctl: Command = [etcd.with_name("etcdctl"), f"--endpoints={source.url}", "--command-timeout=1m"]
        saved = rows.with_name("snapshot")
        restore: Command = [etcd.with_name("etcdutl"), "snapshot", "restore", saved, f"--data-dir={saved}.d"]
        return {
            "export": cost_of(lambda: run([*etcdctl, "get", "--prefix", "", "-w", "json"]), source),
            "backup": cost_of(lambda: run([*etcdctl, "snapshot", "save", saved], errors=log), source),
            "restore": cost_of(lambda: run(restore, errors=log)),
        }


def measure(table: Table, steps: list[str], etcd: Path) -> None:
    WORK.mkdir(parents=True, exist_ok=True)
    for keys in (KEYS // 10, KEYS):
        with tempfile.TemporaryDirectory(dir=WORK) as directory:
            rows = Path(directory, "rows.jsonl")
            # The peak memory of a command is at least that of this process, so it never holds all rows.
            with rows.open("w") as file:
                file.writelines(json.dumps({"id": n, "about": text(VALUE_BYTES)}) + "\n" for n in range(keys))
            reference = measure_etcd(etcd, rows)
            for sharded in (False, True):
                print(f"CLI: {', '.join(steps)} of {keys:,} keys", file=sys.stderr)
                costs = measure_ours(steps, rows, sharded)
                for step in steps:
                    for index, figure in enumerate((CPU_MILLIS, MEMORY)):
                        theirs = reference[step][index] if step in reference else None
                        table.add(Row(step, keys, "keys", sharded, figure), "CLI", costs[step][index], theirs)
