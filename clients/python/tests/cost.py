"""The load program of bench/clients.py, which describes its input. `ours` is AsyncClient, and `blocking` is Client."""

import asyncio
import sys

from concordkv import AsyncClient, Client

KEY, VALUE = b"bench", bytes(256)
idle = []


def loads():
    for line in sys.stdin:
        load, count = line.split()
        yield load, int(count)
        print("done", flush=True)


def blocking(client):
    for load, count in loads():
        if load == "watch":
            with client.watch(KEY) as watch:
                print("ready", flush=True)
                while count > 0:
                    count -= len(next(watch))
        for _ in range(count):
            if load == "idle":
                idle.append(client.watch(f"idle/{len(idle)}"))
            elif load == "put":
                client.put(KEY, VALUE)
            else:
                client.get(KEY)


async def read_ours(client, count):
    async with await client.watch(KEY) as watch:
        print("ready", flush=True)
        while count > 0:
            count -= len(await anext(watch))


async def read_usual(client, count):
    watch = await client.watch(KEY)
    print("ready", flush=True)
    async for _ in watch:
        if (count := count - 1) == 0:
            break
    await watch.cancel()


async def run(client, read):
    async with client:
        for load, count in loads():
            if load == "watch":
                await read(client, count)
                continue
            for _ in range(count):
                if load == "idle":
                    idle.append(await client.watch(f"idle/{len(idle)}".encode()))
                else:
                    await (client.put(KEY, VALUE) if load == "put" else client.get(KEY))


if __name__ == "__main__":
    kind, endpoint = sys.argv[1:]
    if kind == "blocking":
        blocking(Client(endpoint))
    elif kind == "ours":
        asyncio.run(run(AsyncClient(endpoint), read_ours))
    else:
        import aetcd

        host, port = endpoint.removeprefix("http://").split(":")
        asyncio.run(run(aetcd.Client(host, int(port)), read_usual))
