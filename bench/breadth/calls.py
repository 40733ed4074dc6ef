"""Measures the features that take single calls, on warm servers."""

import os
import statistics
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

from callers import Caller, LoadProgram
from features import Feature, text
from gateway import Gateway, pair
from programs import Interface
from servers import MEMBER, SHARDS, Server, Store
from table import CPU, MEMORY, Cost, Row, Table

ROUNDS = int(os.environ.get("ROUNDS") or 3)
ROUND_SECONDS = float(os.environ.get("SECONDS_PER") or 0.15)
MAX_COUNT = 5000
KEYSPACES = ("sharded", "series", "sharded-series")


class Load:
    """One feature of one size, from one caller to one keyspace."""

    def __init__(self, caller: Caller, store: Store, feature: Feature, size: int) -> None:
        self._caller, self._store, self._feature, self._size = caller, store, feature, size
        self._count = 1

    def warm_up(self, seconds: float) -> bool:
        """Also finds the count of a round. Returns whether the caller has the feature."""
        end = time.monotonic() + seconds
        for _ in range(3 if seconds else 1):
            if not self.round():
                return False
        while time.monotonic() < end:
            self.round()
        return True

    def round(self) -> Cost | None:
        """Returns the CPU microseconds of one operation."""
        count, server = self._count, self._store.server
        self._caller.use(self._store)
        self._feature.refill(self._store, count, self._size)
        started, before = time.monotonic(), server.warm_cpu_nanos()
        nanos = self._caller.repeat(self._feature.name, count, self._size, self._write)
        if nanos is None:
            return None
        cost = Cost(nanos / count / 1000, (server.warm_cpu_nanos() - before) / count / 1000)
        if isinstance(self._caller, LoadProgram):
            fitting = count * ROUND_SECONDS / (time.monotonic() - started)
            self._count = max(1, round(min(fitting, 10 * count, MAX_COUNT)))
        return cost

    def _write(self) -> None:
        request = pair(f"value/{self._size}", text(self._size))
        with closing(Gateway(self._store.port)) as gateway:
            for _ in range(self._count):
                gateway.call("kv/put", request)


def median(costs: list[Cost | None]) -> Cost | None:
    measured = [each for each in costs if each]
    return Cost(*map(statistics.median, zip(*measured, strict=True))) if measured else None


def idle_watches(caller: Caller, store: Store, count: int) -> Cost | None:
    """Returns the MiB that the watches add to a new caller and to the server."""
    with closing(caller):
        caller.use(store)
        if not isinstance(caller, LoadProgram) or caller.repeat("idle", 1, 1, lambda: None) is None:
            return None
        before = caller.mib("VmRSS")
        caller.repeat("idle", count, 1, lambda: None)
        time.sleep(1)
        return Cost(caller.mib("VmRSS") - before, None)


def measure(table: Table, features: list[Feature], interfaces: list[Interface], etcd: Path) -> None:
    with ExitStack() as stack:
        ours = stack.enter_context(closing(Server(MEMBER, keyspaces=KEYSPACES)))
        theirs = Store(stack.enter_context(closing(Server(etcd))))
        ours.create_sharded("sharded")
        ours.concord("series", "create", "series")
        ours.concord("series", "create", "sharded-series", f"--shards={SHARDS}")

        def stores(feature: Feature) -> tuple[Store, Store]:
            names = ("series", "sharded-series") if feature.of_series else ("default", "sharded")
            return Store(ours, names[0]), Store(ours, names[1])

        for feature in features:
            for store in (*stores(feature), *([theirs] if feature.in_etcd else [])):
                for size in feature.sizes:
                    feature.prepare(store, size)
        for interface in interfaces:
            with closing(interface.start_ours()) as caller, closing(interface.start_usual(etcd)) as usual:
                for feature in features:
                    print(f"{interface.title}: {feature.name}", file=sys.stderr)
                    if feature.name == "idle":
                        reference = idle_watches(interface.start_usual(etcd), theirs, feature.sizes[0])
                        for store in stores(feature):
                            cost = idle_watches(interface.start_ours(), store, feature.sizes[0])
                            row = Row(feature.name, feature.sizes[0], feature.unit, store.sharded, MEMORY)
                            table.add(row, interface.title, cost, reference)
                    else:
                        # etcd's STM does not work across shards.
                        across = feature.name != "transaction" or interface.ours != "usual"
                        for store in stores(feature)[: 2 if across else 1]:
                            compare(table, interface, feature, (caller, store), (usual, theirs))
                peaks = Cost(caller.peak_mib(), ours.mib("VmHWM")), Cost(usual.peak_mib(), theirs.server.mib("VmHWM"))
                table.add(Row("all calls", 0, "", False, MEMORY), interface.title, *peaks)


def compare(
    table: Table, interface: Interface, feature: Feature, ours: tuple[Caller, Store], theirs: tuple[Caller, Store]
) -> None:
    """Alternates between both systems. Shards are compared with the same etcd, which has been measured before."""
    sharded = ours[1].sharded
    for size in feature.sizes:
        loads = [Load(*ours, feature, size)]
        if feature.in_etcd and not sharded:
            loads.append(Load(*theirs, feature, size))
        seconds = interface.warm_up_seconds / (1 if size == feature.sizes[0] else 4)
        if not loads[0].warm_up(seconds):
            continue
        loads[1:] = [each for each in loads[1:] if each.warm_up(seconds)]
        rounds = [[each.round() for each in loads] for _ in range(ROUNDS)]
        row = Row(feature.name, size, feature.unit, sharded, CPU)
        table.add(row, interface.title, *(median(list(costs)) for costs in zip(*rounds, strict=True)))
