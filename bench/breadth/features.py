"""The features that take single calls, and the data that each one needs.

A load program takes the argument `ours` or `usual`, and obeys the lines on its input. It prints `done` after each line,
or `none` if its client lacks the feature. `use URL KEYSPACE` opens a new client; `default` selects no keyspace.
`FEATURE COUNT SIZE` repeats an operation COUNT times, one after the other. Values have 200 bytes, unless stated here.

    put          writes SIZE bytes to the key `value/SIZE`
    get          reads that key
    scan         reads all SIZE keys with the prefix `scan/SIZE/`
    delete       deletes the SIZE keys with the prefix `delete/N/`, where N counts the repetitions from 0
    txn          if `txn/{t}/absent` is missing, writes the SIZE keys `txn/{t}/N`, in one `Txn`
    transaction  reads and writes the SIZE keys `account/N`, one after the other, in one transaction
    add          adds 1 to the SIZE keys `counter/N`: with one call, or in one transaction if there are several
    watch        watches `value/SIZE`, prints `ready`, and reads COUNT events
    idle         opens one more watch of a new key below `idle/`, and keeps it
    lease        grants a lease of 60 s, writes the SIZE keys `leased/N` with it, and revokes it
    lock         acquires and releases the lock `lock/{t}`, with a lease of its own
    search       reads the first SIZE hits for the word `common` in the index `documents`
    append       appends a point at the current time to each of the SIZE series `load{host="N"}`
    series       reads the SIZE points of the series `stored{points="SIZE"}`
"""

import json
import random
import time
from collections.abc import Callable, Iterable
from contextlib import closing
from dataclasses import dataclass

from gateway import Gateway
from servers import Store

_RANDOM = random.Random()
_WORDS = ["".join(_RANDOM.choices("abcdefghijklmnopqrstuvwxyz", k=_RANDOM.randint(3, 9))) for _ in range(5000)]


def text(size: int) -> str:
    """Returns random words. Each run has new ones."""
    return " ".join(_RANDOM.choices(_WORDS, k=size // 4 + 1))[:size]


def store_all(store: Store, pairs: Iterable[tuple[str, str]]) -> None:
    with closing(Gateway(store.port)) as gateway:
        gateway.put_all(pairs, store.sharded)


def _store_value(store: Store, size: int) -> None:
    store_all(store, [(f"value/{size}", text(size))])


def _store_range(store: Store, size: int) -> None:
    store_all(store, ((f"scan/{size}/{n}", text(200)) for n in range(size)))


def _store_doomed(store: Store, count: int, size: int) -> None:
    store_all(store, ((f"delete/{n}/{key}", text(200)) for n in range(count) for key in range(size)))


def _store_documents(store: Store, size: int) -> None:
    if size == CALLS["search"].sizes[0]:
        store_all(store, ((f"document/{n}", json.dumps({"about": f"common {text(180)}"})) for n in range(2000)))
        declaration = ("documents", "--prefix=document/", "--text=about")
        store.server.concord(f"--keyspace={store.keyspace}", "index", "create", *declaration)


def _store_points(store: Store, size: int) -> None:
    now = int(time.time())
    times, values = [(now - size + n) * 1000 for n in range(size)], [_RANDOM.random() for _ in range(size)]
    series = {"name": "stored", "labels": {"points": str(size)}, "times": times, "values": values}
    with closing(Gateway(store.port)) as gateway:
        gateway.call("concordkv/series/append", {"series": [series]})


@dataclass(frozen=True)
class Feature:
    name: str
    unit: str
    sizes: tuple[int, ...]
    """The second size is ten times the first."""
    in_etcd: bool = True
    of_series: bool = False
    prepare: Callable[[Store, int], None] = lambda store, size: None
    """Runs once for each size."""
    refill: Callable[[Store, int, int], None] = lambda store, count, size: None
    """Runs before each round."""


CALLS = {
    each.name: each
    for each in (
        Feature("put", "B", (700, 7000)),
        Feature("get", "B", (700, 7000), prepare=_store_value),
        Feature("scan", "keys", (300, 3000), prepare=_store_range),
        Feature("delete", "keys", (7, 70), refill=_store_doomed),
        Feature("txn", "keys", (6, 60)),
        Feature("transaction", "keys", (2, 20)),
        Feature("add", "keys", (1, 10), in_etcd=False),
        Feature("watch", "B", (700, 7000)),
        Feature("idle", "watches", (10_000,)),
        Feature("lease", "keys", (1, 10)),
        Feature("lock", "lock", (1,)),
        Feature("search", "hits", (10, 100), in_etcd=False, prepare=_store_documents),
        Feature("append", "points", (30, 300), in_etcd=False, of_series=True),
        Feature("series", "points", (300, 3000), in_etcd=False, of_series=True, prepare=_store_points),
    )
}
