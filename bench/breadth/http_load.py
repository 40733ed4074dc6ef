"""The load program for the HTTP gateway. features.py describes its input."""

import sys
import time
from collections.abc import Callable
from contextlib import closing

from gateway import Gateway, Json, encoded, pair, prefix

VALUE = "v" * 200


class Loads:
    def __init__(self, url: str) -> None:
        self._url, self._gateway = url, Gateway(url)
        self._call = self._gateway.call

    def put(self, _: int, size: int) -> None:
        self._call("kv/put", pair(f"value/{size}", "v" * size))

    def get(self, _: int, size: int) -> None:
        self._call("kv/range", {"key": encoded(f"value/{size}")})

    def scan(self, _: int, size: int) -> None:
        assert len(self._call("kv/range", prefix(f"scan/{size}/"))["kvs"]) == size

    def delete(self, number: int, size: int) -> None:
        assert int(self._call("kv/deleterange", prefix(f"delete/{number}/"))["deleted"]) >= size

    def txn(self, _: int, size: int) -> None:
        missing = {"key": encoded("txn/{t}/absent"), "target": "VERSION", "version": 0}
        puts = [{"request_put": pair(f"txn/{{t}}/{n}", VALUE)} for n in range(size)]
        assert self._call("kv/txn", {"compare": [missing], "success": puts})["succeeded"]

    def add(self, _: int, size: int) -> None:
        self._gateway.commit([{"add": {"key": encoded(f"counter/{n}"), "delta": 1}} for n in range(size)])

    def lease(self, _: int, size: int) -> None:
        lease = self._call("lease/grant", {"TTL": 60})["ID"]
        for n in range(size):
            self._call("kv/put", pair(f"leased/{n}", VALUE) | {"lease": lease})
        self._call("lease/revoke", {"ID": lease})

    def lock(self, _: int, __: int) -> None:
        lease = self._call("lease/grant", {"TTL": 60})["ID"]
        held = self._call("lock/lock", {"name": encoded("lock/{t}"), "lease": lease})
        self._call("lock/unlock", {"key": held["key"]})
        self._call("lease/revoke", {"ID": lease})

    def search(self, _: int, size: int) -> None:
        request: Json = {"query": {"index": "documents", "text": "common"}, "limit": size}
        assert len(self._call("concordkv/indexes/search", request)["hits"]) == size

    def append(self, _: int, size: int) -> None:
        point = {"name": "load", "times": [time.time_ns() // 1_000_000], "values": [1.5]}
        self._call("concordkv/series/append", {"series": [point | {"labels": {"host": str(n)}} for n in range(size)]})

    def series(self, _: int, size: int) -> None:
        self._call("concordkv/series/range", {"selector": f'stored{{points="{size}"}}'})

    def watch(self, count: int, size: int) -> None:
        with closing(Gateway(self._url)) as gateway:
            lines = gateway.open("watch", {"create_request": {"key": encoded(f"value/{size}")}})
            lines.readline()
            print("ready", flush=True)
            while count > 0:
                count -= lines.readline().count(b'"kv"')


def main() -> None:
    for line in sys.stdin:
        name, first, second = line.split()
        if name == "use":
            loads = Loads(first)
        elif name == "watch":
            loads.watch(int(first), int(second))
        elif hasattr(loads, name):
            step: Callable[[int, int], None] = getattr(loads, name)
            for number in range(int(first)):
                step(number, int(second))
        else:
            print("none", flush=True)
            continue
        print("done", flush=True)


if __name__ == "__main__":
    main()
