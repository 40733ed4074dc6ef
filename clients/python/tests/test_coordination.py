import asyncio
import threading
import time
from contextlib import suppress

import pytest
from servers import PATIENCE

from concordkv import AsyncClient, AsyncTransaction, Client, LeaseLostError, prefix
from concordkv.proto.etcd import rpc, rpc_pb2, v3lock, v3lock_pb2


def test_a_lease_lives_while_its_owner_blocks(endpoints: list[str]) -> None:
    with Client(endpoints, timeout=PATIENCE) as client, client.lease(5) as lease, client.watch("expiring") as watch:
        client.put("expiring", "", lease=client.call(rpc.Lease.LeaseGrant, rpc_pb2.LeaseGrantRequest(TTL=6)).ID)
        assert any(events[-1].type == "delete" for events in watch)
        assert lease.alive
        assert watch.poll(0) == []
        client.call(rpc.Lease.LeaseRevoke, rpc_pb2.LeaseRevokeRequest(ID=lease.id))
        assert "no longer has" in str(lease.wait_ended())


def test_a_lock_outlasts_a_blocked_listener_and_a_computation(endpoints: list[str]) -> None:
    entered, release = threading.Event(), threading.Event()

    def block(_: object) -> None:
        entered.set()
        release.wait()

    with Client(endpoints, timeout=PATIENCE) as client, client.local_copy(prefix("blocked-listener/")) as copy:
        copy.add_listener(block)
        client.put("blocked-listener/key", "")
        entered.wait()
        with client.lock("computing", ttl=4) as lock:
            end = time.monotonic() + 4.1
            while time.monotonic() < end:
                pass
            release.set()
            assert lock.held


async def test_a_loss_is_reported_directly_after_a_blocked_event_loop(client: AsyncClient) -> None:
    lock = await client.lock("stalled", ttl=2)
    ended = asyncio.create_task(lock.wait_ended())
    time.sleep(2.1)
    assert not lock.held
    for _turn in range(10):
        await asyncio.sleep(0)
    assert "in time" in str(ended.result())
    with pytest.raises(LeaseLostError, match="in time"):
        await lock.close()
    await lock.close()


async def test_a_cancelled_candidate_leaves_the_queue_of_etcds_lock(client: AsyncClient) -> None:
    async with client.lease(PATIENCE) as lease:
        await client.call(v3lock.Lock.Lock, v3lock_pb2.LockRequest(name=b"busy", lease=lease.id))
        with pytest.raises(TimeoutError, match="still holds busy"):
            await client.lock("busy", timeout=0)
        async with client.watch(prefix("busy/")) as queue:
            waiting = asyncio.ensure_future(client.lock("busy"))
            await anext(queue)
        waiting.cancel()
        await asyncio.wait([waiting])
        assert await client.count(prefix("busy/")) == 1
    async with client.lock("busy", timeout=0) as lock:
        assert lock.held


async def test_closing_a_client_releases_its_locks_only(client: AsyncClient, endpoints: list[str]) -> None:
    async with AsyncClient(endpoints, timeout=PATIENCE) as leaving:
        await leaving.campaign("left/role", "a", ttl=600)
        await leaving.put("left/key", "", lease=(await leaving.lease(600)).id)
    assert [pair.key async for pair in client.scan(prefix("left/"))] == [b"left/key"]


async def test_an_observer_sees_leaders_and_values(client: AsyncClient) -> None:
    assert await client.leader("vote") is None
    with pytest.raises(TimeoutError, match="no new leader"):
        await anext(client.observe("vote", timeout=0.1))
    leaders = client.observe("vote")
    seen = asyncio.ensure_future(anext(leaders))
    async with client.campaign("vote", "a") as first:
        assert (await seen).text == "a"
        second = asyncio.ensure_future(client.campaign("vote", "c"))
        await first.proclaim("b")
        assert (await anext(leaders)).text == "b"
    async with await second:
        assert (await anext(leaders)).text == "c"
    with pytest.raises(LeaseLostError):
        await first.proclaim("late")


async def test_a_failed_guard_prevents_the_commit_even_if_it_is_caught(client: AsyncClient) -> None:
    runs = 0

    async def write(tx: AsyncTransaction) -> None:
        nonlocal runs
        runs += 1
        with suppress(LeaseLostError):
            await tx.guard(lock)
        tx.put("caught-guard", str(runs))

    async with client.lock("caught") as lock:
        await client.transact(write)
    with pytest.raises(LeaseLostError):
        await client.transact(write)
    assert (runs, (await client.range("caught-guard")).pairs[0].text) == (2, "1")


def test_leaving_a_block_reports_a_lost_lock_unless_the_block_has_failed(endpoints: list[str]) -> None:
    def lose(client: Client, fails: bool) -> None:
        with client.lock("taken-away") as lock:
            client.delete(lock.key)
            if fails:
                raise KeyError

    with Client(endpoints, timeout=PATIENCE) as client:
        with pytest.raises(LeaseLostError, match="lost before its release"):
            lose(client, False)
        with pytest.raises(KeyError):
            lose(client, True)


@pytest.mark.parametrize("fails", [False, True])
async def test_leaving_an_async_block_reports_a_lost_lock(client: AsyncClient, fails: bool) -> None:
    async def lose() -> None:
        async with client.lock("taken-away") as lock:
            await client.delete(lock.key)
            if fails:
                raise KeyError

    with pytest.raises(KeyError if fails else LeaseLostError):
        await lose()
