"""The client in the programs that host it: forks, signals, gevent and several event loops."""

import asyncio
import os
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
from servers import PATIENCE

from concordkv import AsyncClient, Client, _thread, prefix

PRELUDE = f"""
import asyncio, os, signal, sys, threading, time, warnings
from concordkv import *

warnings.filterwarnings("ignore", "This process .* is multi-threaded")

def connect(kind=Client):
    return kind(timeout={PATIENCE})

def fork():
    if child := os.fork():
        assert os.waitpid(child, 0)[1] == 0
    else:
        signal.alarm({PATIENCE})
    return not child

def refusal(call):
    try:
        call()
    except (ClosedError, RuntimeError) as error:
        return str(error)
"""


def run(endpoints: list[str], program: str, first: str = "") -> str:
    """Runs a program in a new interpreter, and returns its output. It must write no errors or warnings."""
    variables = {"CONCORD_ENDPOINTS": ",".join(endpoints), "PYTHONPATH": str(Path(__file__).parents[1] / "src")}
    command = [sys.executable, "-u", "-c", first + PRELUDE + textwrap.dedent(program)]
    result = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)
    assert (result.returncode, result.stderr) == (0, "")
    return result.stdout


def test_new_and_inherited_clients_work_in_the_children_of_a_busy_parent(endpoints: list[str]) -> None:
    program = """
        async def add():
            async with connect(AsyncClient) as own:
                await own.put("forks", "")

        def read():
            while True:
                client.get("forks")
                time.sleep(0.002)

        with connect() as closed:
            closed.get("forks")
        client = connect()
        watch = client.watch("forks")
        threading.Thread(target=read, daemon=True).start()
        for _ in range(10):
            if fork():
                client.put("forks", "")
                with connect() as own:
                    own.put("forks", "")
                asyncio.run(add())
                assert "is closed" in refusal(lambda: closed.get("forks"))
                client.close()
                sys.exit()
        versions = []
        while len(versions) < 30:
            versions += [event.pair.version for event in next(watch)]
        print(versions == [*range(1, 31)], watch.interruption)
    """
    assert run(endpoints, program) == "True None\n"


def test_a_child_releases_nothing_of_its_parent(endpoints: list[str]) -> None:
    program = """
        with (
            connect() as client,
            client.lock("parental", ttl=60) as lock,
            client.lease(60) as lease,
            client.watch("parental-key") as watch,
            client.local_copy(prefix("parental-")) as copy,
        ):
            if fork():
                assert not lock.held and not lease.alive and copy.stale
                assert "parent process" in str(lock.wait_ended())
                for call in (lambda: next(watch), copy.pairs, lambda: lock.proclaim("child")):
                    assert "parent process" in refusal(call)
                sys.exit()
            written = client.batch([Put("parental-key", "1", lease.id)], when=[lock.guard])
            print(written.succeeded, lock.held, next(watch)[0].pair.text)
    """
    assert run(endpoints, program) == "True True 1\n"


def test_a_child_renews_no_lock_of_its_dead_parent(endpoints: list[str]) -> None:
    program = """
        client = connect()
        lock = client.lock("orphaned", ttl=4)
        if os.fork():
            os._exit(0)
        with client.lock("orphaned", ttl=60, timeout=60) as own:
            print(own.fencing_token > lock.fencing_token)
    """
    assert run(endpoints, program) == "True\n"


def test_an_inherited_async_client_works_in_the_loop_of_the_child(endpoints: list[str]) -> None:
    program = """
        import multiprocessing

        async def child(client, lock):
            await client.put("async-fork", "child")
            await lock.close()
            await client.close()

        async def parent():
            async with connect(AsyncClient) as client, client.lock("async-parental", ttl=60) as lock:
                worker = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(child(client, lock)))
                worker.start()
                await asyncio.to_thread(worker.join)
                print((await client.get("async-fork")).text, bool(await client.batch([], when=[lock.guard])))

        asyncio.run(parent())
    """
    assert run(endpoints, program) == "child True\n"


@pytest.mark.parametrize("thread", [True, False])
def test_gevent_is_refused_by_the_blocking_client_only(endpoints: list[str], thread: bool) -> None:
    program = """
        async def read():
            async with connect(AsyncClient) as client:
                return await client.get("gevent")

        print("gevent" in refusal(lambda: connect().get("gevent")), asyncio.run(read()))
    """
    assert run(endpoints, program, first=f"from gevent import monkey; monkey.patch_all({thread=})") == "True None\n"


def test_a_second_event_loop_is_refused(endpoints: list[str]) -> None:
    client = AsyncClient(endpoints, timeout=PATIENCE)
    asyncio.run(client.get("loops"))
    with pytest.raises(RuntimeError, match="event loop of its first call"):
        asyncio.run(client.get("loops"))
    asyncio.run(client.close())


def interrupt_after_the_result(patches: pytest.MonkeyPatch) -> None:
    """A signal meets this moment only by chance."""
    run = _thread._Job.run

    def interrupted(job: _thread._Job[object]) -> None:
        patches.undo()
        run(job)
        raise KeyboardInterrupt

    patches.setattr(_thread._Job, "run", interrupted)


def test_an_interruption_loses_no_result(endpoints: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    with Client(endpoints, timeout=PATIENCE) as client, client.watch(prefix("unreceived/")) as watch:
        interrupt_after_the_result(monkeypatch)
        with pytest.raises(KeyboardInterrupt):
            client.lock("unreceived", ttl=600)
        cursor = watch.cursor
        interrupt_after_the_result(monkeypatch)
        with pytest.raises(KeyboardInterrupt):
            next(watch)
        assert watch.cursor == cursor
        types: list[str] = []
        while len(types) < 2:
            types += [event.type for event in next(watch)]
        assert types == ["put", "delete"]
