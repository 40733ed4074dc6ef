import asyncio

import pytest
from servers import PATIENCE

from concordkv import AsyncClient, Client, LeaseLostError, Put, prefix
from concordkv.proto.etcd import rpc, rpc_pb2, v3lock, v3lock_pb2


def test_a_lease_lives_while_its_owner_blocks(endpoints: list[str]) -> None:
    with Client(endpoints, timeout=PATIENCE) as client, client.lease(5) as lease, client.watch("expiring") as watch:
        client.put("expiring", "", lease=client.call(rpc.Lease.LeaseGrant, rpc_pb2.LeaseGrantRequest(TTL=6)).ID)
        assert any(events[-1].type == "delete" for events in watch)
        assert lease.alive
        assert watch.poll(0) == []
        client.call(rpc.Lease.LeaseRevoke, rpc_pb2.LeaseRevokeRequest(ID=lease.id))
        assert "no longer has" in str(lease.wait_ended())


async def test_a_lock_has_one_holder_at_a_time(client: AsyncClient) -> None:
    tokens = []

    async def hold() -> None:
        async with client.lock("turns", ttl=PATIENCE) as lock:
            tokens.append(lock.fencing_token)
            assert await client.batch([Put("turn", "")], when=[lock.guard])
            assert tokens[-1] == lock.fencing_token
        assert not lock.held
        assert not await client.batch([Put("turn", "")], when=[lock.guard])

    await asyncio.gather(*(hold() for _ in range(5)))
    assert tokens == sorted(set(tokens))


async def test_a_candidate_that_gives_up_leaves_the_queue(client: AsyncClient) -> None:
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


async def test_a_deleted_candidate_never_wins(client: AsyncClient) -> None:
    async with client.lock("deleted"), client.watch(prefix("deleted/")) as queue:
        waiting = asyncio.ensure_future(client.lock("deleted"))
        await client.delete((await anext(queue))[0].pair.key)
    with pytest.raises(LeaseLostError, match="was deleted"):
        await waiting


async def test_an_observer_sees_leaders_and_values(client: AsyncClient) -> None:
    assert await client.leader("vote") is None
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
