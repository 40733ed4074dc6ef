import asyncio
from contextlib import suppress

import pytest
from servers import PATIENCE, Node, free_addresses, relay_to

import concordkv as kv
from concordkv import AsyncClient
from concordkv.proto.etcd import rpc, rpc_pb2


async def test_a_write_without_an_answer_is_not_repeated(client: AsyncClient, endpoints: list[str]) -> None:
    async with relay_to(endpoints[0]) as relay, AsyncClient(relay.endpoint, timeout=PATIENCE) as writer:
        relay.silence_at = b"only-once"
        async with client.watch("only-once") as watch:
            write = asyncio.create_task(writer.put("only-once", ""))
            await anext(watch)
        relay.cut()
        with pytest.raises(kv.OutcomeUnknownError, match="may or may not"):
            await write
        assert (await writer.range("only-once")).pairs[0].version == 1


async def test_reads_and_watches_leave_a_silent_member(client: AsyncClient, endpoints: list[str]) -> None:
    async with (
        relay_to(endpoints[0]) as first,
        relay_to(endpoints[1]) as second,
        AsyncClient([first.endpoint, second.endpoint], timeout=PATIENCE) as reader,
    ):
        second.silent = True
        async with reader.watch("watched") as watch:
            first.silence_at = b"the-read"
            read = asyncio.create_task(reader.get("the-read"))
            while not first.silent:
                await client.get("watched")
            second.cut()
            assert await read is None
            await client.put("watched", "1")
            assert [event.pair.text for event in await anext(watch)] == ["1"]


async def test_a_lock_is_lost_before_another_client_gets_it(client: AsyncClient, endpoints: list[str]) -> None:
    async with relay_to(endpoints[0]) as relay, AsyncClient(relay.endpoint, timeout=PATIENCE) as holder:
        lock = await holder.lock("cut-off", ttl=3)
        relay.silent = True
        async with client.lock("cut-off"):
            assert not lock.held
        assert isinstance(await lock.wait_ended(), kv.LeaseLostError)


async def test_unreachable_endpoints_are_named_or_skipped(endpoints: list[str]) -> None:
    dead = free_addresses(2)
    async with AsyncClient(dead) as client:
        with pytest.raises(kv.UnreachableError, match=f"{dead[0]}.*refused.*{dead[1]}"):
            await client.put("key", "")
    async with AsyncClient([*dead, *endpoints], timeout=PATIENCE) as client:
        assert await client.put("key", "") > 0


async def test_closing_a_client_ends_its_work(client: AsyncClient) -> None:
    lock = await client.lock("closing")
    waiting = [asyncio.ensure_future(each) for each in (anext(await client.watch("never")), client.lock("closing"))]
    while await client.count(kv.prefix("closing/")) < 2:
        pass
    await client.close()
    failures = await asyncio.gather(*waiting, client.put("key", ""), return_exceptions=True)
    assert [type(each) for each in failures] == [kv.ClosedError] * 3
    assert not lock.held


async def test_a_watch_and_a_lock_outlive_the_leader(client: AsyncClient, nodes: list[Node]) -> None:
    status = await client.call(rpc.Maintenance.Status, rpc_pb2.StatusRequest())
    members = (await client.call(rpc.Cluster.MemberList, rpc_pb2.MemberListRequest())).members
    leader = next(nodes[int(member.name[1:])] for member in members if status.leader == member.ID)
    async with (
        AsyncClient([node.endpoint for node in (leader, *nodes)], timeout=PATIENCE) as near,
        near.watch("rounds") as watch,
        near.lock("survivor", ttl=PATIENCE) as lock,
    ):
        for i in range(10):
            if i == 5:
                leader.kill()
            with suppress(kv.OutcomeUnknownError):
                await near.put("rounds", "")
        last = (await near.range("rounds")).pairs[0].version
        versions: list[int] = []
        while last not in versions:
            versions += [event.pair.version for event in await anext(watch)]
        assert versions == [*range(1, last + 1)]
        assert last > 5
        assert await near.batch([], when=[lock.guard])
    leader.start()
    leader.await_service()
