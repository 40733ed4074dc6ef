"""Routes a call to a member that can serve it.

1. The preferred member gets the request if it has just answered. Otherwise checks find a member first.
2. If a member reports that it has not executed the request, the search continues.
3. A repeatable request also moves on after an unclear failure. If it waits for long, a second member gets it, too.
   A budget limits these copies, which would add to an overload. Without credit, the first member must miss a check.
4. A write with an idempotency key is repeatable, but gets a copy only after a missed check. Its first request stays
   open, since etcd rejects the copy.

Invariant: a write without a key that a member may have executed is never sent again.
"""

import asyncio
import copy
import re
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from grpc import StatusCode

from ._backoff import backoff
from ._dial import Dialer
from ._errors import (
    ASK_ANOTHER,
    NO_KEYSPACES,
    WRONG_ROLE,
    ClosedError,
    CompactedError,
    ConcordError,
    KeysUnsupportedError,
    NotSentError,
    OutcomeUnknownError,
    OverdueError,
    RejectedError,
    UnreachableError,
    is_network_failure,
    may_have_executed,
    names_shard,
)
from ._http2 import Headers
from ._member import Generations, Member
from ._options import Endpoint, host_and_port
from ._process import this_process
from ._resend import KeyedWrite, is_definite

_PATIENCE_SECONDS = 0.1
_HEDGE_SECONDS = 0.5
# Each successful call earns one credit.
_HEDGE_COST = 10
_MAX_HEDGE_CREDIT = 10 * _HEDGE_COST
_PAUSE_SECONDS = 0.05
_MAX_CLOSING_SECONDS = 5
# The texts of OpenSSL for a failed verification, and for an alert from the server.
_TLS_FAILURE = re.compile(r"certificate verify failed| alert [a-z]")


@dataclass
class Route[T]:
    """A call on its way."""

    name: str
    send: Callable[[Member], Awaitable[T]]
    deadline: float
    repeatable: bool
    needs_leader: bool = True
    first: Member | None = None
    """Replaces the preferred member until it fails this call."""
    write: KeyedWrite[Any, Any] | None = None
    excluded: set[Member] = field(default_factory=set)
    """The members that have the request now, or whose role excludes it."""
    pending: tuple[Member, float] | None = None
    """The member that has the request, and since when."""
    response: RejectedError | None = None
    """The last error from a member. One that names a shard is replaced only by another such error."""

    def note(self, error: RejectedError) -> None:
        if is_network_failure(error) or error.code == StatusCode.DEADLINE_EXCEEDED:
            return
        if not self.response or names_shard(error) or not names_shard(self.response):
            self.response = error

    def explain(self, error: ConcordError) -> ConcordError:
        """Returns the final error of the call. A deadline or a dead member must not hide what members have said."""
        if not (known := self.response) or names_shard(error):
            return error
        if isinstance(error, UnreachableError):
            return known
        if not names_shard(known):
            return error
        if isinstance(error, OutcomeUnknownError):
            return OutcomeUnknownError(f"{error}. An earlier attempt failed: {known}")._named(error.name)
        return known if isinstance(error, OverdueError) or error.name in ASK_ANOTHER else error


class Router:
    """The connections and the background work of a client in one process, on one event loop."""

    def __init__(self, given: list[Endpoint], dialer: Dialer, selection: Headers, generations: Generations) -> None:
        self.given = given
        self._dialer, self._selection, self._generations = dialer, selection, generations
        self.members = [*map(self._new_member, given)]
        """The preferred one first."""
        self.closing = False
        self.before_close: set[Callable[[], object]] = set()
        """The releases of the open locks."""
        self.loop: asyncio.AbstractEventLoop | None = None
        self._process = this_process()
        self._closed = False
        self._hedge_credit = _MAX_HEDGE_CREDIT
        self._tasks: set[asyncio.Task[Any]] = set()
        self._cleanups: set[asyncio.Task[Any]] = set()

    @property
    def inherited(self) -> bool:
        """Whether this is the copy in a forked child. Its leases, locks and watches are those of the parent."""
        return self._process != this_process()

    def for_child(self) -> Router:
        router = Router(self.given, self._dialer, self._selection, self._generations)
        router.replace_listed([member.endpoint for member in self.members])
        router.closing = router._closed = self.closing
        return router

    def replace_listed(self, listed: list[Endpoint]) -> None:
        """Sets the endpoints beside the given ones. Open calls stay at their members."""
        wanted = dict.fromkeys([*self.given, *listed])
        kept = {member.endpoint: member for member in self.members if member.endpoint in wanted}
        for member in self.members:
            if member.endpoint not in wanted:
                member.retire()
        self.members = [*kept.values(), *(self._new_member(each) for each in wanted if each not in kept)]

    def _new_member(self, endpoint: Endpoint) -> Member:
        return Member(endpoint, self._dialer, self._selection, self._generations, self.spawn)

    async def hedge[T](self, route: Route[T]) -> T:
        """As `send`, and gives a repeatable request to a second member if the first one is silent."""
        if not route.repeatable or len(self.members) == 1:
            return await self.send(route)
        first = asyncio.create_task(self.send(route))
        copies = [first]
        try:
            if await self._needs_copy(route, first):
                copies.append(second := asyncio.create_task(self.send(route)))
                await asyncio.wait(copies, return_when=asyncio.FIRST_COMPLETED)
                if second.done() and not _says_nothing(route, second.exception()):
                    return second.result()
                if first.done() and _says_nothing(route, first.exception()):
                    with suppress(UnreachableError, KeysUnsupportedError):
                        return await second
            return await first
        except ConcordError as error:
            raise route.explain(error) from None  # the other copy may have learned more
        finally:
            abandon(*copies)

    async def _needs_copy[T](self, route: Route[T], first: asyncio.Task[T]) -> bool:
        """Waits until a second member should get the request. Returns false if the first copy ends before."""
        pause = _HEDGE_SECONDS
        while not (await asyncio.wait([first], timeout=pause))[0]:
            pause = _HEDGE_SECONDS
            if not (pending := route.pending):
                continue
            if (early := pending[1] + _HEDGE_SECONDS - time.monotonic()) > 0:
                pause = early
            elif self._hedge_credit >= _HEDGE_COST and not route.write:
                self._hedge_credit -= _HEDGE_COST
                return True
            else:
                check = self.spawn(pending[0].check())
                await asyncio.wait([first, check], timeout=_HEDGE_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                passed = check.done() and not check.cancelled() and not check.result()
                if not passed and route.pending is pending:
                    return True
        return False

    async def send[T](self, route: Route[T]) -> T:
        try:
            return await self._try_members(route)
        except ConcordError as error:
            raise route.explain(error) from None

    async def _try_members[T](self, route: Route[T]) -> T:
        refusal: RejectedError | None = None
        failed = Counter[Member]()
        while True:
            self.require_open()
            candidates = [member for member in self.members if member not in route.excluded]
            if first := route.first:
                candidates.sort(key=lambda each: each is not first)
            fresh = candidates and candidates[0].fresh
            member = candidates[0] if fresh else await self.find(candidates, route.deadline, route.needs_leader)
            # An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
            resent = route.write and route.write.open_requests
            if refusal and not resent and member in failed and route.deadline - time.monotonic() < _HEDGE_SECONDS:
                raise (
                    UnreachableError(f"cannot reach {refusal.endpoint}: {refusal}")
                    if is_network_failure(refusal)
                    else refusal
                )
            if time.monotonic() >= route.deadline:
                raise OverdueError(f"the time was over before {route.name} could be sent")
            route.excluded.add(member)
            if member is not first:
                self.prefer(member)
                if first:
                    first.id = 0  # it is silent, so routes avoid it until it passes a check
            route.pending = member, time.monotonic()
            try:
                answer = await route.send(member)
            except RejectedError as error:
                route.note(refusal := error)
            else:
                self._hedge_credit = min(self._hedge_credit + 1, _MAX_HEDGE_CREDIT)
                return answer
            finally:
                route.pending = None
            if not _has_wrong_role(refusal):
                route.excluded.discard(member)
                if final := _final_error(route, refusal):
                    raise final
            self.members.sort(key=lambda each: each is member)
            if member is first:
                route.first = None
            if member in failed:
                await asyncio.sleep(backoff(failed[member] - 1, route.deadline - time.monotonic()))
            failed[member] += 1

    async def sharded(self, deadline: float) -> bool:
        if self.members[0].sharded is None:
            self.prefer(await self.find(self.members[:], deadline))
        return bool(self.members[0].sharded)

    def prefer(self, member: Member) -> None:
        self.members.sort(key=lambda each: each is not member)

    async def find(
        self, candidates: list[Member], deadline: float, needs_leader: bool = True, patience: float = _PATIENCE_SECONDS
    ) -> Member:
        """Returns the first member that passes a check. The next check begins after a failure, or after `patience`."""
        failures: dict[Member, RejectedError] = {}
        turns = [asyncio.Event() for _ in range(len(candidates) + 1)]
        turns[0].set()

        async def probe(place: int, member: Member) -> Member | None:
            await turns[place].wait()
            asyncio.get_running_loop().call_later(patience, turns[place + 1].set)
            while (failure := await member.check()) and (needs_leader or failure.name != "NO_LEADER"):
                failures[member] = failure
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
        for failure in failures.values():
            if failure.name == "NO_LEADER":
                raise copy.copy(failure)  # other calls share the check
        reasons = "; ".join(f"{each.endpoint.text}: {failures.get(each) or self._silence(each)}" for each in candidates)
        raise UnreachableError(f"cannot reach {reasons}. {_advice(reasons)}")

    def _silence(self, member: Member) -> str:
        if reason := member.shortage:
            return reason
        proxy = self._dialer.proxy_for(member.endpoint)
        return "no response in time" + (f" through the proxy {host_and_port(proxy.host, proxy.port)}" if proxy else "")

    def spawn[T](self, work: Coroutine[Any, Any, T], *, cleanup: bool = False) -> asyncio.Task[T]:
        """Runs background work, at most until the client is closed. The closing waits a moment for a `cleanup`."""
        task = asyncio.create_task(work)
        for tasks in (self._tasks, self._cleanups) if cleanup else (self._tasks,):
            tasks.add(task)
            task.add_done_callback(tasks.discard)
        if self._closed:
            task.cancel()
        return task

    def finalize(self, step: Callable[[], object]) -> None:
        """Runs `step` on the loop, for a finalizer on any thread."""
        if self.loop and not self.inherited:
            with suppress(RuntimeError):  # the loop is closed
                self.loop.call_soon_threadsafe(step)

    def end_work(self) -> None:
        self.closing = self._closed = True
        abandon(*self._tasks)

    def require_own_process(self) -> None:
        if self.inherited:
            raise ClosedError("this object belongs to the parent process: open another one after the fork")

    def require_own_loop(self) -> None:
        self.require_own_process()
        if self.loop not in (None, asyncio.get_running_loop()):
            raise RuntimeError(
                "this AsyncClient belongs to the event loop of its first call: open one in each loop, or use Client"
            )

    def require_open(self) -> None:
        if self._closed:
            raise ClosedError("the client is closed")
        self.require_own_loop()

    async def close(self) -> None:
        if self.loop and self.loop.is_closed():
            self.closing = self._closed = True
            return
        self.require_own_loop()
        self.closing = True
        try:
            while self.before_close:
                self.before_close.pop()()
            if self._cleanups:
                await asyncio.wait(self._cleanups, timeout=_MAX_CLOSING_SECONDS)
        finally:
            self.end_work()
        if others := self._tasks - {asyncio.current_task()}:
            await asyncio.wait(others, timeout=_MAX_CLOSING_SECONDS)


def abandon(*tasks: asyncio.Task[Any]) -> None:
    """Cancels tasks, and keeps asyncio from logging their failures."""
    for task in tasks:
        task.cancel()
        task.add_done_callback(lambda done: done.cancelled() or done.exception())


def _advice(reasons: str) -> str:
    if NO_KEYSPACES in reasons:
        return "Check the endpoints and the keyspace"
    if _TLS_FAILURE.search(reasons):
        return "Check the certificates: Tls.ca must have the CA of the members, and they must accept Tls.cert"
    return "Check the endpoints, and whether they need https://"


def _has_wrong_role(error: RejectedError) -> bool:
    unimplemented = error.code == StatusCode.UNIMPLEMENTED and not isinstance(error, KeysUnsupportedError)
    return unimplemented or error.name in WRONG_ROLE


def _says_nothing[T](route: Route[T], error: BaseException | None) -> bool:
    """Whether the other copy of a request may still succeed after this failure."""
    if route.write:
        return error is not None and not is_definite(error)
    if isinstance(error, RejectedError) and _has_wrong_role(error):
        return True
    return isinstance(error, ConcordError) and error.temporary


def _final_error[T](route: Route[T], error: RejectedError) -> ConcordError | None:
    """Returns the error that ends the call; `None` if another member may get it."""
    call = f"{route.name} at {error.endpoint}"
    late = error.code == StatusCode.DEADLINE_EXCEEDED
    if error.name in ASK_ANOTHER or isinstance(error, NotSentError):
        return None
    if error.name == "COMPACTED":
        return CompactedError(error.reason)._named(error.name)
    if not may_have_executed(error):
        return error
    if not route.repeatable:
        advice = "check before you repeat it"
        return OutcomeUnknownError(f"{call} may or may not have been applied: {error}; {advice}")._named(error.name)
    if late:
        return OverdueError(f"{call} got no response in time: {error}")._named(error.name)
    return None if error.code == StatusCode.UNAVAILABLE or is_network_failure(error) else error
