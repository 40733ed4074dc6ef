"""A member of ConcordKV or etcd on loopback, with its data in a temporary directory."""

import socket
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from gateway import Gateway, encoded
from processes import ROOT, WORK, Command, Running, Usage, run

CONCORD = ROOT / "bin/concord"
MEMBER = ROOT / "bin/etcd"
SHARDS = 8
PATIENCE_SECONDS = 60


def free_url() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"http://127.0.0.1:{listener.getsockname()[1]}"


class Server(Running):
    def __init__(self, program: Path, *flags: str, url: str = "", keyspaces: tuple[str, ...] = ()) -> None:
        """Each of the `keyspaces` gets a port, for the clients of etcd. With a `url`, it does not await the start."""
        WORK.mkdir(parents=True, exist_ok=True)
        self.url, peer = url or free_url(), free_url()
        self.ports = {"default": self.url} | {name: free_url() for name in keyspaces}
        ports = ",".join(f"{name}={self.ports[name]}" for name in keyspaces)
        self._data = tempfile.TemporaryDirectory(dir=WORK)
        command: Command = [program, *flags, *([f"--keyspace-listen={ports}"] if keyspaces else [])]
        command += [f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}"]
        command += [f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
        command += [f"--initial-cluster=default={peer}", f"--data-dir={self._data.name}/d"]
        with (WORK / "servers.log").open("a") as log:
            super().__init__(subprocess.Popen(command, stdout=log, stderr=log, text=True))
        if not url:
            self.await_start()

    def await_start(self) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not self._serves():
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.close()
                sys.exit(f"a server has not started; see {WORK}/servers.log")
            time.sleep(0.1)

    def _serves(self) -> bool:
        try:
            with closing(Gateway(self.url)) as gateway:
                return bool(gateway.call("kv/range", {"key": encoded("k")}))
        except OSError:
            return False

    def concord(self, *words: str | Path) -> Usage:
        with (WORK / "commands.log").open("a") as log:
            return run([CONCORD, f"--endpoints={self.url}", *words], errors=log)

    def create_sharded(self, name: str) -> None:
        self.concord("keyspace", "create", name, f"--shards={SHARDS}", "--by=hash:tag")

    def close(self) -> None:
        super().close()
        self._data.cleanup()


class Store(NamedTuple):
    """A keyspace of a server."""

    server: Server
    keyspace: str = "default"

    @property
    def port(self) -> str:
        return self.server.ports[self.keyspace]

    @property
    def sharded(self) -> bool:
        return self.keyspace.startswith("sharded")
