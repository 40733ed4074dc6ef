import asyncio
from types import SimpleNamespace
from typing import Any, cast

from concordkv._shards import ShardRoutes
from concordkv.proto.concord.keyspaces_pb2 import Keyspace
from concordkv.proto.concord.store_pb2 import Add, CommitRequest, TransactionRank, Write


async def test_a_commit_follows_its_leader_unless_it_has_locks_or_another_keyspace() -> None:
    keyspace = Keyspace(partitioning={}, shards=[{"id": 7, "placement": [1, 2, 3], "leader": 2}])

    async def describe() -> Keyspace:
        return keyspace

    async def member(name: str = "", pinned: bool = False) -> int | None:
        request = CommitRequest(writes=[Write(keyspace=name, add=Add(key=b"key"))], rank=TransactionRank(node=1))
        routes._load_at = 0  # the pause between two loads has passed
        routes.find(request, False, pinned)
        await cast(Any, routes._loading)
        first, shard = routes.find(request, False, pinned)
        assert shard is None
        return first.id if first else None

    members = [SimpleNamespace(id=each, sharded=True, generation="", datacenter="") for each in (1, 2, 3)]
    routes = ShardRoutes(cast(Any, SimpleNamespace(members=members, spawn=asyncio.create_task)), "own", describe)
    routes._probe_at = float("inf")
    assert [await member(), await member("own"), await member("other"), await member(pinned=True)] == [2, 2, 1, 1]
    keyspace.shards[0].leader = 3
    assert await member() == 3
