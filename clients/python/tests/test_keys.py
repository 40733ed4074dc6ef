import asyncio
import re
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from google.protobuf import descriptor_pool
from servers import PATIENCE

import concordkv as kv
from concordkv import AsyncClient, AsyncTransaction, Client, Delete, Get, Put, Transaction, prefix
from concordkv.proto.etcd import rpc, rpc_pb2


async def test_keys_and_values_are_any_bytes(client: AsyncClient) -> None:
    first = await client.put(b"k\xff\xff", b"\0\xfe")
    await client.put(b"k\xff\xff", "grün")
    old, new = await client.get(b"k\xff\xff", revision=first), await client.get(b"k\xff\xff")
    assert (old and old.value, new and new.text) == (b"\0\xfe", "grün")
    assert await client.delete(prefix(b"k\xff")) == 1
    assert await client.get(b"k\xff\xff") is None
    with pytest.raises(TypeError, match="not int"):
        await client.put("k", 5)  # type: ignore[arg-type]
    with pytest.raises(ValueError, match="ALL_KEYS"):
        prefix("")


async def test_a_scan_shows_one_revision(client: AsyncClient) -> None:
    await client.batch(Put(f"scan/{i}", "old") for i in range(5))
    seen = []
    async for pair in client.scan(prefix("scan/"), page_size=2):
        await client.put("scan/4", "new")
        seen.append(pair.text)
    assert seen == ["old"] * 5
    page = await client.range(kv.between("scan/1", "scan/4"), limit=1, descending=True)
    assert (page.pairs[0].key, page.count, page.more) == (b"scan/3", 3, True)


def test_a_scan_of_one_key_warns_its_caller(endpoints: list[str]) -> None:
    with Client(endpoints, timeout=PATIENCE) as client:
        client.batch([Put("m/", "0"), Put("m/1", "1")])
        with pytest.warns(UserWarning, match="prefix") as warned:
            assert [pair.text for pair in client.scan("m/")] == ["0"]  # type: ignore[arg-type]
    assert warned[0].filename == __file__


async def test_a_refused_put_leaves_no_lease(client: AsyncClient, endpoints: list[str]) -> None:
    async def leases() -> set[int]:
        await client.get("current")
        return {each.ID for each in (await client.call(rpc.Lease.LeaseLeases, rpc_pb2.LeaseLeasesRequest())).leases}

    before = await leases()
    async with AsyncClient(endpoints, timeout=PATIENCE) as writer:
        with pytest.raises(kv.RejectedError, match="key is not provided"):
            await writer.put("", "", ttl=600)
        with pytest.raises(ValueError, match="either a lease or a ttl"):
            await writer.put("key", "", lease=1, ttl=600)
        with pytest.raises(ValueError, match="positive"):
            await writer.put("key", "", ttl=0)
    assert await leases() <= before


async def test_a_batch_follows_its_conditions(client: AsyncClient) -> None:
    assert await client.batch([Put("batch", "1")], when=[kv.missing("batch")])
    refused = await client.batch([Delete("batch")], when=[kv.value_is("batch", "2")], otherwise=[Get("batch")])
    assert not refused
    when = [kv.exists("batch"), kv.unchanged(refused.reads[0][0])]
    assert (await client.batch([Delete("batch")], when=when)).deleted == 1


@pytest.mark.parametrize("change", [Put("seat/3", "x"), Put("seat/1", "y"), Delete("seat/1")])
async def test_each_change_of_a_scanned_range_repeats_a_transaction(client: AsyncClient, change: Put | Delete) -> None:
    await client.delete(prefix("seat/"))
    await client.batch([Put("seat/1", "x"), Put("seat/2", "x")])
    runs: list[AsyncTransaction] = []

    async def block(tx: AsyncTransaction) -> dict[bytes, bytes]:
        tx.put("seat/0", "own")
        tx.delete("seat/2")
        seen = await tx.scan(prefix("seat/"))
        if not runs:
            await client.batch([change])
        runs.append(tx)
        return seen

    assert [*(await client.transact(block)).items()] == [(p.key, p.value) async for p in client.scan(prefix("seat/"))]
    assert len(runs) == 2
    with pytest.raises(RuntimeError, match="has ended"):
        runs[1].put("late", "")


async def test_a_run_that_waits_for_its_turn_reads_the_current_value(client: AsyncClient) -> None:
    runs = 0

    async def increment(tx: AsyncTransaction) -> None:
        nonlocal runs
        runs += 1
        await tx.get("cold")
        tx.add("hot", 1)

    hot_keys = client._calls.hot_keys
    hot_keys.clock = lambda: 0  # no key expires, and no holder is stuck
    hot_keys.note_conflict([("", b"hot")])
    await asyncio.gather(*(client.transact(increment) for _ in range(8)))
    assert (runs, (await client.range("hot")).pairs[0].text) == (8, "8")


def test_threads_lose_no_increment(endpoints: list[str]) -> None:
    def increment(tx: Transaction) -> int:
        tx.put("threads", str(number := int(tx.get("threads") or 0) + 1))
        return number

    with Client(endpoints, timeout=PATIENCE) as client, ThreadPoolExecutor(4) as pool:
        with pytest.raises(ZeroDivisionError):
            client.transact(lambda tx: increment(tx) / 0)
        assert sorted(pool.map(client.transact, [increment] * 12)) == [*range(1, 13)]
        assert client.batch(Delete(pair.key) for pair in client.scan(prefix("threads"))).deleted == 1


async def test_a_watch_keeps_a_large_revision_together(client: AsyncClient) -> None:
    for i in range(5):
        await client.put(f"large/{i}", bytes(1_000_000))
    async with client.watch(prefix("large/"), previous=True) as watch:
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(anext(watch), 0.01)
        await client.delete(prefix("large/"))
        assert [event.previous and len(event.previous.value) for event in await anext(watch)] == [1_000_000] * 5
        reader = asyncio.ensure_future(anext(watch, None))
        await client.get("large")
    assert await reader is None


def test_a_watch_without_a_reference_ends_at_the_member(endpoints: list[str]) -> None:
    def watchers() -> int:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"{endpoints[0]}/metrics") as page:
            return int(re.findall(r"(?m)^etcd_debugging_mvcc_watcher_total\S* (\d+)", page.read().decode())[0])

    with Client(endpoints[0], timeout=PATIENCE) as client, client.watch("left"):
        revision, before = client.put("left", ""), watchers()
        assert before > 0
        for _ in range(20):
            for _events in client.watch("left", after=revision - 1):
                break
        while watchers() > before:
            time.sleep(0.1)


async def test_a_compacted_revision_has_its_own_error(client: AsyncClient) -> None:
    revisions = [await client.put("compacted", "") for _ in range(3)]
    await client.call(rpc.KV.Compact, rpc_pb2.CompactionRequest(revision=revisions[2]))
    with pytest.raises(kv.CompactedError):
        await client.get("compacted", revision=revisions[0])
    with pytest.raises(kv.CompactedError):
        await anext(await client.watch("compacted", after=revisions[0]))
    with pytest.raises(ValueError, match="cursor"):
        await client.watch("compacted", after="shards:?")


async def test_a_stream_has_all_answers(client: AsyncClient) -> None:
    parts = [part async for part in client.stream(rpc.Maintenance.Snapshot, rpc_pb2.SnapshotRequest())]
    assert len(parts[-1].blob) == 32  # the checksum


def test_the_message_names_of_etcd_stay_free() -> None:
    with pytest.raises(KeyError):
        descriptor_pool.Default().FindMessageTypeByName("etcdserverpb.PutRequest")


async def test_many_keys_in_one_call(client: AsyncClient) -> None:
    async with client.lease(60) as lease:
        with pytest.raises(kv.PutManyError, match="1 of 3 puts have failed") as failed:
            await client.put_many({"many/a": "1", "": "2", "many/b": "3"}, lease=lease.id)
        first, empty, last = failed.value.results
        assert failed.value.__cause__ is empty
        assert isinstance(empty, kv.RejectedError)
        pairs = await client.get_many([b"many/b", "many/c", "many/a"])
        assert [pair and (pair.mod_revision, pair.lease) for pair in pairs] == [
            (last, lease.id),
            None,
            (first, lease.id),
        ]
    with pytest.raises(TypeError, match="list of keys"):
        await client.get_many("many/a")
    with pytest.raises(TypeError, match="dict"):
        await client.put_many(["ab"])  # type: ignore[list-item]


async def test_half_a_surrogate_pair_is_rejected_in_keys_values_and_names(client: AsyncClient) -> None:
    cut = "cut/\ud83d"
    for call in (
        client.put(cut, ""),
        client.put("cut/value", cut),
        client.get(cut),
        client.put_many({"cut/first": "", cut: ""}),
        client.lock(cut),
        client.index(cut).drop(),
    ):
        with pytest.raises(ValueError, match="surrogate"):
            await call
    assert await client.count(prefix("cut/")) == 0
