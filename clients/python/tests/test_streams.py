"""Shared streams, and the budget for second copies of reads."""

import asyncio
import gc
import time
import weakref
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

import grpc
import pytest
from servers import PATIENCE

from concordkv import AsyncClient, Tls, prefix
from concordkv._watch import MAX_UNREAD_BYTES
from concordkv.proto.etcd import rpc_pb2


async def until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(PATIENCE):
        while not condition():
            await asyncio.sleep(0.01)


@dataclass
class Scripted:
    """A member that confirms watches, and responds to no read."""

    endpoint: str = ""
    healthy: bool = True
    calls: Counter[str] = field(default_factory=Counter)

    def service(self, details: Any) -> Any:
        self.calls[method := details.method.rpartition("/")[2]] += 1

        async def serve(requests: AsyncIterator[bytes], _: object) -> AsyncIterator[bytes]:
            if method == "Check" and self.healthy:
                yield b""
                return
            async for _request in requests:
                if method == "Watch":
                    self.calls["created"] += 1
                    yield rpc_pb2.WatchResponse(created=True, watch_id=self.calls["created"]).SerializeToString()
            await asyncio.Event().wait()

        return grpc.stream_stream_rpc_method_handler(serve)


@asynccontextmanager
async def scripted() -> AsyncIterator[Scripted]:
    member: Any = Scripted()
    server = grpc.aio.server(handlers=[member])
    member.endpoint = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    await server.start()
    try:
        yield member
    finally:
        await server.stop(0)


async def test_quiet_watches_share_their_stream_and_their_checks() -> None:
    async with scripted() as member, AsyncClient(member.endpoint, timeout=PATIENCE) as client:
        watches = [await client.watch("quiet") for _ in range(100)]
        readers = [asyncio.ensure_future(anext(watch, None)) for watch in watches]
        checks, start = member.calls["Check"], time.monotonic()
        await until(lambda: member.calls["Check"] >= checks + 2)
        assert time.monotonic() - start > 2
        assert member.calls["Watch"] == 1
        call = watches[0]._receiver._call
        for watch in watches:
            await watch.close()
        assert await asyncio.gather(*readers) == [None] * 100
        assert call
        assert call.stream.call.ended


async def test_a_slow_reader_buffers_little_and_resumes_without_an_interruption(client: AsyncClient) -> None:
    async with client.watch("unread") as slow, client.watch("unread") as quick:
        reasons: list[object] = []
        slow._receiver.observer = reasons.append
        for _round in range(12):
            await client.put("unread", bytes(1_000_000))
            await anext(quick)
        assert slow._receiver._unread_bytes < MAX_UNREAD_BYTES + 1_100_000
        versions: list[int] = []
        while len(versions) < 12:
            versions += [event.pair.version for event in await anext(slow)]
        assert versions == [*range(1, 13)]
        assert not any(reasons)


async def test_a_revision_above_the_limit_of_the_buffer_arrives(client: AsyncClient) -> None:
    for key in range(12):
        await client.put(f"wide/{key}", bytes(1_000_000))
    async with client.watch(prefix("wide/"), previous=True) as slow:
        await client.delete(prefix("wide/"))
        await client.put("wide/last", "")
        await until(lambda: not slow._receiver._call)
        assert len(await anext(slow)) == 12
        await until(lambda: slow._receiver._unread)  # it resumes before the next read
        assert len(await anext(slow)) == 1
        assert slow._receiver._unread_bytes == 0


@pytest.mark.parametrize("end", ["closed", "forgotten"])
async def test_a_watch_with_unread_events_releases_its_stream_and_its_state(client: AsyncClient, end: str) -> None:
    watch = await client.watch(end)
    receiver, call = weakref.ref(watch._receiver), watch._receiver._call
    assert call
    await client.put(end, "unread")
    await until(watch._receiver._unread.__len__)
    if end == "closed":
        await watch.close()
        assert not watch._receiver._unread
        assert call.stream.call.ended
    del watch
    await until(lambda: call.stream.call.ended and gc.collect() >= 0 and not receiver())


async def test_watches_stay_on_the_stream_of_an_earlier_login(secure: str, tls: Tls) -> None:
    async with (
        AsyncClient(secure, tls=tls, user="app", password="secret", timeout=PATIENCE) as client,
        client.watch("login") as older,
    ):
        client._calls._own[0].token = "expired.1"  # a new password would also end the stream
        await client.get("login")
        call = older._receiver._call
        async with client.watch("login") as newer:
            await client.put("login", "1")
            assert [(await anext(watch))[0].pair.text for watch in (older, newer)] == ["1", "1"]
            assert older._receiver._call is call


async def test_without_credit_a_slow_read_gets_a_second_copy_only_if_its_member_misses_a_check() -> None:
    async with (
        scripted() as first,
        scripted() as second,
        AsyncClient([first.endpoint, second.endpoint], timeout=PATIENCE) as client,
    ):

        def total(method: str) -> int:
            return first.calls[method] + second.calls[method]

        reads = [asyncio.create_task(client.get("slow")) for _ in range(11)]
        await until(lambda: total("Range") >= 21)
        checks = total("Check")
        await until(lambda: total("Check") >= checks + 2)
        assert total("Range") == 21
        max(first, second, key=lambda member: member.calls["Range"]).healthy = False
        await until(lambda: total("Range") == 22)
        for read in reads:
            read.cancel()
        await asyncio.wait(reads)
