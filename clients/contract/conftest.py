import itertools
import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from typing import Any

import pytest

from driver import DETOURS, Driver
from proxies import Proxy
from relays import Relay
from servers import Node, running

_numbers = itertools.count()


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """A cluster of one member, which no scenario stops."""
    with running(1, tmp_path_factory.mktemp("single")) as (node,), ExitStack() as stack:
        if kind := os.environ.get("CONCORD_TEST_PROXY"):
            proxy = stack.enter_context(closing(Proxy(kind, node.endpoint, tmp_path_factory.mktemp("proxy"))))
            DETOURS[node.endpoint] = proxy.endpoint
        yield node


@pytest.fixture(scope="session")
def drivers() -> Iterator[list[Driver]]:
    started = [Driver()]
    yield started
    started[-1].end()


@pytest.fixture
def do(drivers: list[Driver], stop_later: object) -> Iterator[Driver]:
    """The driver. A scenario that has ended it leaves a new one to the next scenario."""
    yield drivers[-1]
    drivers[-1].close_handles()
    if drivers[-1].process.poll() is not None:
        drivers.append(Driver())
        pytest.fail("the driver has ended")


@pytest.fixture
def stop_later() -> Iterator[Callable[[Any], Any]]:
    """Closes relays and scripted members after the handles of the scenario."""
    with ExitStack() as stack:
        yield lambda program: stack.enter_context(closing(program))


@pytest.fixture
def client(do: Driver, server: Node) -> str:
    return do.open(server.endpoint)


@pytest.fixture
def relay(server: Node, stop_later: Callable[[Relay], Relay]) -> Relay:
    return stop_later(Relay(server.endpoint))


@pytest.fixture
def name() -> str:
    """A name for keys, locks and keyspaces that no other scenario has."""
    return f"n{next(_numbers)}"
