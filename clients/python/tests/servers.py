"""Real servers on loopback, and a relay that breaks their connections."""

import asyncio
import os
import socket
import subprocess
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack, asynccontextmanager, contextmanager, suppress
from pathlib import Path
from typing import Unpack

import pytest

from concordkv import Client, ConcordError, Options

ROOT = Path(__file__).resolve().parents[3]
OTHER_SERVER = os.environ.get("CONCORD_TEST_SERVER")
PATIENCE = 60

only_concordkv = pytest.mark.skipif(bool(OTHER_SERVER), reason="etcd lacks this feature")


class Node:
    def __init__(self, endpoint: str, flags: list[str], log: Path) -> None:
        self.endpoint, self._log = endpoint, log
        variables = {"CONCORD_JAVA_OPTS": "-Xmx256m -XX:TieredStopAtLevel=1", **os.environ}
        with log.open("a") as output:
            command = [OTHER_SERVER or str(ROOT / "bin/etcd"), *flags]
            self.process = subprocess.Popen(command, stdout=output, stderr=output, env=variables)

    def await_service(self, **options: Unpack[Options]) -> None:
        with Client(self.endpoint, **options) as client:
            while self.process.poll() is None:
                with suppress(ConcordError):
                    client.get("ready")
                    return
                time.sleep(0.1)
        pytest.fail(self._log.read_text())

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def free_addresses(count: int) -> list[str]:
    """Leaves each port in TIME_WAIT. A server can bind it, but the kernel gives it to no other socket."""
    addresses = []
    for _ in range(count):
        with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()):
            server.accept()[0].close()
            addresses.append(f"127.0.0.1:{server.getsockname()[1]}")
    return addresses


@contextmanager
def running(size: int, directory: Path, scheme: str = "http", *more: str) -> Iterator[list[Node]]:
    addresses = free_addresses(2 * size)
    members = ",".join(f"n{i}=http://{addresses[size + i]}" for i in range(size))
    with ExitStack() as stack:
        nodes = []
        for i in range(size):
            url, peer = f"{scheme}://{addresses[i]}", f"http://{addresses[size + i]}"
            flags = [f"--name=n{i}", f"--data-dir={directory}/n{i}", f"--initial-cluster={members}", *more]
            flags += [f"--listen-client-urls={url}", f"--advertise-client-urls={url}"]
            flags += [f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
            nodes.append(Node(url, flags, directory / f"n{i}.log"))
            stack.callback(nodes[-1].kill)
        yield nodes


class Relay:
    endpoint = ""
    silent = False
    """Whether the answers of the server are dropped."""
    silence_at: bytes | None = None
    """A request with these bytes passes, and then the relay is silent."""

    def __init__(self, target: str) -> None:
        self._port = int(target.rpartition(":")[2])
        self._writers: list[asyncio.StreamWriter] = []
        self._forgotten: set[asyncio.StreamWriter] = set()

    def cut(self) -> None:
        """Ends the present connections. New ones work."""
        while self._writers:
            self._writers.pop().close()
        self.silent, self.silence_at = False, None

    def forget(self) -> None:
        """Drops all bytes of the present connections. New ones work."""
        self._forgotten.update(self._writers)

    async def serve(self, requests: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
            while data := await source.read(65536):
                self.silent |= self.silence_at is not None and self.silence_at in data
                if not sink.is_closing() and sink not in self._forgotten and (source is requests or not self.silent):
                    sink.write(data)

        self._writers.append(client)
        with suppress(ConnectionError, asyncio.CancelledError):
            answers, server = await asyncio.open_connection("127.0.0.1", self._port)
            self._writers.append(server)
            await asyncio.gather(copy(requests, server), copy(answers, client))


@asynccontextmanager
async def relay_to(target: str) -> AsyncIterator[Relay]:
    relay = Relay(target)
    async with await asyncio.start_server(relay.serve, "127.0.0.1", 0) as server:
        relay.endpoint = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        try:
            yield relay
        finally:
            relay.cut()
