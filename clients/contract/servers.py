"""Real servers on loopback. The scenarios inspect and change them through the JSON gateway, without a client."""

import base64
import itertools
import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest

from driver import PATIENCE, ClientError, eventually

ROOT = Path(__file__).resolve().parents[2]
ETCD = os.environ.get("CONCORD_TEST_SERVER")
FULL = os.environ.get("AMOUNT") == "full"
VARIABLES = {"CONCORD_JAVA_OPTS": f"-Xmx{1024 if FULL else 256}m -XX:TieredStopAtLevel=1", **os.environ}
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))

only_concordkv = pytest.mark.skipif(bool(ETCD), reason="etcd lacks this feature")


@contextmanager
def unknown_with_etcd() -> Iterator[None]:
    """Surrounds a write whose first request has no response. It succeeds, except with etcd."""
    if not ETCD:
        yield
        return
    with pytest.raises(ClientError) as failed:
        yield
    assert failed.value.kind == "unknown", failed.value


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def span(prefix: str) -> dict[str, str]:
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


def bucket(hashed: str) -> bytes:
    """The bucket of a key, a tag or a path."""
    crc = 0xFFFFFFFF
    for byte in hashed.encode():
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return (crc ^ 0xFFFFFFFF).to_bytes(4)[:2]


class Gateway:
    def __init__(self, endpoint: str, keyspace: str = "", token: str = "") -> None:
        self.endpoint, self.keyspace, self.token = endpoint, keyspace, token

    def call(self, path: str, **request: object) -> Any:
        headers = {"concord-keyspace": self.keyspace} if self.keyspace else {}
        headers |= {"Authorization": self.token} if self.token else {}
        post = urllib.request.Request(f"http://{self.endpoint}/v3/{path}", json.dumps(request).encode(), headers)
        with _DIRECT.open(post, timeout=PATIENCE) as answer:
            return json.load(answer)

    def serves(self) -> bool:
        try:
            return self.revision() >= 0
        except OSError:
            return False

    def revision(self, key: str = "any") -> int:
        """The current revision of the key's shard."""
        return int(self.call("kv/range", key=encoded(key))["header"].get("revision", 0))

    def put(self, key: str, value: object) -> None:
        self.call("kv/put", key=encoded(key), value=encoded(str(value)))

    def put_all(self, pairs: dict[str, object]) -> None:
        puts = [{"request_put": {"key": encoded(key), "value": encoded(str(value))}} for key, value in pairs.items()]
        self.call("kv/txn", success=puts)

    def commit(self, pairs: dict[str, object]) -> None:
        """Puts keys of any shards atomically."""
        writes = [{"put": {"key": encoded(key), "value": encoded(str(value))}} for key, value in pairs.items()]
        request = {"writes": writes, "idempotency_key": encoded(secrets.token_hex(8))}
        assert self.call("concordkv/store/commit", **request)["committed"]

    def delete(self, key: str) -> None:
        self.call("kv/deleterange", key=encoded(key))

    def pairs(self, prefix: str) -> list[dict[str, str]]:
        """The oldest key comes first."""
        found = self.call("kv/range", **span(prefix)).get("kvs", [])
        found.sort(key=lambda pair: int(pair["create_revision"]))
        return [pair | {"key": base64.b64decode(pair["key"]).decode()} for pair in found]

    def contents(self, prefix: str) -> list[str]:
        """The pairs in key order, as a driver writes them."""
        pairs = sorted(self.pairs(prefix), key=lambda pair: pair["key"])
        return [f"{pair['key']}={base64.b64decode(pair.get('value', '')).decode()}" for pair in pairs]

    def lease_of(self, key: str) -> tuple[str, int] | None:
        """The ID and the granted TTL of the lease of an existing key."""
        (pair,) = self.call("kv/range", key=encoded(key))["kvs"]
        if "lease" not in pair:
            return None
        return pair["lease"], int(self.call("lease/timetolive", ID=pair["lease"])["grantedTTL"])

    def compact(self) -> None:
        self.call("kv/compaction", revision=self.revision())

    def create_keyspace(self, name: str, shards: int = 0, **more: object) -> Gateway:
        self.call("concordkv/keyspaces/create", name=name, shards=shards, **more)
        created = Gateway(self.endpoint, name)
        eventually(created.serves)
        return created

    def drop_keyspace(self, name: str) -> None:
        self.call("concordkv/keyspaces/drop", name=name)

    def shards(self, keyspace: str) -> list[Any]:
        return self.call("concordkv/keyspaces/list", name=keyspace)["keyspaces"][0]["shards"]

    def shards_in_order(self, keyspace: str) -> list[Any]:
        return sorted(self.shards(keyspace), key=lambda shard: base64.b64decode(shard.get("from", "")))

    def word_in_shard(self, keyspace: str, place: int, stem: str = "w") -> str:
        """A key or a tag of the shard at this place in the order of the buckets."""
        shard = self.shards_in_order(keyspace)[place]
        start, end = (base64.b64decode(shard.get(bound, "")) for bound in ("from", "to"))
        words = (f"{stem}{number}" for number in itertools.count())
        return next(word for word in words if start <= bucket(word) and (not end or bucket(word) < end))

    def compact_shards(self, keyspace: str) -> None:
        self.call("concordkv/keyspaces/compact", name=keyspace)

    def move_a_shard(self, keyspace: str, members: list[str]) -> None:
        """Moves a replica of the first shard to one of these members."""
        shard = self.shards_in_order(keyspace)[0]
        source, target = shard["placement"][0], next(each for each in members if each not in shard["placement"])
        self.call("concordkv/placement/movereplica", shard=shard["id"], to=target, **{"from": source})

        def moved() -> bool:
            now = self.shards_in_order(keyspace)[0]
            return source not in now["placement"] and now.get("leader") in now["placement"]

        eventually(moved)

    def split_a_shard(self, keyspace: str) -> None:
        parent = self.shards(keyspace)[0]["id"]
        self.call("concordkv/placement/splitshard", shard=parent)
        eventually(lambda: all(shard["id"] != parent for shard in self.shards(keyspace)))

    def metric(self, name: str) -> float:
        with _DIRECT.open(f"http://{self.endpoint}/metrics", timeout=PATIENCE) as lines:
            return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} ".encode()))


class Node(Gateway):
    def __init__(self, name: str, endpoint: str, peer: str, members: str, directory: Path, *flags: str) -> None:
        super().__init__(endpoint)
        self._directory = directory / name
        self._flags = flags
        self._identity = [f"--name={name}", f"--data-dir={self._directory}", f"--initial-cluster={members}"]
        self._identity.append(f"--initial-advertise-peer-urls=http://{peer}")
        self._ports = [f"--listen-peer-urls=http://{peer}"]
        self._ports += [f"--listen-client-urls=http://{endpoint}", f"--advertise-client-urls=http://{endpoint}"]
        self.start()

    def start(self) -> None:
        with self._directory.with_suffix(".log").open("a") as log:
            command = [ETCD or str(ROOT / "bin/etcd"), *self._identity, *self._ports, *self._flags]
            self._process = subprocess.Popen(command, stdout=log, stderr=log, env=VARIABLES)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def freeze(self) -> None:
        self._process.send_signal(signal.SIGSTOP)

    def thaw(self) -> None:
        self._process.send_signal(signal.SIGCONT)

    def restart(self) -> None:
        """Stops the member gracefully, and waits until it serves again."""
        self._process.terminate()
        self._process.wait(PATIENCE)
        self.start()
        eventually(self.serves)

    def id(self) -> str:
        return str(self.call("maintenance/status")["header"]["member_id"])

    def stores_idempotency_keys(self) -> bool:
        """Whether a new cluster has finalized its format. etcd has nothing to wait for."""
        return bool(ETCD) or self.call("concordkv/inspection/describeupgrade").get("state", "FINALIZED") == "FINALIZED"

    def leads(self) -> bool:
        status = self.call("maintenance/status")
        return bool(status.get("leader") == status["header"]["member_id"])

    def save_snapshot(self) -> Path:
        if ETCD:
            file = self._directory.with_suffix(".db")
            _run(_tool("etcdctl"), f"--endpoints={self.endpoint}", "snapshot", "save", file)
            return file
        options = (f"--endpoints={self.endpoint}", "--dial-timeout=1m", "--command-timeout=1m", "--at-member")
        _run(ROOT / "bin/concord", "snapshot", "save", "old", *options)
        return Path(shutil.copytree(self._directory / "snapshots/old", self._directory.with_suffix(".snapshot")))

    def restore(self, snapshot: Path) -> None:
        """Starts with the same name and addresses. Etcd keeps its id; ConcordKV demands another one."""
        self.kill()
        shutil.rmtree(self._directory)
        if not ETCD:
            self._identity.append("--initial-cluster-token=restored")
        program = _tool("etcdutl", "etcdctl") if ETCD else ROOT / "bin/concord"
        # The clients must also notice a restore that lowers the revision, as that of etcd does.
        lower = () if ETCD else ("--keep-revision",)
        _run(program, "snapshot", "restore", snapshot, *self._identity, *lower)
        self.start()
        eventually(self.serves)


def _tool(*names: str) -> str:
    """Finds the first of these programs beside etcd, or else in the path."""
    places = [str(Path(ETCD or "").parent), None]
    return next(found for place in places for name in names if (found := shutil.which(name, path=place)))


def _run(*command: object) -> None:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, env=VARIABLES)
    assert done.returncode == 0, done.stderr


def free_addresses(count: int) -> list[str]:
    """Leaves each port in TIME_WAIT. A server can bind it, but the kernel gives it to no other socket."""
    addresses = []
    for _ in range(count):
        with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()):
            server.accept()[0].close()
            addresses.append(f"127.0.0.1:{server.getsockname()[1]}")
    return addresses


@contextmanager
def running(size: int, directory: Path, *flags: str) -> Iterator[list[Node]]:
    addresses = free_addresses(2 * size)
    members = ",".join(f"n{i}=http://{addresses[size + i]}" for i in range(size))
    with ExitStack() as stack:
        nodes = []
        for i in range(size):
            nodes.append(Node(f"n{i}", addresses[i], addresses[size + i], members, directory, *flags))
            stack.callback(nodes[-1].kill)
        for node in nodes:
            eventually(node.serves)
        for node in nodes:
            eventually(node.stores_idempotency_keys)
        yield nodes
