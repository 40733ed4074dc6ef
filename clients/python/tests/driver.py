"""The driver of `clients/contract`, for the blocking client."""

import inspect
import itertools
import random
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from io import TextIOWrapper
from typing import Any, cast

import concordkv as kv
from concordkv import Client, Lock, Options, Put, prefix

KINDS: dict[type[Exception], str] = {
    kv.CompactedError: "compacted",
    kv.RejectedError: "refused",
    kv.UnreachableError: "unreachable",
    kv.OutcomeUnknownError: "unknown",
    kv.OverdueError: "timeout",
    TimeoutError: "timeout",
    kv.LeaseLostError: "lost",
    ValueError: "invalid",
}


class Interrupt(BaseException):
    pass


class BlockError(Exception):
    pass


def seconds(millis: str) -> float:
    return int(millis) / 1000


def kind_of(error: Exception) -> str:
    return next((kind for known, kind in KINDS.items() if isinstance(error, known)), "other")


def shown(pairs: Iterable[kv.KeyValue]) -> list[str]:
    return [f"{pair.key.decode()}={pair.text}" for pair in pairs]


def parsed(steps: Iterable[str]) -> list[tuple[str, str, str]]:
    """Returns the verb, the key and the value of each step."""
    return [(verb, *rest.partition("=")[::2]) for verb, _, rest in (step.partition(":") for step in steps)]


def addition(lease_id: Callable[[str], int], delta: str, low: str = "-", high: str = "-", expiry: str = "-") -> Any:
    """Returns the keyword arguments of an add."""
    kind, _, word = expiry.partition("/")
    bounds = {"min": None if low == "-" else int(low), "max": None if high == "-" else int(high)}
    expiries = {} if kind == "-" else {kind: lease_id(word) if kind == "lease" else int(word)}
    return {"delta": int(delta), **bounds, **expiries}


def split_limit(steps: tuple[str, ...]) -> tuple[float | None, tuple[str, ...]]:
    """Returns the timeout of a transaction, and its other steps."""
    verb, _, millis = "".join(steps[:1]).partition(":")
    return (seconds(millis), steps[1:]) if verb == "within" else (None, steps)


class Commands:
    """One method for each command. It returns a list of results, one result, or `None`."""

    def __init__(self) -> None:
        self.handles: dict[str, Any] = {}
        self.snapshots: dict[str, tuple[Client, kv.KeyRange, str]] = {}
        self.notifications: dict[str, int] = {}
        self.chosen: dict[str, str] = {}
        """The option for the idempotency key, while `keyed` runs its command."""
        self.unknown_key: str | None = None
        self.earlier_result = b""
        self.counter: tuple[bytes, int | None] = (b"", None)

    def keyed(self, key: str, command: str, *words: str) -> object:
        self.chosen = {"idempotency_key": "" if key == "-" else key}
        try:
            return getattr(self, command)(*words)
        finally:
            self.chosen = {}

    def last_key(self) -> str:
        return self.unknown_key or "-"

    def last_counter(self) -> list[str]:
        return [self.counter[0].decode() or "-", str(self.counter[1] or "-")]

    def last_result(self) -> str:
        return self.earlier_result.decode()

    def open(self, client: str, endpoints: str, *words: str) -> None:
        given = dict(word.split("=", 1) for word in words)
        options = Options(timeout=seconds(given.get("timeout", "30000")), proxy=given.get("proxy"))
        options["user"] = given.get("user", "")
        if "keyspace" in given:
            options["keyspace"] = given["keyspace"]
        options["follow_members"] = seconds(given["follow"]) if "follow" in given else None
        if "ca" in given:
            options["tls"] = kv.Tls(ca=given["ca"], cert=given.get("cert"), key=given.get("key"))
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
        self.handles[client].put(key, value, ttl=None if ttl is None else int(ttl), **self.chosen)

    def calls(self) -> list[str]:
        """Names the public functions, methods and properties. A class for asyncio shares the rows of its namesake."""
        names = set()
        for name in kv.__all__:
            if inspect.isfunction(public := getattr(kv, name)):
                names.add(name)
            elif inspect.isclass(public):
                for base in (each for each in public.__mro__ if each.__module__.startswith("concordkv.")):
                    names |= {
                        f"{name.removeprefix('Async')}.{member}"
                        for member, value in vars(base).items()
                        if member[0] != "_" and (callable(value) or isinstance(value, property | classmethod))
                    }
        return ["python", *sorted(names)]

    def create(self, client: str, name: str, shards: str, by: str, replicas: str) -> None:
        partitioning = int(by) if by.isdecimal() else by
        self.handles[client].create_keyspace(
            name, shards=int(shards), partitioning=partitioning, replicas=int(replicas)
        )

    def put_many(self, client: str, *pairs: str) -> list[object]:
        try:
            return [*self.handles[client].put_many(pair.split("=") for pair in pairs)]
        except kv.PutManyError as error:
            return ["failed", *(kind_of(each) if isinstance(each, Exception) else each for each in error.results)]

    def get(self, client: str, key: str, revision: str = "0") -> object:
        return (pair := self.handles[client].get(key, revision=int(revision))) and pair.text

    def get_many(self, client: str, *keys: str) -> list[str]:
        return [shown([pair])[0] if pair else "-" for pair in self.handles[client].get_many(keys)]

    def add(self, client: str, key: str, *numbers: str) -> object:
        return self.handles[client].add(key, **addition(self._lease_id, *numbers), **self.chosen)

    def delete(self, client: str, key: str) -> None:
        self.handles[client].delete(key, **self.chosen)

    def delete_range(self, client: str, start: str) -> object:
        return self.handles[client].delete(prefix(start), **self.chosen)

    def count(self, client: str, start: str) -> object:
        return self.handles[client].count(prefix(start))

    def range(self, client: str, start: str, count: str, revision: str = "0") -> list[str]:
        return shown(self.handles[client].range(prefix(start), limit=int(count), revision=int(revision)).pairs)

    def revision(self, client: str, start: str) -> object:
        return self.handles[client].range(prefix(start), limit=1).revision

    def batch(self, client: str, *steps: str) -> list[object]:
        operations: dict[str, Callable[[str, str], kv.Operation]] = {
            "get": lambda key, _: kv.Get(key),
            "scan": lambda key, _: kv.Get(prefix(key)),
            "put": Put,
            "delete": lambda key, _: kv.Delete(key),
        }
        result = self.handles[client].batch(
            [operations[verb](key, value) for verb, key, value in parsed(steps) if verb != "if"],
            when=[kv.value_is(key, value) for verb, key, value in parsed(steps) if verb == "if"],
            **self.chosen,
        )
        return [result.succeeded, *shown(itertools.chain(*result.reads))]

    def transact(self, client: str, *steps: str) -> object:
        timeout, steps = split_limit(steps)
        return self.handles[client].transact(lambda tx: self._run(lambda _: tx, steps), timeout=timeout, **self.chosen)

    def transact_across(self, client: str, *steps: str) -> object:
        timeout, steps = split_limit(steps)
        return self.handles[client].transact_across(
            lambda parts: self._run(parts.__getitem__, steps), timeout=timeout, **self.chosen
        )

    def race(self, client: str, callers: str, rounds: str, *steps: str) -> int:
        def work(caller: int) -> int:
            runs = 0

            def block(tx: kv.Transaction) -> None:
                nonlocal runs
                runs += 1
                self._run(lambda _: tx, steps[::-1] if caller % 2 else steps)

            for _round in range(int(rounds)):
                self.handles[client].transact(block)
            return runs

        with ThreadPoolExecutor(int(callers)) as pool:
            return sum(pool.map(work, range(int(callers))))

    def _run(self, part: Callable[[str], kv.Transaction], steps: Iterable[str]) -> list[str]:
        found, keyspace = [], ""
        for verb, key, value in parsed(steps):
            keyspace = key if verb == "in" else keyspace
            tx = part(keyspace)
            if verb == "try":
                with suppress(Exception):
                    self._run(part, [f"in:{keyspace}", f"{key}={value}"])
            elif verb == "get" and (stored := tx.get(key)) is not None:
                found.append(f"{key}={stored.decode()}")
            elif verb == "fetch":
                found += shown(filter(None, tx.get_many(key.split(",") if key else [])))
            elif verb == "sleep":
                time.sleep(seconds(key))
            elif verb == "scan":
                found += [f"{k.decode()}={v.decode()}" for k, v in tx.scan(prefix(key)).items()]
            elif verb == "put":
                tx.put(key, value)
            elif verb == "add":
                tx.put(key, str(int(tx.get(key) or 0) + int(value)))
            elif verb == "sum":
                tx.add(key, **addition(self._lease_id, *value.split(",")))
            elif verb == "delete":
                tx.delete(key)
            elif verb == "guard":
                tx.guard(self.handles[key])
            elif verb == "result" and (stored := tx.get(key)) is not None:
                tx.set_result(stored.decode())
            elif verb == "fail" or (verb == "unless" and tx.get(key) is not None):
                raise BlockError("the block has failed")
        return found

    def _lease_id(self, lease: str) -> int:
        return int(self.handles[lease].id)

    def lease(self, client: str, lease: str, ttl: str) -> None:
        self.handles[lease] = self.handles[client].lease(int(ttl))

    def attach(self, client: str, lease: str, key: str, value: str) -> None:
        self.handles[client].put(key, value, lease=self.handles[lease].id)

    def watch(self, client: str, watch: str, start: str, first: str | None = None) -> None:
        self.watch_key(client, watch, prefix(start), first)

    def watch_key(self, client: str, watch: str, keys: kv.Keys, first: str | None = None) -> None:
        self.handles[watch] = self.handles[client].watch(keys, after=None if first is None else int(first) - 1)

    def watch_after(self, client: str, watch: str, start: str, cursor: str) -> None:
        self.handles[watch] = self.handles[client].watch(prefix(start), after=cursor)

    def cursor(self, handle: str) -> object:
        return self.snapshots[handle][2] if handle in self.snapshots else self.handles[handle].cursor

    def snapshot(self, client: str, snapshot: str, start: str, cursor: str = "") -> None:
        owner = self.handles[client]
        self.snapshots[snapshot] = owner, prefix(start), cursor or owner.snapshot(prefix(start))

    def scan(self, snapshot: str) -> list[str]:
        client, keys, cursor = self.snapshots[snapshot]
        return shown(client.scan(keys, snapshot=cursor))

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

    def proclaim(self, lock: str, value: str) -> None:
        self.handles[lock].proclaim(value)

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
        return shown(self.handles[copy].pairs())

    def stale(self, copy: str) -> object:
        return self.handles[copy].stale

    def changes(self, copy: str) -> int:
        return self.notifications[copy]

    def list(self, client: str, start: str, revision: str = "0") -> object:
        """It comes last, because its name hides the type in later annotations."""
        return shown(self.handles[client].scan(prefix(start), revision=int(revision)))


def main() -> None:
    commands = Commands()
    cast(TextIOWrapper, sys.stdin).reconfigure(encoding="utf-8")
    cast(TextIOWrapper, sys.stdout).reconfigure(encoding="utf-8")
    for line in sys.stdin:
        command, *words = filter(None, line.rstrip("\n").split(" "))
        try:
            result = getattr(commands, command)(*words)
        except Exception as error:
            if isinstance(error, kv.OutcomeUnknownError):
                commands.unknown_key = error.idempotency_key
            elif isinstance(error, kv.RejectedError):
                commands.earlier_result = error.earlier_result
                commands.counter = (error.key, error.ttl)
            name = error.name if isinstance(error, kv.ConcordError) else ""
            print("error", kind_of(error), name or "-", *str(error).split(), flush=True)
        else:
            results = result if isinstance(result, list) else [] if result is None else [result]
            print("ok", *(str(each).lower() if isinstance(each, bool) else each for each in results), flush=True)


if __name__ == "__main__":
    main()
