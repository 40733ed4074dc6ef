"""The callers of a benchmark: a load program that keeps running, or one command for each operation."""

import select
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Protocol

from features import text
from processes import Command, Running, Usage, finish, run
from servers import Store


class Caller(Protocol):
    def use(self, store: Store) -> None: ...

    def repeat(self, feature: str, count: int, size: int, write: Callable[[], None]) -> float | None:
        """Returns the CPU nanoseconds, or None without the feature. `write` causes the events of a watch."""

    def peak_mib(self) -> float: ...

    def close(self) -> None: ...


class LoadProgram(Running):
    def __init__(self, command: Command, selects_keyspace: bool) -> None:
        super().__init__(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self._selects_keyspace = selects_keyspace
        self._store: Store | None = None

    def use(self, store: Store) -> None:
        if store != self._store:
            self._store = store
            self._ask(
                "use", *((store.server.url, store.keyspace) if self._selects_keyspace else (store.port, "default"))
            )

    def repeat(self, feature: str, count: int, size: int, write: Callable[[], None]) -> float | None:
        before = self.warm_cpu_nanos()
        answer = self._ask(feature, count, size)
        if answer == "ready":
            write()
            answer = self._answer()
        return None if answer == "none" else self.warm_cpu_nanos() - before

    def peak_mib(self) -> float:
        return self.mib("VmHWM")

    def _ask(self, *words: object) -> str:
        print(*words, file=self.process.stdin, flush=True)
        return self._answer()

    def _answer(self) -> str:
        assert self.process.stdout
        if (line := self.process.stdout.readline().strip()) not in ("done", "ready", "none"):
            raise RuntimeError(f"a load program has failed: {self.process.args!r}")
        return line


class Commands:
    """Runs `concord`, or the given `etcdctl`."""

    def __init__(self, program: Path) -> None:
        self._program = program
        self._peak_mib = 0.0

    def use(self, store: Store) -> None:
        self._keyspace = store.keyspace
        self._start: Command = [self._program, f"--endpoints={store.server.url}"]
        if store.keyspace != "default":
            self._start.append(f"--keyspace={store.keyspace}")

    def repeat(self, feature: str, count: int, size: int, write: Callable[[], None]) -> float | None:
        usages = [self._watch(size, write) if feature == "watch" else self._run(feature, n, size) for n in range(count)]
        if not all(usages):
            return None
        self._peak_mib = max(self._peak_mib, *(each.peak_mib for each in usages if each))
        return sum(each.cpu_nanos for each in usages if each)

    def _run(self, feature: str, number: int, size: int) -> Usage | None:
        lines = ""
        match feature:
            case "put":
                words = ["put", f"value/{size}", text(size)]
            case "get":
                words = ["get", f"value/{size}"]
            case "scan":
                words = ["get", "--prefix", f"scan/{size}/"]
            case "delete":
                words = ["del", "--prefix", f"delete/{number}/"]
            case "txn":
                puts = "".join(f"put txn/{{t}}/{n} {'v' * 200}\n" for n in range(size))
                words, lines = ["txn"], f'ver("txn/{{t}}/absent") = "0"\n\n{puts}\n\n'
            case "add" if size == 1:
                words = ["add", "counter/0", "1"]
            case "lease" if size == 1:
                words = ["lease", "grant", "60"]
            case "lock":
                words = ["lock", "lock/{t}", "true"]
            case "search":
                words = ["index", "search", "documents", "common", f"--limit={size}"]
            case "series":
                words = ["series", "range", self._keyspace, f'stored{{points="{size}"}}']
            case _:
                return None
        return run([*self._start, *words], lines)

    def _watch(self, size: int, write: Callable[[], None]) -> Usage:
        """A command does not report that its watch is open, so the writes go on until it prints one."""
        process = subprocess.Popen([*self._start, "watch", f"value/{size}"], stdout=subprocess.PIPE, text=True)
        assert process.stdout
        while not select.select([process.stdout], [], [], 0.1)[0]:
            write()
        # A benchmark in the background of a script ignores SIGINT, and so do its commands.
        process.send_signal(signal.SIGTERM)
        process.stdout.read()
        return finish(process, 128 + signal.SIGTERM, -signal.SIGTERM)

    def peak_mib(self) -> float:
        return self._peak_mib

    def close(self) -> None:
        pass
