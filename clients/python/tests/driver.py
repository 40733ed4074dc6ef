"""The driver of `clients/contract`, for the blocking client."""

import itertools
import random
import signal
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import concordkv as kv
from concordkv import Client, Lock, Options, Put, prefix

KINDS: dict[type[Exception], str] = {
    kv.RejectedError: "refused",
    kv.UnreachableError: "unreachable",
    kv.OutcomeUnknownError: "unknown",
    kv.OverdueError: "timeout",
    TimeoutError: "timeout",
    kv.CompactedError: "compacted",
    kv.LeaseLostError: "lost",
    ValueError: "invalid",
}


class Interrupt(BaseException):
    pass


def seconds(millis: str) -> float:
    return int(millis) / 1000


class Commands:
    """One method for each command. It returns a list of results, one result, or `None`."""

    def __init__(self) -> None:
        self.handles: dict[str, Any] = {}
        self.snapshots: dict[str, tuple[Client, kv.KeyRange, str]] = {}
        self.notifications: dict[str, int] = {}

    def open(self, client: str, endpoints: str, *words: str) -> None:
        given = dict(word.split("=", 1) for word in words)
        options = Options(timeout=seconds(given.get("timeout", "30000")), proxy=given.get("proxy"))
        options["keyspace"], options["user"] = given.get("keyspace", ""), given.get("user", "")
        options["follow_members"] = seconds(given["follow"]) if "follow" in given else None
        calls = itertools.count()

        def hanging() -> str:
            if next(calls) == 0:
                threading.Event().wait()
            return given["password"]

        options["password"] = hanging if "hang" in given else given.get("password", "")
        self.handles[client] = Client(endpoints, **options)

    def close(self, handle: str) -> None:
        self.handles[handle].close()

    def put(self, client: str, key: str, value: str, ttl: str | None = None) -> None:
        self.handles[client].put(key, value, ttl=None if ttl is None else int(ttl))

    def get(self, client: str, key: str) -> object:
        return (pair := self.handles[client].get(key)) and pair.text

    def watch(self, client: str, watch: str, start: str, first: str | None = None) -> None:
        self.handles[watch] = self.handles[client].watch(prefix(start), after=None if first is None else int(first) - 1)

    def snapshot(self, client: str, snapshot: str, start: str) -> None:
        self.snapshots[snapshot] = self.handles[client], prefix(start), self.handles[client].snapshot(prefix(start))

    def scan(self, snapshot: str) -> list[str]:
        client, keys, cursor = self.snapshots[snapshot]
        return [f"{pair.key.decode()}={pair.text}" for pair in client.scan(keys, snapshot=cursor)]

    def resume(self, snapshot: str, watch: str) -> None:
        client, keys, cursor = self.snapshots[snapshot]
        self.handles[watch] = client.watch(keys, after=cursor)

    def next(self, watch: str, limit: str) -> list[str]:
        return [
            f"{event.type}:{event.pair.key.decode()}" + (f"={event.pair.text}" if event.type == "put" else "")
            for event in self.handles[watch].poll(seconds(limit))
        ]

    def lock(self, client: str, lock: str, name: str, ttl: str, limit: str) -> None:
        self.handles[lock] = self.handles[client].lock(name, ttl=int(ttl), timeout=seconds(limit))

    def campaign(self, client: str, lock: str, name: str, value: str, ttl: str, limit: str) -> None:
        self.handles[lock] = self.handles[client].campaign(name, value, ttl=int(ttl), timeout=seconds(limit))

    def queue(self, client: str, lock: str, name: str, ttl: str) -> None:
        waiting: Future[Lock] = Future()
        self.handles[lock] = waiting

        def wait() -> None:
            try:
                waiting.set_result(self.handles[client].lock(name, ttl=int(ttl)))
            except Exception as error:
                waiting.set_exception(error)

        threading.Thread(target=wait, daemon=True).start()

    def granted(self, lock: str, limit: str) -> None:
        if isinstance(waiting := self.handles[lock], Future):
            self.handles[lock] = waiting.result(seconds(limit))

    def held(self, lock: str) -> object:
        return self.handles[lock].held

    def lost(self, lock: str, limit: str) -> bool:
        with suppress(TimeoutError):
            self.handles[lock].wait_ended(seconds(limit))
            return True
        return False

    def token(self, lock: str) -> object:
        return self.handles[lock].fencing_token

    def guarded(self, client: str, lock: str, key: str, value: str) -> object:
        return self.handles[client].batch([Put(key, value)], when=[self.handles[lock].guard]).succeeded

    def leader(self, client: str, name: str) -> object:
        return (pair := self.handles[client].leader(name)) and pair.text

    def observe(self, client: str, name: str, value: str) -> None:
        next(pair for pair in self.handles[client].observe(name) if pair.text == value)

    def contend(self, client: str, name: str, workers: str, rounds: str, limit: str) -> int:
        inside = threading.Lock()

        def work(_: int) -> int:
            successes = 0
            for _round in range(int(rounds)):
                with suppress(TimeoutError), self.handles[client].lock(name, ttl=60, timeout=seconds(limit)):
                    if not inside.acquire(blocking=False):
                        raise RuntimeError("the lock has two holders")
                    time.sleep(0.001)
                    inside.release()
                    successes += 1
            return successes

        with ThreadPoolExecutor(int(workers)) as pool:
            return sum(pool.map(work, range(int(workers))))

    def interrupt(self, client: str, name: str, ttl: str, rounds: str) -> None:
        caller, lease, armed, usual = self.handles[client], int(ttl), False, 0.0

        def raise_if_armed(*_: object) -> None:
            if armed:
                raise Interrupt

        for _ in range(3):
            start = time.monotonic()
            with caller.lock(name, ttl=lease):
                usual = time.monotonic() - start
        signal.signal(signal.SIGALRM, raise_if_armed)
        for _ in range(int(rounds)):
            lock = None
            try:
                armed = True
                signal.setitimer(signal.ITIMER_REAL, random.uniform(1e-6, 2 * usual))
                lock = caller.lock(name, ttl=lease)
                armed = False
            except Interrupt:
                armed = False
            signal.setitimer(signal.ITIMER_REAL, 0)
            if lock:
                lock.close()

    def copy(self, client: str, copy: str, start: str, max_bytes: str | None = None) -> None:
        def count(events: list[kv.Event]) -> None:
            self.notifications[copy] += bool(events)

        limits = {"max_bytes": int(max_bytes)} if max_bytes else {}
        self.handles[copy], self.notifications[copy] = self.handles[client].local_copy(prefix(start), **limits), 0
        self.handles[copy].add_listener(count)

    def pairs(self, copy: str) -> list[str]:
        return [f"{pair.key.decode()}={pair.text}" for pair in self.handles[copy].pairs()]

    def stale(self, copy: str) -> object:
        return self.handles[copy].stale

    def changes(self, copy: str) -> int:
        return self.notifications[copy]


def main() -> None:
    commands = Commands()
    for line in sys.stdin:
        command, *words = line.split()
        try:
            result = getattr(commands, command)(*words)
        except Exception as error:
            kind = next((kind for known, kind in KINDS.items() if isinstance(error, known)), "other")
            name = error.name if isinstance(error, kv.ConcordError) else ""
            print("error", kind, name or "-", *str(error).split(), flush=True)
        else:
            results = result if isinstance(result, list) else [] if result is None else [result]
            print("ok", *(str(each).lower() if isinstance(each, bool) else each for each in results), flush=True)


if __name__ == "__main__":
    main()
