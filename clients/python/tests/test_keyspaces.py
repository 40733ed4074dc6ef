import asyncio
from typing import Any

import pytest
from servers import PATIENCE, only_concordkv, relay_to

from concordkv import ALL_KEYS, AsyncClient, AsyncTransaction, ByKeyspace, Client, RejectedError, Tls, Transaction
from concordkv.proto.concord import keyspaces, keyspaces_pb2, placement, placement_pb2, store, store_pb2
from concordkv.proto.etcd import rpc, rpc_pb2

pytestmark = only_concordkv


async def test_readers_see_no_half_of_a_transfer(client: AsyncClient) -> None:
    for name in ("left", "right"):
        await client.create_keyspace(name, transactions=True)

    async def transfer(tx: ByKeyspace[AsyncTransaction]) -> None:
        left, right = await asyncio.gather(tx["left"].get("money"), tx["right"].get("money"))
        assert int(left or 0) + int(right or 0) == 0
        tx["left"].put("money", str(int(left or 0) - 1))
        tx["right"].put("money", str(int(right or 0) + 1))

    async def audit(tx: ByKeyspace[AsyncTransaction]) -> list[int]:
        amounts = [int(value) for name in ("left", "right") for value in (await tx[name].scan(ALL_KEYS)).values()]
        assert sum(amounts) == 0
        return amounts

    await asyncio.gather(*(client.transact_across(block) for block in (transfer, audit) * 8))
    assert await client.transact_across(audit) == [-8, 8]
    await client.drop_keyspace("left")
    assert "left" not in [each.name for each in await client.keyspaces()]
    with pytest.raises(RejectedError, match="no keyspace"):
        await client.transact_across(audit)


async def test_a_commit_without_an_answer_takes_effect_once(client: AsyncClient, endpoints: list[str]) -> None:
    await client.create_keyspace("resent", transactions=True)

    async def append(tx: ByKeyspace[AsyncTransaction]) -> None:
        tx["resent"].put("log", (await tx["resent"].get("log") or b"") + b"the-commit")

    async with (
        relay_to(endpoints[0]) as relay,
        AsyncClient(relay.endpoint, timeout=PATIENCE) as writer,
        AsyncClient(endpoints, keyspace="resent", timeout=PATIENCE) as reader,
        reader.watch("log") as watch,
    ):
        relay.silence_at = b"the-commit"
        commit = asyncio.create_task(writer.transact_across(append))
        await anext(watch)
        relay.cut()
        await commit
        assert (await reader.range("log")).pairs[0].version == 1


async def test_high_priority_and_unread_adds_take_no_turn(client: AsyncClient) -> None:
    await client.create_keyspace("urgent", transactions=True)
    hot_keys, runs = client._calls.hot_keys, 0
    hot_keys.clock = lambda: 0  # no key expires, and no holder is stuck

    async def urgent(tx: ByKeyspace[AsyncTransaction]) -> None:
        tx["urgent"].put("hot", (await tx["urgent"].get("hot") or b"") + b"!")

    async def normal(tx: ByKeyspace[AsyncTransaction]) -> None:
        nonlocal runs
        runs += 1
        tx["urgent"].add("unread", 1)
        await urgent(tx)
        if runs == 1:
            await client.transact_across(urgent)
        else:
            await client.transact_across(lambda other: other["urgent"].get("hot"), priority="high")

    await client.transact_across(normal)
    assert [*hot_keys._keys] == [("urgent", b"hot")]


async def test_scans_watches_and_transactions_span_shards(client: AsyncClient, endpoints: list[str]) -> None:
    await client.create_keyspace("wide", shards=3)
    keys = [b"key/%02d" % i for i in range(20)]

    async def fill(tx: AsyncTransaction) -> None:
        for key in set(keys) - set(await tx.scan(ALL_KEYS)):
            tx.put(key, "")

    async with AsyncClient(endpoints, keyspace="wide", timeout=PATIENCE) as wide:
        async with wide.watch(ALL_KEYS) as watch:
            await wide.transact(fill)
            events = await anext(watch)
        async with wide.watch(ALL_KEYS, after=watch.cursor) as resumed:
            while len(events) < len(keys):
                events += await anext(resumed)
        assert sorted(event.pair.key for event in events) == keys
        assert [pair.key async for pair in wide.scan(ALL_KEYS, page_size=7)] == keys
        with pytest.raises(RejectedError, match="hash:tag"):
            await wide.lock("jobs")


async def test_a_watch_and_a_lease_outlive_a_split(client: AsyncClient, endpoints: list[str]) -> None:
    await client.create_keyspace("growing", shards=1)
    shard = next(each for each in await client.keyspaces() if each.name == "growing").shards[0]
    async with (
        AsyncClient(endpoints, keyspace="growing", timeout=PATIENCE) as growing,
        growing.watch(ALL_KEYS) as watch,
    ):
        start = watch.cursor
        async with growing.lease(PATIENCE) as lease:
            for i in range(10):
                await growing.put(f"key/{i}", "", lease=lease.id)
            await client.call(placement.Placement.SplitShard, placement_pb2.SplitShardRequest(shard=shard.id))
            while any(other.id == shard.id for each in await client.keyspaces() for other in each.shards):
                await asyncio.sleep(0.1)
        for reader in (watch, await growing.watch(ALL_KEYS, after=start)):
            types: list[str] = []
            while len(types) < 20:
                types += [event.type for event in await anext(reader)]
            assert sorted(types) == ["delete"] * 10 + ["put"] * 10


@pytest.mark.parametrize("shards", [0, 3])
def test_raw_calls_span_shards(endpoints: list[str], shards: int) -> None:
    with Client(endpoints, timeout=PATIENCE) as admin:
        admin.create_keyspace(f"raw-{shards}", shards=shards)
    with Client(endpoints, keyspace=f"raw-{shards}", timeout=PATIENCE) as client:
        request = store_pb2.WatchRangeRequest(range=store_pb2.KeyRange(key=b"k", range_end=b"l"))
        responses = client.stream(store.Store.Watch, request)
        assert len(next(responses).cursor) == max(shards, 1)
        for key in (b"k%d" % i for i in range(10)):
            client.call(rpc.KV.Put, rpc_pb2.PutRequest(key=key))
            assert next(each for each in responses if each.events).events[0].kv.key == key


@pytest.mark.parametrize(("shards", "by"), [(2, "hash"), (2, 0), (2, 128), (0, "tag")])
async def test_a_wrong_partitioning_is_rejected(client: AsyncClient, shards: int, by: Any) -> None:
    with pytest.raises(ValueError, match="partitioning"):
        await client.create_keyspace("wrong", shards=shards, partitioning=by)


def test_each_keyspace_checks_its_own_user(secure: str, tls: Tls) -> None:
    reset = keyspaces_pb2.ResetRootRequest(name="tenant", password="other")  # ends all tokens
    users = {"tenant": ("root", "other")}
    with Client(secure, tls=tls, user="root", password="secret", keyspace_users=users, timeout=PATIENCE) as client:
        client.create_keyspace("tenant", transactions=True)
        client.call(keyspaces.Keyspaces.ResetRoot, reset)
        client.transact_across(lambda tx: tx["tenant"].put("key", "1"))
        client.call(keyspaces.Keyspaces.ResetRoot, reset)
        assert client.transact_across(lambda tx: tx["tenant"].get("key")) == b"1"
        client.create_keyspace("guarded", shards=2)

        def count(tx: ByKeyspace[Transaction]) -> None:
            for name in ("tenant", "guarded"):
                tx[name].get("counter")
                tx[name].add("counter", 1, ttl=60)  # the client grants the lease as the user of that keyspace

        client.transact_across(count)
        pairs = client.transact_across(lambda tx: [tx[name].get_many(["counter"])[0] for name in ("tenant", "guarded")])
        assert all(pair and pair.lease for pair in pairs)
    with (
        Client(secure, tls=tls, user="root", password="secret", keyspace="guarded", timeout=PATIENCE) as client,
        client.watch(ALL_KEYS) as watch,
    ):
        client.transact(lambda tx: tx.put("key", ""))
        assert next(watch)[0].type == "put"
        assert watch.cursor.startswith("shards:")


def test_the_variables_select_the_cluster_and_the_keyspace(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CONCORD_KEYSPACE", "orders")
    assert AsyncClient("a")._calls.keyspace == "orders"
    assert AsyncClient("a", keyspace="other")._calls.keyspace == "other"
    monkeypatch.setenv("CONCORD_KEYSPACE", "")
    with pytest.raises(ValueError, match="CONCORD_KEYSPACE is empty"):
        AsyncClient("a")
    monkeypatch.setenv("CONCORD_ENDPOINTS", "")
    with pytest.raises(ValueError, match="no endpoints"):
        AsyncClient(keyspace="orders")
