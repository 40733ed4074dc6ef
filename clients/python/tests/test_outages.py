import asyncio

from servers import PATIENCE, relay_to

import concordkv as kv
from concordkv import AsyncClient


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


async def test_closing_a_client_ends_its_work(client: AsyncClient) -> None:
    lock = await client.lock("closing")
    waiting = [asyncio.ensure_future(each) for each in (anext(await client.watch("never")), client.lock("closing"))]
    while await client.count(kv.prefix("closing/")) < 2:
        pass
    await client.close()
    failures = await asyncio.gather(*waiting, client.put("key", ""), return_exceptions=True)
    assert [type(each) for each in failures] == [kv.ClosedError] * 3
    assert not lock.held
