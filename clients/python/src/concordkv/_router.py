"""Routes a call to a member that can serve it.

1. The preferred member gets the request if it has just answered. Otherwise checks find a member first.
2. If a member reports that it has not executed the request, the search continues.
3. A repeatable request also moves on after an unclear failure. If it waits for long, a second member gets it, too.

Invariant: a write that a member may have executed is never sent again.
"""

import asyncio
import re
import time
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Generic

from grpc import StatusCode

from ._errors import (
    TOO_MANY_REQUESTS,
    ClosedError,
    CompactedError,
    ConcordError,
    OutcomeUnknownError,
    OverdueError,
    RejectedError,
    UnreachableError,
)
from ._member import NO_LEADER, Member, T, is_network_failure, is_unclear

_PATIENCE_SECONDS = 0.1
_HEDGE_SECONDS = 0.5
_PAUSE_SECONDS = 0.05

COMPACTED = "etcdserver: mvcc: required revision has been compacted"
_WRONG_ROLE = ("etcdserver: rpc not supported for learner", "concordkv: this member is a witness")
# The last text is that of gRPC for a request that has not left this process.
_ASK_ANOTHER = (
    NO_LEADER,
    "concordkv: this member has no replica",
    "concordkv: not the primary",
    "failed to connect to all addresses",
)
_NOT_EXECUTED = (
    TOO_MANY_REQUESTS,
    "etcdserver: unhealthy cluster",
    "etcdserver: re-configuration failed due to not enough started members",
    "concordkv: another change of the members is not complete yet",
)
_VALIDATOR = re.compile(r"(keyspace \S+: )?concordkv: validator ")


@dataclass
class Route(Generic[T]):
    """A call on its way. `send` takes the remaining seconds."""

    name: str
    send: Callable[[Member, float], Awaitable[T]]
    deadline: float
    repeatable: bool
    needs_leader: bool = True
    excluded: set[Member] = field(default_factory=set)
    """The members that have the request now, or whose role excludes it."""


class Router:
    def __init__(self, members: list[Member]) -> None:
        self.members = members
        """The preferred one first."""
        self._closed = False
        self._tasks: set[asyncio.Task[Any]] = set()

    async def hedge(self, route: Route[T]) -> T:
        """As `send`, and gives a repeatable request to a second member if the first one is silent."""
        if not route.repeatable or len(self.members) == 1:
            return await self.send(route)
        first = asyncio.create_task(self.send(route))
        copies = [first]
        try:
            await asyncio.wait(copies, timeout=_HEDGE_SECONDS)
            if not first.done():
                copies.append(second := asyncio.create_task(self.send(route)))
                await asyncio.wait(copies, return_when=asyncio.FIRST_COMPLETED)
                if second.done() and not _says_nothing(second.exception()):
                    return second.result()
                if first.done() and _says_nothing(first.exception()):
                    with suppress(UnreachableError):
                        return await second
            return await first
        finally:
            abandon(*copies)

    async def send(self, route: Route[T]) -> T:
        refusal: RejectedError | None = None
        failed: set[Member] = set()
        while True:
            self.require_open()
            candidates = [member for member in self.members if member not in route.excluded]
            try:
                fresh = candidates and candidates[0].fresh
                member = candidates[0] if fresh else await self.find(candidates, route.deadline, route.needs_leader)
            except UnreachableError:
                if refusal and not is_network_failure(refusal):
                    raise refusal from None
                raise
            seconds = route.deadline - time.monotonic()
            # An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
            if refusal and member in failed and seconds < _HEDGE_SECONDS:
                raise refusal
            route.excluded.add(member)
            self.prefer(member)
            try:
                return await route.send(member, seconds)
            except RejectedError as error:
                refusal = error
            if not _has_wrong_role(refusal):
                route.excluded.discard(member)
                if final := _final_error(route, refusal):
                    raise final
            self.members.remove(member)
            self.members.append(member)
            if member in failed:
                await asyncio.sleep(_PAUSE_SECONDS)
            failed.add(member)

    def prefer(self, member: Member) -> None:
        self.members.remove(member)
        self.members.insert(0, member)

    async def find(
        self, candidates: list[Member], deadline: float, needs_leader: bool = True, patience: float = _PATIENCE_SECONDS
    ) -> Member:
        """Returns the first member that passes a check. The next check begins after a failure, or after `patience`."""
        failures: dict[Member, str] = dict.fromkeys(candidates, "no answer in time")
        turns = [asyncio.Event() for _ in range(len(candidates) + 1)]
        turns[0].set()

        async def probe(place: int, member: Member) -> Member | None:
            await turns[place].wait()
            asyncio.get_running_loop().call_later(patience, turns[place + 1].set)
            while (failure := await member.check()) and (needs_leader or failure.reason != NO_LEADER):
                failures[member] = failure.reason
                turns[place + 1].set()
                if is_network_failure(failure):
                    return None
                await asyncio.sleep(_PAUSE_SECONDS)
            return member

        probes = {asyncio.create_task(probe(*each)) for each in enumerate(candidates)}
        try:
            while probes and (seconds := deadline - time.monotonic()) > 0:
                done, probes = await asyncio.wait(probes, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
                for task in done:
                    if found := task.result():
                        return found
        finally:
            abandon(*probes)
        self.require_open()
        for member, reason in failures.items():
            if reason == NO_LEADER:
                raise RejectedError(reason, StatusCode.UNAVAILABLE, member.endpoint.text)
        reasons = "; ".join(f"{member.endpoint.text}: {reason}" for member, reason in failures.items())
        raise UnreachableError(f"cannot reach {reasons}. Check the endpoints, and whether they need https://")

    def spawn(self, work: Coroutine[Any, Any, T]) -> "asyncio.Task[T]":
        """Runs background work, at most until the client is closed."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        if self._closed:
            task.cancel()
        return task

    def require_open(self) -> None:
        if self._closed:
            raise ClosedError("the client is closed")

    async def close(self) -> None:
        self._closed = True
        abandon(*self._tasks)
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await asyncio.gather(*(member.close() for member in self.members))


def abandon(*tasks: "asyncio.Task[Any]") -> None:
    """Cancels tasks, and keeps asyncio from logging their failures."""
    for task in tasks:
        task.cancel()
        task.add_done_callback(lambda done: done.cancelled() or done.exception())


def _has_wrong_role(error: RejectedError) -> bool:
    return error.code == StatusCode.UNIMPLEMENTED or error.reason.startswith(_WRONG_ROLE)


def _says_nothing(error: BaseException | None) -> bool:
    """Whether the other copy of a request may still succeed after this failure."""
    if isinstance(error, RejectedError) and _has_wrong_role(error):
        return True
    return isinstance(error, ConcordError) and error.temporary


def _final_error(route: Route[T], error: RejectedError) -> ConcordError | None:
    """Returns the error that ends the call; `None` if another member may get it."""
    call = f"{route.name} at {error.endpoint}"
    late = error.code == StatusCode.DEADLINE_EXCEEDED
    if error.reason.startswith(_ASK_ANOTHER):
        return None
    if error.reason.endswith(COMPACTED):
        return CompactedError(error.reason)
    if error.reason.startswith(_NOT_EXECUTED) or _VALIDATOR.match(error.reason) or not (late or is_unclear(error)):
        return error
    if not route.repeatable:
        return OutcomeUnknownError(f"{call} may or may not have been applied: {error}; check before you repeat it")
    if late:
        return OverdueError(f"{call} was not answered in time: {error}")
    return None if error.code == StatusCode.UNAVAILABLE or is_network_failure(error) else error
