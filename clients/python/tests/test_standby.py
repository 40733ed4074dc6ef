"""These tests need the servers of `clients/with-standby.sh`."""

import asyncio
import os
import signal
from contextlib import suppress

import pytest
from servers import PATIENCE

from concordkv import ALL_KEYS, AsyncClient, AsyncTransaction, RejectedError

SITES = os.environ.get("CONCORD_TEST_SITES")

pytestmark = pytest.mark.skipif(not SITES, reason="there is no standby")


def connect() -> AsyncClient:
    return AsyncClient(SITES, keyspace="wide", user="root", password="secret", timeout=PATIENCE)


async def test_calls_follow_the_primary() -> None:
    async def write(tx: AsyncTransaction) -> None:
        tx.put("python/idle", "")

    outdated = int(os.environ["CONCORD_TEST_OUTDATED"])
    os.kill(outdated, signal.SIGSTOP)  # until the clients have seen its successor
    async with connect() as busy, connect() as idle, busy.lease(PATIENCE) as lease, busy.watch(ALL_KEYS) as watch:
        await idle.put("python/idle", "")
        os.kill(outdated, signal.SIGCONT)
        written: list[bytes] = []
        refusals = ""
        for _ in range(2):
            switchover = await asyncio.create_subprocess_exec(os.environ["CONCORD_TEST_SWITCHOVER"])
            while switchover.returncode is None:
                written.append(b"%d" % len(written))
                await busy.put("python/busy", written[-1], lease=lease.id)
                with suppress(TimeoutError):
                    await asyncio.wait_for(switchover.wait(), 0.02)
            assert switchover.returncode == 0
            await idle.transact(write)
            with pytest.raises(RejectedError) as refused:
                await busy.put("number/1", "text")
            refusals += refused.value.reason
        assert "validator numbers refuses" in refusals
        assert "validator numbers failed" in refusals
        assert (await busy.range("python/busy")).pairs[0].version == len(written)
        seen: list[bytes] = []
        while len(seen) < len(written):
            seen += [event.pair.value for event in await anext(watch) if event.pair.key == b"python/busy"]
        assert seen == written
        assert lease.alive
