"""Measures the CPU time and the memory of each feature through each interface, beside etcd and its usual clients.

docs/internals/cluster-benchmarks.md describes the variables and the method.
"""

import atexit
import os
import sys
from collections.abc import Collection
from pathlib import Path

import bulk
import calls
from features import CALLS
from programs import INTERFACES
from table import Table


def chosen(variable: str, known: Collection[str]) -> list[str]:
    names = os.environ.get(variable, "").replace(",", " ").split() or list(known)
    if unknown := [name for name in names if name not in known]:
        sys.exit(f"{variable} has the unknown name {unknown[0]}; choose from: {' '.join(known)}")
    return names


def main() -> None:
    features, interfaces = chosen("FEATURES", [*CALLS, *bulk.STEPS]), chosen("INTERFACES", INTERFACES)
    etcd = Path(os.environ["ETCD"]).absolute()
    for program in (etcd, etcd.with_name("etcdctl"), etcd.with_name("etcdutl")):
        if not os.access(program, os.X_OK):
            sys.exit(f"{program} is missing; without ETCD=, `make bench-breadth` builds all three programs of etcd")
    table = Table([INTERFACES[name].title for name in interfaces])
    atexit.register(table.print)  # A failure keeps the figures so far.
    if selected := [CALLS[name] for name in features if name in CALLS]:
        calls.measure(table, selected, [INTERFACES[name] for name in interfaces], etcd)
    if "cli" in interfaces and (steps := [name for name in features if name in bulk.STEPS]):
        bulk.measure(table, steps, etcd)


main()
