"""The load program of bench/breadth, whose features.py describes its input.

The argument `ours` selects AsyncClient, `blocking` selects Client, and `usual` selects aetcd. The first two run the
same steps: a blocking call has already ended when `settle` gets its result.
"""

import asyncio
import inspect
import sys

from concordkv import AsyncClient, Client, Point, Put, missing, prefix

VALUE = bytes(200)
idle = []


async def settle(result):
    return await result if inspect.isawaitable(result) else result


async def gather(items):
    return [each async for each in items] if hasattr(items, "__aiter__") else list(items)


class Ours:
    def __init__(self, kind, url, keyspace):
        self.blocking = kind == "blocking"
        selection = {} if keyspace == "default" else {"keyspace": keyspace}
        self.client = (Client if self.blocking else AsyncClient)(url, **selection)

    def put(self, _, size):
        return self.client.put(f"value/{size}", bytes(size))

    def get(self, _, size):
        return self.client.get(f"value/{size}")

    async def scan(self, _, size):
        assert len(await gather(self.client.scan(prefix(f"scan/{size}/")))) == size

    def delete(self, number, _):
        return self.client.delete(prefix(f"delete/{number}/"))

    def txn(self, _, size):
        return self.client.batch([Put(f"txn/{{t}}/{n}", VALUE) for n in range(size)], when=[missing("txn/{t}/absent")])

    def transaction(self, _, size):
        def blocking(tx):
            for n in range(size):
                tx.get(f"account/{n}")
                tx.put(f"account/{n}", VALUE)

        async def waiting(tx):
            for n in range(size):
                await tx.get(f"account/{n}")
                tx.put(f"account/{n}", VALUE)

        return self.client.transact(blocking if self.blocking else waiting)

    def add(self, _, size):
        def blocking(tx):
            for n in range(size):
                tx.add(f"counter/{n}", 1)

        async def waiting(tx):
            blocking(tx)

        if size == 1:
            return self.client.add("counter/0", 1)
        return self.client.transact(blocking if self.blocking else waiting)

    async def watch(self, count, size):
        watch = await settle(self.client.watch(f"value/{size}"))
        print("ready", flush=True)
        while count > 0:
            count -= len(next(watch) if self.blocking else await anext(watch))
        await settle(watch.close())

    async def idle(self, *_):
        idle.append(await settle(self.client.watch(f"idle/{len(idle)}")))

    async def lease(self, _, size):
        lease = await settle(self.client.lease(ttl=60))
        for n in range(size):
            await settle(self.client.put(f"leased/{n}", VALUE, lease=lease.id))
        await settle(lease.close())

    async def lock(self, *_):
        await settle((await settle(self.client.lock("lock/{t}"))).close())

    async def search(self, _, size):
        assert len((await settle(self.client.index("documents").search("common", limit=size))).hits) == size

    def append(self, _, size):
        return self.client.series.append([Point("load", 1.5, {"host": str(n)}) for n in range(size)])

    async def series(self, _, size):
        assert len(await gather(self.client.series.range(f'stored{{points="{size}"}}'))) == size


class Usual:
    def __init__(self, _, url, __):
        import aetcd

        host, port = url.removeprefix("http://").split(":")
        self.client = aetcd.Client(host, int(port))

    def put(self, _, size):
        return self.client.put(f"value/{size}".encode(), bytes(size))

    def get(self, _, size):
        return self.client.get(f"value/{size}".encode())

    async def scan(self, _, size):
        assert len(list(await self.client.get_prefix(f"scan/{size}/".encode()))) == size

    def delete(self, number, _):
        return self.client.delete_prefix(f"delete/{number}/".encode())

    def txn(self, _, size):
        steps = self.client.transactions
        puts = [steps.put(f"txn/{{t}}/{n}".encode(), VALUE) for n in range(size)]
        return self.client.transaction([steps.version(b"txn/{t}/absent") == 0], puts, [])

    async def watch(self, count, size):
        watch = await self.client.watch(f"value/{size}".encode())
        print("ready", flush=True)
        async for _ in watch:
            if (count := count - 1) == 0:
                break
        await watch.cancel()

    async def idle(self, *_):
        idle.append(await self.client.watch(f"idle/{len(idle)}".encode()))

    async def lease(self, _, size):
        lease = await self.client.lease(60)
        for n in range(size):
            await self.client.put(f"leased/{n}".encode(), VALUE, lease=lease)
        await lease.revoke()

    async def lock(self, *_):
        async with self.client.lock(b"lock/{t}"):
            pass


async def main(kind):
    loads = None
    for line in sys.stdin:
        name, first, second = line.split()
        if name == "use":
            if loads:
                await settle(loads.client.close())
            loads = (Usual if kind == "usual" else Ours)(kind, first, second)
        elif name == "watch":
            await loads.watch(int(first), int(second))
        elif step := getattr(loads, name, None):
            for number in range(int(first)):
                await settle(step(number, int(second)))
        else:
            print("none", flush=True)
            continue
        print("done", flush=True)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
