import asyncio
import queue

import pytest
from servers import PATIENCE, relay_to

from concordkv import AsyncClient, Client, ClosedError, Delete, Event, Put, prefix


def summary(events: list[Event]) -> list[tuple[str, bytes, bytes, bytes | None]]:
    return sorted(
        (each.type, each.pair.key, each.pair.value, each.previous.value if each.previous else None) for each in events
    )


async def test_a_slow_listener_gets_the_net_changes(client: AsyncClient, caplog: pytest.LogCaptureFixture) -> None:
    await client.batch([Put("net/changed", "0"), Put("net/deleted", "0")])
    calls: asyncio.Queue[list[Event]] = asyncio.Queue()
    proceed = asyncio.Event()

    async def slow(events: list[Event]) -> None:
        calls.put_nowait(events)
        await proceed.wait()

    async with client.local_copy(prefix("net/")) as copy:
        copy.add_listener(lambda _: 1 / 0)
        copy.add_listener(slow)
        await client.put("net/changed", "1")
        assert summary(await calls.get()) == [("put", b"net/changed", b"1", b"0")]
        await client.batch([Put("net/changed", "2"), Put("net/brief", ""), Delete("net/deleted")])
        await client.batch([Put("net/changed", "3"), Delete("net/brief")])
        while [pair.text for pair in copy.pairs()] != ["3"]:
            await asyncio.sleep(0.01)
        proceed.set()
        assert summary(await calls.get()) == [
            ("delete", b"net/deleted", b"", b"0"),
            ("put", b"net/changed", b"3", b"1"),
        ]
    assert "ZeroDivisionError" in caplog.text
    assert isinstance(copy.stale_reason, ClosedError)


async def test_a_listener_learns_when_the_copy_is_stale(endpoints: list[str]) -> None:
    states: asyncio.Queue[tuple[list[Event], bool]] = asyncio.Queue()
    async with (
        relay_to(endpoints[0]) as relay,
        AsyncClient(relay.endpoint, timeout=PATIENCE) as client,
        client.local_copy(prefix("states/")) as copy,
    ):
        copy.add_listener(lambda events: states.put_nowait((events, copy.stale)))
        relay.cut()
        assert [await states.get(), await states.get()] == [([], True), ([], False)]


def test_a_blocking_listener_may_use_the_client(endpoints: list[str]) -> None:
    counts: queue.Queue[int] = queue.Queue()
    with Client(endpoints, timeout=PATIENCE) as client, client.local_copy(prefix("heard/")) as copy:
        copy.add_listener(lambda _: counts.put(client.count(prefix("heard/"))))
        client.put("heard/a", "1")
        assert counts.get(timeout=PATIENCE) == 1
        assert (copy.get("heard/a"), copy.get("heard/b")) == (client.get("heard/a"), None)
        with pytest.raises(ValueError, match="whole key"):
            copy.get("a")
        with pytest.raises(TypeError, match="use prefix"):
            client.local_copy("heard/")  # type: ignore[arg-type]
