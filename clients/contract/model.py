"""The keyspaces in which the calls are compared with a model."""

import functools
import itertools
import re
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from driver import ClientError, Driver
from servers import ETCD, Gateway, Node

COVERED: set[str] = set()
"""The commands and steps that have a case in all layouts."""

_LEAD_REVISIONS = 200
_KEYS_PER_TAG = 600


def covers(*commands: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Declares the commands of a case with the fixture `world`. The case fails unless it sends them all."""
    COVERED.update(commands)

    def checked(case: Callable[..., None]) -> Callable[..., None]:
        @functools.wraps(case)
        def run(**fixtures: Any) -> None:
            used = fixtures["world"].do.used
            used.clear()
            case(**fixtures)
            assert not set(commands) - used, "the case has not sent these commands"

        return run

    return checked


def require_refusal(error: ClientError, advice: str) -> None:
    assert error.code == "KEYSPACE_IS_SHARDED", error
    assert re.search(advice, error.message, re.IGNORECASE), f"the error does not advise {advice}: {error}"


class World:
    """A keyspace with two tags. If it is sharded, the shard of `ahead` has far higher revisions than that of `behind`.

    The layout is `ordinary`, `sharded`, or `split`: one shard that splits after a client has used it.
    """

    do: Driver

    def __init__(self, server: Node, do: Driver, layout: str) -> None:
        self.do, self.sharded, self._server, self._veteran = do, layout != "ordinary", server, ""
        self.name = "" if ETCD else f"model-{layout}"
        if self.sharded:
            self.keyspace = server.create_keyspace(
                self.name, 1 if layout == "split" else 4, partitioning={"input": "TAG"}
            )
        else:
            self.keyspace = server.create_keyspace(self.name, settings={"transactions": True}) if self.name else server
        if layout == "split":
            self._veteran = "veteran"
            do("open", self._veteran, server.endpoint, f"keyspace={self.name}")
            do("transact", self._veteran, "add:used=1")
            assert do("list", self._veteran, "used") == ["used=1"]
            server.split_a_shard(self.name)
        words = [server.word_in_shard(self.name, place) for place in (0, -1)] if self.sharded else ["w0", "w1"]
        self.tags = self.ahead, self.behind = [f"{{{word}}}" for word in words]
        for number in range(_LEAD_REVISIONS):
            self.keyspace.put(f"lead/{self.ahead}", number)
        keys = sorted(f"data/{tag}/{number:03}" for tag in self.tags for number in range(_KEYS_PER_TAG))
        for start in range(0, len(keys), 100):
            self.keyspace.put_all({key: key[-3:] for key in keys[start : start + 100]})
        self.data = [f"{key}={key[-3:]}" for key in keys]
        """The pairs under `data/`: more than one page. Cases add only keys with `~`, and delete them again."""

    def close(self) -> None:
        if self._veteran:
            self.do("close", self._veteran)

    def client(self) -> str:
        """A client that has made no call yet; after a split, the one that has used the single shard."""
        return self._veteran or self.do.open(self._server.endpoint, **({"keyspace": self.name} if self.name else {}))

    def __call__(self, command: str, *words: object) -> list[str]:
        return self.do(command, self.client(), *words)

    def new(self, command: str, *words: object) -> str:
        return self.do.new(command, self.client(), *words)

    def failure(self, command: str, *words: object) -> ClientError:
        return self.do.failure(command, self.client(), *words)

    def keys(self, prefix: str) -> list[str]:
        """One key for each tag, in the order of `tags`."""
        return [f"{prefix}/{tag}/k" for tag in self.tags]

    def write(self, keys: list[str], value: object) -> None:
        """Sets all keys atomically."""
        (Gateway.commit if self.sharded else Gateway.put_all)(self.keyspace, dict.fromkeys(keys, value))

    @contextmanager
    def writer(self, keys: list[str]) -> Iterator[Callable[[], int]]:
        """Keeps setting all keys to the next number, atomically. Yields a function for the last acknowledged one."""
        stop, acknowledged, own = threading.Event(), 0, [*keys]

        def write() -> None:
            nonlocal acknowledged
            for number in itertools.count(1):
                self.write(own, number)
                acknowledged = number
                if stop.wait(0.003 * number):  # it slows down, so that no optimistic transaction starves
                    return

        self.write(keys, 0)
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            try:
                yield lambda: acknowledged
            finally:
                stop.set()
            writing.result()
