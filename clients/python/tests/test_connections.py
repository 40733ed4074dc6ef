"""HTTP/2 and proxies. The server of the gRPC library stands for servers with other settings than those of a member."""

import asyncio
import base64
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import grpc
import pytest
from servers import PATIENCE, relay_to

from concordkv import AsyncClient, OutcomeUnknownError, Tls, UnreachableError, _http2
from concordkv._dial import Dialer
from concordkv._membership import usable_endpoints
from concordkv._options import parse_endpoint, parse_endpoints
from concordkv.proto.etcd import rpc
from concordkv.proto.etcd.rpc_pb2 import (
    AuthRoleDeleteRequest,
    Member,
    PutRequest,
    PutResponse,
    SnapshotRequest,
    SnapshotResponse,
)


@asynccontextmanager
async def serving(
    put: Callable[[bytes, Any], Awaitable[bytes]], path: Path | None = None, **settings: int
) -> AsyncIterator[tuple[grpc.aio.Server, str]]:
    async def snapshot(*_: object) -> AsyncIterator[bytes]:
        for _part in range(40):
            yield SnapshotResponse(blob=bytes(1 << 20)).SerializeToString()

    options = [(f"grpc.{name}", value) for name, value in {"max_receive_message_length": -1, **settings}.items()]
    handlers = [
        grpc.method_handlers_generic_handler("etcdserverpb.KV", {"Put": grpc.unary_unary_rpc_method_handler(put)}),
        grpc.method_handlers_generic_handler(
            "etcdserverpb.Maintenance", {"Snapshot": grpc.unary_stream_rpc_method_handler(snapshot)}
        ),
    ]
    server = grpc.aio.server(handlers=handlers, options=options)
    port = server.add_insecure_port(f"unix:{path}" if path else "127.0.0.1:0")
    await server.start()
    try:
        yield server, f"unix://{path}" if path else f"127.0.0.1:{port}"
    finally:
        await server.stop(0)


async def echo(request: bytes, _: Any) -> bytes:
    answer = PutResponse()
    answer.prev_kv.value = PutRequest.FromString(request).value
    return answer.SerializeToString()


async def test_large_calls_wait_for_windows_and_free_streams(tmp_path: Path) -> None:
    values = [bytes([number]) * size for number, size in enumerate([0, 1, 16_384, 65_536, 9_000_000, 5_000_000])]
    async with (
        serving(echo, tmp_path / "s", max_concurrent_streams=2) as (_, endpoint),
        AsyncClient(endpoint, timeout=PATIENCE) as client,
    ):
        answers = await asyncio.gather(*(client.call(rpc.KV.Put, PutRequest(value=value)) for value in values))
    assert [answer.prev_kv.value for answer in answers] == values


async def test_a_slow_reader_buffers_little_and_delays_no_other_call() -> None:
    async with serving(echo) as (_, endpoint), AsyncClient(endpoint, timeout=PATIENCE) as client:
        stream = client.stream(rpc.Maintenance.Snapshot, SnapshotRequest())
        await anext(stream)
        (call,) = client._calls.router.members[0].connection()._calls.values()
        for _round in range(50):
            await client.put("key", bytes(100_000))
        assert len(call.answers) <= 5
        assert len([part async for part in stream]) == 39


async def test_a_long_token_arrives() -> None:
    async def token(_: bytes, context: Any) -> bytes:
        return await echo(
            PutRequest(value=dict(context.invocation_metadata())["token"].encode()).SerializeToString(), 0
        )

    async with serving(token, max_metadata_size=100_000) as (_, endpoint):
        for size in (126, 127, 128, 255, 40_000):
            async with AsyncClient(endpoint, token="t" * size, timeout=PATIENCE) as client:
                assert len((await client.call(rpc.KV.Put, PutRequest())).prev_kv.value) == size


async def test_a_server_that_stops_in_order_finishes_an_open_write() -> None:
    arrived, proceed = asyncio.Event(), asyncio.Event()

    async def slow(request: bytes, _: Any) -> bytes:
        arrived.set()
        await proceed.wait()
        return await echo(request, 0)

    async with serving(slow) as (server, endpoint), AsyncClient(endpoint, timeout=PATIENCE) as client:
        write = asyncio.create_task(client.call(rpc.KV.Put, PutRequest(value=b"done")))
        await arrived.wait()
        stopping = asyncio.create_task(server.stop(PATIENCE))
        while (connection := client._calls.router.members[0]._connection) and not connection.failure:
            await asyncio.sleep(0.01)
        proceed.set()
        assert (await write).prev_kv.value == b"done"
        await stopping


async def test_a_silent_connection_ends(endpoints: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_http2, "_TICK_SECONDS", 0.5)
    async with relay_to(endpoints[0]) as relay, AsyncClient(relay.endpoint, timeout=PATIENCE) as client:
        relay.silence_at = b"unanswered"
        with pytest.raises(OutcomeUnknownError, match="not respond to a ping"):
            await client.call(rpc.Auth.RoleDelete, AuthRoleDeleteRequest(role="unanswered"))


async def test_a_new_connection_replaces_a_silent_one(client: AsyncClient, endpoints: list[str]) -> None:
    async with (
        relay_to(endpoints[0]) as relay,
        AsyncClient(relay.endpoint, timeout=PATIENCE) as reader,
        reader.watch("forgotten") as watch,
    ):
        relay.forget()
        await client.put("forgotten", "1")
        async with asyncio.timeout(45):  # a ping ends the connection later
            assert (await anext(watch))[0].pair.text == "1"


async def test_a_client_without_a_reference_ends_its_connection(endpoints: list[str]) -> None:
    client = AsyncClient(endpoints[0], timeout=PATIENCE, follow_members=0.1)
    await client.get("key")
    connection = client._calls.router.members[0]._connection
    assert connection
    del client
    while not connection.failure:
        await asyncio.sleep(0.01)


@asynccontextmanager
async def answering(answer: bytes, requests: list[bytes]) -> AsyncIterator[str]:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        requests.append(await reader.read(65536))
        writer.write(answer)
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def test_another_protocol_is_named() -> None:
    async with answering(b"HTTP/1.1 400 Bad Request\r\n\r\n", []) as endpoint, AsyncClient(endpoint) as client:
        with pytest.raises(UnreachableError, match=r"does not speak gRPC.*HTTP/1\.1 400"):
            await client.put("key", "")


async def test_a_certificate_must_have_the_name_of_the_host(secure: str, tls: Tls) -> None:
    async with AsyncClient(secure.replace("127.0.0.1", "localhost"), tls=tls, timeout=PATIENCE) as client:
        with pytest.raises(UnreachableError, match="not valid for 'localhost'"):
            await client.get("key")


async def test_a_proxy_gets_its_password_and_no_error_has_it() -> None:
    requests: list[bytes] = []
    async with (
        answering(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n", requests) as proxy,
        AsyncClient(proxy, proxy=f" HTTP://ann:se%40cret@{proxy}/ ", timeout=PATIENCE) as client,
    ):
        with pytest.raises(UnreachableError, match=f"proxy {proxy}.*407") as failed:
            await client.get("key")
    assert b"Proxy-Authorization: Basic " + base64.b64encode(b"ann:se@cret") in requests[0]
    with pytest.raises(ValueError, match="http://") as refused:
        AsyncClient(proxy="socks5://ann:secret@127.0.0.1:1")
    assert "cret" not in f"{failed.value} {refused.value}"


def test_variables_choose_the_proxy_of_other_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    """It opens no connection."""

    def proxied(proxy: str | None = None) -> list[str]:
        hosts = "a.invalid,kv.b.invalid,ab.invalid,192.0.2.1,localhost,[::1],unix:///run/kv"
        return [each.host for each in parse_endpoints(hosts, False) if Dialer({"proxy": proxy}).proxy_for(each)]

    for name in ("CONCORD_PROXY", "grpc_proxy", "no_grpc_proxy"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", "B.invalid, 192.0.2.0/24")
    assert proxied() == ["a.invalid", "ab.invalid"]
    assert proxied("None") == []
    assert len(proxied("http://127.0.0.1:1")) == 6


def test_no_proxy_follows_the_shared_table(monkeypatch: pytest.MonkeyPatch) -> None:
    lines = (Path(__file__).parents[2] / "contract/no_proxy.tsv").read_text().splitlines()
    rows = [line.split("\t") for line in lines if not line.startswith("#")]
    assert rows
    for name in ("CONCORD_PROXY", "grpc_proxy", "no_grpc_proxy"):
        monkeypatch.setenv(name, "")  # an empty variable hides no later one
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:1")
    for value, endpoint, way in rows:
        monkeypatch.setenv("no_proxy", "" if value == "-" else value)
        assert ("proxy" if Dialer({}).proxy_for(parse_endpoint(endpoint, False)) else "direct") == way, (
            value,
            endpoint,
        )


def test_only_usable_urls_of_members_become_endpoints() -> None:
    urls = ["http://a:1", "https://b:1", "http://0.0.0.0:1", "http://[::]:1", "http://localhost:1", "unix://s", "?"]
    members = [Member(name="n", clientURLs=urls), Member(clientURLs=["https://unstarted:1"])]

    def hosts(given: str) -> list[str]:
        return [each.host for each in usable_endpoints(members, [parse_endpoint(given, False)])]

    assert (hosts("c"), hosts("https://c"), hosts("127.0.0.1")) == (["a", "b"], ["b"], ["a", "b", "localhost"])
