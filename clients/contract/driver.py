"""The process of a driver, and waits for its answers."""

import itertools
import os
import re
import select
import subprocess
import time
from collections.abc import Callable

PATIENCE = 60
"""The seconds within which everything must happen, also on a busy machine."""
LONG = PATIENCE * 1000
DETOURS: dict[str, str] = {}
"""The proxies through which clients reach these endpoints."""


class ClientError(Exception):
    def __init__(self, kind: str, code: str, message: str) -> None:
        super().__init__(f"{kind} {code} {message}")
        self.kind, self.code, self.message = kind, code, message


class Driver:
    def __init__(self, **variables: str) -> None:
        inherited = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        command = ["sh", "-c", "exec " + os.environ["CONCORD_TEST_DRIVER"]]
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=inherited | variables
        )
        self._names = (f"h{number}" for number in itertools.count())
        self._handles: list[str] = []
        self.used: set[str] = set()
        """The commands so far, and their steps as `command:step`."""

    def __call__(self, *words: object) -> list[str]:
        assert self.process.stdin
        assert self.process.stdout
        line = " ".join(map(str, words))
        self.used |= {str(words[0]), *(f"{words[0]}:{step}" for step in re.findall(r" ([a-z]+):", line))}
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()
        if not select.select([self.process.stdout], [], [], 2 * PATIENCE)[0]:
            self.process.kill()
            self.process.wait()
        answer = self.process.stdout.readline().decode().split()
        assert answer, f"the driver has not answered: {line}"
        if answer[0] != "ok":
            raise ClientError(answer[1], answer[2], " ".join(answer[3:]))
        return answer[1:]

    def open(self, endpoints: str, **options: object) -> str:
        client = next(self._names)
        endpoints = endpoints if "proxy" in options else DETOURS.get(endpoints, endpoints)
        self("open", client, endpoints, *(f"{name}={value}" for name, value in options.items()))
        self._handles.append(client)
        return client

    def new(self, command: str, client: str, *words: object) -> str:
        """Sends a command that creates a handle, and returns the handle."""
        handle = next(self._names)
        self(command, client, handle, *words)
        if command not in ("queue", "snapshot"):
            self._handles.append(handle)
        return handle

    def close(self, handle: str) -> None:
        if handle in self._handles:
            self._handles.remove(handle)
        self("close", handle)

    def holds(self, *words: object) -> bool:
        (answer,) = self(*words)
        return {"true": True, "false": False}[answer]

    def failure(self, *words: object) -> ClientError:
        try:
            answer = self(*words)
        except ClientError as error:
            return error
        raise AssertionError(f"{words} has not failed: {answer}")

    def events(self, watch: str, count: int) -> list[str]:
        events: list[str] = []
        while len(events) < count:
            more = self("next", watch, LONG)
            assert more, f"only {len(events)} of {count} events have arrived: {events}"
            events += more
        return events

    def close_handles(self) -> None:
        """Closes the newest ones first. Their servers may be gone."""
        while self._handles and self.process.poll() is None:
            try:
                self("close", self._handles.pop())
            except ClientError:
                continue

    def end(self) -> None:
        self.close_handles()
        try:
            self.process.communicate(timeout=PATIENCE)
        finally:
            self.process.kill()
        assert self.process.returncode == 0, "the driver has failed"


def eventually(actual: Callable[[], object], expected: object = True) -> None:
    deadline = time.monotonic() + PATIENCE
    while (found := actual()) != expected:
        assert time.monotonic() < deadline, f"expected {expected}, found {found}"
        time.sleep(0.05)
