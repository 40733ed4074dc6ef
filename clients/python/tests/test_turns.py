import asyncio
import math
import socket
from contextlib import nullcontext, suppress
from pathlib import Path

import pytest
from servers import PATIENCE

from concordkv import AsyncClient, AsyncTransaction, Client, KeyRange, OverdueError, Transaction, prefix
from concordkv._turns import HotKeys, ScopedKey, Turn, inside_block

A, B, C = (("", key) for key in (b"a", b"b", b"c"))


class Scene:
    def __init__(self) -> None:
        self.now = 0.0
        self.hot = HotKeys(lambda: self.now)

    async def rerun(self, *keys: ScopedKey, timeout: float = math.inf) -> tuple[Turn, asyncio.Task[bool]]:
        """Returns when the transaction has entered the queue."""
        turn = Turn(self.hot, timeout)
        taken = asyncio.create_task(turn.after_conflict([*keys]))
        await asyncio.sleep(0)
        return turn, taken

    def delays(self, key: ScopedKey) -> bool:
        return self.hot.find(key[0], KeyRange(key[1])) is not None


@pytest.fixture
def scene() -> Scene:
    return Scene()


async def test_turns_are_granted_first_in_first_out(scene: Scene) -> None:
    queue = [await scene.rerun(*keys) for keys in ([A, B], [B], [C, A], [C])]
    while queue:
        turn, taken = queue.pop(0)
        assert await taken
        assert not await turn.after_conflict([A]), "a later conflict pauses"
        assert not any(later.done() for _, later in queue)
        turn.end([A])


def test_a_key_stays_in_its_group(scene: Scene) -> None:
    first, second = scene.hot.note_conflict([A]), scene.hot.note_conflict([B])
    assert scene.hot.note_conflict([C, B, A]) is second
    assert (first and first.keys, second and second.keys) == ({A}, {B, C})


def test_the_memory_has_limits(scene: Scene) -> None:
    keys = [("", b"%d" % i) for i in range(1001)]
    scene.hot.note_conflict(keys)
    assert [*filter(scene.delays, keys)] == keys[:16]
    for key in keys:
        scene.hot.note_conflict([key])
    assert [*filter(scene.delays, keys)] == keys[1:]
    scene.now = 4.9
    scene.hot.note_conflict([keys[1]])
    scene.now = 5
    assert [*filter(scene.delays, keys)] == [keys[1]]
    assert (bool(scene.hot.find("", prefix("1"))), scene.hot.find("other", prefix("1"))) == (True, None)


async def test_a_waiter_passes_a_stuck_holder_but_stays_in_a_queue_that_moves(scene: Scene) -> None:
    first, _ = await scene.rerun(A)
    scene.now = 0.99
    (second, _), (_, third), (_, fourth) = [await scene.rerun(A) for _ in range(3)]
    first.end([A])
    scene.now = 1.98
    _, fifth = await scene.rerun(A)
    assert not fifth.done()
    second.end([A])
    assert await third
    scene.now = 3
    assert (await fourth, await fifth) == (False, False)


async def test_a_waiter_leaves_at_its_cancellation_its_deadline_or_its_end(scene: Scene) -> None:
    holder, _ = await scene.rerun(A)
    (_, cancelled), (ended, unused) = await scene.rerun(A), await scene.rerun(A)
    (_, late), (_, last) = await scene.rerun(A, timeout=0.002), await scene.rerun(A)
    cancelled.cancel()
    ended.end([])
    scene.now = 0.001
    assert (await unused, await late, cancelled.cancelled()) == (False, False, True)
    holder.end([A])
    assert await last


@pytest.mark.parametrize(("written", "delays"), [([], False), ([C], False), ([B], True)])
async def test_a_wrong_guess_stops_the_waits_until_the_next_conflict(
    scene: Scene, written: list[ScopedKey], delays: bool
) -> None:
    scene.hot.note_conflict([A, B])
    turn = Turn(scene.hot, math.inf)
    await turn.before_read("", KeyRange(b"a"))
    turn.end(written)
    assert (scene.delays(A), scene.delays(B)) == (delays, True)
    scene.hot.note_conflict([A])
    assert scene.delays(A)


SCENARIOS = (Path(__file__).parents[2] / "contract/turns.tsv").read_text().strip().split("\n\n")[1:]


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda text: text.partition("\n")[0])
async def test_a_scenario_of_the_contract(scene: Scene, scenario: str) -> None:
    turns: dict[str, Turn] = {}
    waits: dict[str, asyncio.Task[bool]] = {}
    for line in scenario.splitlines()[1:]:
        millis, name, event, letters, expected = line.split("\t")
        scene.now, keys = int(millis) / 1000, [("", letter.encode()) for letter in letters]
        turn = turns.setdefault(name, Turn(scene.hot, 5, name))
        with inside_block("outer") if name == "nested" else nullcontext():
            if event == "read":
                waits[name] = asyncio.create_task(turn.before_read("", KeyRange(letters.encode())))
            elif event == "conflict":
                waits[name] = asyncio.create_task(turn.after_conflict(keys))
            elif event == "write":
                turn.wrote(keys)
            elif event == "end":
                turn.end([])
        if expected == "waits":
            await asyncio.sleep(0)
            assert not waits[name].done(), line
        elif expected != "-":
            await asyncio.wait_for(waits[name], 60)
            assert (turn._group is not None) == (expected == "holds"), line


async def test_a_nested_block_does_not_wait_for_its_caller(scene: Scene, endpoints: list[str]) -> None:
    """The clock stands still, so a wait would last."""

    async def outer(tx: AsyncTransaction) -> None:
        await tx.get("a")
        await asyncio.wait_for(client.transact(lambda nested: nested.get("a")), PATIENCE)

    def blocking_outer(tx: Transaction) -> None:
        tx.get("a")
        blocking.transact(lambda nested: nested.get("a"))

    async with AsyncClient(endpoints, timeout=PATIENCE) as client:
        client._calls._hot_keys.default_factory = lambda: scene.hot
        scene.hot.note_conflict([A])
        await client.transact(outer)
        assert not scene.delays(A), "the outer block has held the turn"
    with Client(endpoints, timeout=PATIENCE) as blocking:
        blocking._inner._calls._hot_keys.default_factory = lambda: scene.hot
        scene.hot.note_conflict([A])
        blocking.transact(blocking_outer)
        assert not scene.delays(A)


async def test_the_timeout_of_a_transaction_limits_its_wait_and_releases_its_turn(endpoints: list[str]) -> None:
    async def late(tx: AsyncTransaction) -> None:
        tx.put("a", "late")
        await tx.get_many(["b", "c"])
        await asyncio.sleep(0.3)

    async with AsyncClient(endpoints, timeout=PATIENCE) as client:
        hot = client._calls.hot_keys
        group = hot.note_conflict([A, C])
        assert group
        with pytest.raises(OverdueError):
            await client.transact(late, timeout=0.2)
        assert not group.queue
        await Turn(hot, math.inf).after_conflict([C])
        group.held_since = math.inf  # nobody passes this holder
        with suppress(OverdueError):
            await asyncio.wait_for(client.transact(lambda tx: tx.get("c"), timeout=0.2), PATIENCE / 4)
        with pytest.raises(ValueError, match="positive"):
            await client.transact(late, timeout=0)


async def test_a_transaction_that_finds_no_member_within_its_timeout_is_overdue() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        async with AsyncClient(f"127.0.0.1:{silent.getsockname()[1]}", timeout=PATIENCE) as client:
            with pytest.raises(OverdueError, match="cannot reach"):
                await client.transact(lambda tx: tx.get("a"), timeout=0.1)
