"""Adds the keyspace, the tokens and the time limit to calls."""

import asyncio
import copy
import math
import time
from collections import defaultdict
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from google.protobuf.message import Message

from ._backoff import backoff
from ._dial import Dialer
from ._errors import ConcordError, OutcomeUnknownError, OverdueError, RejectedError, refuses_token
from ._http2 import Call, Headers
from ._member import KEYSPACE, NEEDS_LEADER, Generations, Member
from ._membership import follow_members
from ._method import Method
from ._options import Options, Password, check_options, parse_endpoints, selected_keyspace
from ._process import in_thread
from ._renewals import Renewals
from ._resend import KeyedWrite, KeySlots, keeping_unknown, needs_key
from ._router import Route, Router
from ._shards import ShardRoutes
from ._shared_watches import SharedWatches
from ._turns import HotKeys
from ._watch_streams import Request, Response, WatchCall
from .proto.concord.keyspaces import Keyspaces
from .proto.concord.keyspaces_pb2 import Keyspace, ListKeyspacesRequest
from .proto.concord.store import Store
from .proto.concord.store_pb2 import WatchRangeRequest
from .proto.etcd.rpc import Auth, Cluster, Watch
from .proto.etcd.rpc_pb2 import AuthenticateRequest, MemberListRequest

_MAX_LOGINS = 3
# An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
_LAST_ATTEMPT_SECONDS = 0.5
_MAX_OPEN_PASSWORD_CALLS = 16


@dataclass(eq=False, repr=False)
class _Login:
    keyspace: str
    user: str
    password: Password
    token: str | None = None
    """Empty while the keyspace has no authentication."""
    turns: defaultdict[Router, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))
    """One for each process: a fork can happen during a login."""
    open_calls: set[object] = field(default_factory=set)
    """The calls of the function for the password that have not returned."""


class _Routers(list[Router]):
    """The router of this process is last. Those of the ancestors stay, so that no finalizer runs their tasks."""

    def __del__(self) -> None:
        """Ends the connections when no client, lease or watch is left."""
        self[-1].finalize(self[-1].end_work)


class Calls:
    def __init__(self, endpoints: str | Iterable[str] | None, options: Options) -> None:
        check_options(options)
        self.keyspace = selected_keyspace(options)
        self.timeout = positive("timeout", options.get("timeout", 5))
        self.deadline = math.inf
        """The time at which all requests end, on the monotonic clock."""
        period = options.get("follow_members")
        self._follow_seconds = None if period is None else positive("follow_members", period)
        selection = _selection(self.keyspace)
        given = parse_endpoints(endpoints, bool(options.get("tls")))
        self._routers: list[Router] = _Routers([Router(given, Dialer(options), selection, Generations())])
        self._shards: dict[Router, ShardRoutes] = {}
        self._watches: dict[Router, SharedWatches] = {}
        self._renewals: dict[Router, Renewals] = {}
        self._hot_keys: defaultdict[Router, HotKeys] = defaultdict(HotKeys)
        self._slots: defaultdict[Router, KeySlots] = defaultdict(KeySlots)
        self._background_timeout = self.timeout
        self._outlasts_overload = False
        self._headers = [*selection, ("token", options["token"].strip())] if options.get("token") else selection
        self._own = [_Login(self.keyspace, options["user"], options["password"])] if options.get("user") else []
        users = options.get("keyspace_users", {})
        self._others = [_Login(name, *user) for name, user in users.items()]

    @property
    def router(self) -> Router:
        """That of this process."""
        if self._routers[-1].inherited:
            self._routers.append(self._routers[-1].for_child())
        return self._routers[-1]

    def with_timeout(self, seconds: float) -> Calls:
        other = copy.copy(self)
        other.timeout = positive("timeout", seconds)
        return other

    def within(self, seconds: float | None) -> Calls:
        other = copy.copy(self)
        other.deadline = math.inf if seconds is None else time.monotonic() + positive("timeout", seconds)
        return other

    def require_time(self, cause: Exception | None = None) -> None:
        if time.monotonic() >= self.deadline:
            reason = "the transaction did not end within its timeout, and has written nothing"
            raise OverdueError(f"{reason}: {cause}" if cause else reason) from cause

    def selecting(self, keyspace: str) -> Calls:
        """Returns calls without keys for another keyspace. A sharded one has the users of `default`."""
        other, users = copy.copy(self), {login.keyspace: [login] for login in self._others}
        other._headers = [*dict([*self._headers, *_selection(keyspace)]).items()]
        other._own = users.get(keyspace) or users.get("default") or self._own
        return other

    def outlasting_overload(self) -> Calls:
        """Returns calls that repeat each request after `TOO_MANY_REQUESTS`, with a backoff and within its timeout."""
        other = copy.copy(self)
        other._outlasts_overload = True
        return other

    @property
    def renewals(self) -> Renewals:
        return self._renewals[self._begin()]

    @property
    def hot_keys(self) -> HotKeys:
        return self._hot_keys[self.router]

    async def read[Q: Message, A: Message](self, method: Method[Q, A], request: Q, *, local: bool = False) -> A:
        """Sends a request that several members may execute. A `local` one needs no leader."""
        return (await self._with_tokens(method, partial(self._unary, method, request, True), local))[0]

    async def read_with_headers[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q
    ) -> tuple[A, dict[str, str]]:
        """Selects no shard, so the headers are those of the whole keyspace."""
        return await self._with_tokens(method, partial(self._unary, method, request, True, routed=False))

    async def write[Q: Message, A: Message](
        self, method: Method[Q, A], request: Q, *, key: str | None = None, can_ask: bool = True
    ) -> A:
        """Sends a write of `KV` with an idempotency key, and any other request at most once."""
        if key or needs_key(method, request):
            return await self.write_keyed(method, request, key, can_ask)
        return (await self._with_tokens(method, partial(self._unary, method, request, False)))[0]

    async def write_keyed[Q: Message, A: Message](
        self,
        method: Method[Q, A],
        request: Q,
        key: str | None,
        can_ask: bool,
        *,
        pinned: bool = True,
        extra_seconds: float = 0,
    ) -> A:
        """Resends a write until `extra_seconds` after its timeout.

        A `pinned` request goes to the member of its transaction rank, if it has one.
        """
        self.require_time()
        with keeping_unknown(key), self._timing() as deadline:
            router = self._begin()
            write = KeyedWrite(method, request, self._slots[router], key, can_ask)
            call = partial(self._unary, method, request, True, pinned=pinned, write=write)
            end = min(deadline + extra_seconds, self.deadline)

            def attempt() -> Awaitable[tuple[A, dict[str, str]]]:
                return self._repeat(method, call, False, min(time.monotonic() + self.timeout, end))

            return (await write.run(attempt, end))[0]

    async def describe(self) -> Keyspace:
        """Reads the partitioning and the shards of the keyspace, as one member knows them."""
        default = self.selecting("default")
        default._own = self._own
        request = ListKeyspacesRequest(name=self.keyspace, routes_only=True)
        return next(iter((await default.read(Keyspaces.List, request, local=True)).keyspaces), Keyspace())

    async def watch(self, request: Request, check: Callable[[Response], None], resumes: bool) -> WatchCall:
        """Starts a watch on a shared stream. `check` may turn its first message into a refusal."""

        async def call(headers: Headers, deadline: float) -> WatchCall:
            watches = self._watches[self.router]
            route = Route("Watch", lambda to: watches.open(to, request, headers, deadline, resumes), deadline, True)
            watch = await self.router.send(route)
            try:
                check(watch.peek())
            except BaseException:
                watch.close()
                raise
            return watch

        method: Method[Any, Any] = Store.Watch if isinstance(request, WatchRangeRequest) else Watch.Watch
        return await self._with_tokens(method, call)

    async def stream[Q: Message, A: Message](self, method: Method[Q, A], request: Q) -> AsyncGenerator[A]:
        """The timeout applies to each answer. After the first one, the call stays at its member."""

        def start(headers: Headers, deadline: float) -> Awaitable[Call]:
            route = Route(method.name, lambda to: to.start(method, request, headers, deadline), deadline, True)
            return self.router.send(route)

        router, call = self.router, await self._with_tokens(method, start)
        try:
            while call.answers:
                yield call.decode(call.take(), method.response)
                router.require_own_loop()
                if not await call.wait(time.monotonic() + self.timeout):
                    raise OverdueError(f"{method.name} at {call.connection.endpoint} was not continued in time")
            if call.failure:
                raise call.failure
        finally:
            call.cancel()

    async def sharded(self) -> bool:
        with self._timing() as deadline:
            return await self._begin().sharded(deadline)

    @contextmanager
    def _timing(self) -> Iterator[float]:
        """Yields the deadline of one call. It reports a failure that `self.deadline` has caused as a timeout."""
        try:
            yield min(time.monotonic() + self.timeout, self.deadline)
        except ConcordError as error:
            if error.temporary and not isinstance(error, OutcomeUnknownError):
                self.require_time(error)
            raise

    def _begin(self) -> Router:
        """The first call in a process binds the client to its event loop."""
        router = self.router
        router.require_open()
        if router.loop is None:
            router.loop = asyncio.get_running_loop()
            calls = self.with_timeout(self._background_timeout)
            calls._outlasts_overload, calls.deadline = False, math.inf
            calls._routers = [router]  # background work keeps no forgotten client open
            self._shards[router] = ShardRoutes(router, self.keyspace, calls.describe)
            self._watches[router] = SharedWatches(router)
            self._renewals[router] = Renewals(router, calls._renewal_headers)
            if self._follow_seconds:
                request = MemberListRequest(linearizable=True)
                router.spawn(
                    follow_members(router, lambda: calls.read(Cluster.MemberList, request), self._follow_seconds)
                )
        return router

    async def _renewal_headers(self) -> Headers:
        return [*self._headers, *await self._tokens(self._own, time.monotonic() + self.timeout), NEEDS_LEADER]

    async def _unary[Q: Message, A: Message](
        self,
        method: Method[Q, A],
        request: Q,
        repeatable: bool,
        headers: Headers,
        deadline: float,
        routed: bool = True,
        pinned: bool = True,
        write: KeyedWrite[Q, A] | None = None,
    ) -> tuple[A, dict[str, str]]:
        shards, local = self._shards[self.router], NEEDS_LEADER not in headers
        first, shard = None, None
        if routed and self.keyspace:
            await shards.await_routes(request, deadline)
            first, shard = shards.find(request, local, pinned)

        def send(to: Member, more: Headers = ()) -> Awaitable[tuple[A, dict[str, str]]]:
            sent = [*headers, *more]
            return write.send(to, sent, deadline) if write else to.unary(method, request, sent, deadline)

        def attempt(to: Member) -> Awaitable[tuple[A, dict[str, str]]]:
            return shards.send(to, shard, partial(send, to)) if shard and to is first else send(to)

        return await self.router.hedge(Route(method.name, attempt, deadline, repeatable, not local, first, write))

    async def _with_tokens[T, Q: Message, A: Message](
        self, method: Method[Q, A], call: Callable[[Headers, float], Awaitable[T]], local: bool = False
    ) -> T:
        self._begin()
        self.require_time()
        with self._timing() as deadline:
            return await self._repeat(method, call, local, deadline)

    async def _repeat[T, Q: Message, A: Message](
        self, method: Method[Q, A], call: Callable[[Headers, float], Awaitable[T]], local: bool, deadline: float
    ) -> T:
        """A member that refuses a token has not executed the call. So even a write is repeated after a login."""
        logins = [*self._others, *self._own] if method.path.startswith("/concordkv.v1.Store/") else self._own
        attempts = overloads = 0
        while True:
            tokens = await self._tokens(logins, deadline)
            try:
                return await call([*self._headers, *tokens, *([] if local else [NEEDS_LEADER])], deadline)
            except RejectedError as error:
                if self._outlasts_overload and error.name == "TOO_MANY_REQUESTS":
                    if (pause := backoff(overloads)) + _LAST_ATTEMPT_SECONDS > deadline - time.monotonic():
                        raise
                    overloads += 1
                    await asyncio.sleep(pause)
                    continue
                attempts += 1
                # To a watch, etcd 3.4 reports an expired token as a missing permission.
                doubtful = attempts == 1 and method is Watch.Watch and error.name == "PERMISSION_DENIED"
                anonymous = not tokens and error.name == "KEYSPACE_CLOSED"
                if attempts >= _MAX_LOGINS * len(logins) or not (doubtful or anonymous or refuses_token(error)):
                    raise
                named = [login for login in logins if error._keyspace == login.keyspace]
                for login in named or self._own:
                    if login.token == dict(tokens).get(self._header(login), ""):
                        login.token = None

    async def _tokens(self, logins: list[_Login], deadline: float) -> Headers:
        return [(self._header(login), token) for login in logins if (token := await self._token(login, deadline))]

    def _header(self, login: _Login) -> str:
        return "token" if login in self._own else f"concord-token-{login.keyspace}"

    async def _token(self, login: _Login, deadline: float) -> str:
        if login.token is not None:
            return login.token
        turn = login.turns[self.router]
        try:
            async with asyncio.timeout(deadline - time.monotonic()):
                await turn.acquire()
        except TimeoutError:
            raise OverdueError(f"the login of {login.user} has not ended in time") from None
        try:
            if login.token is None:
                login.token = await self._log_in(login, deadline)
            return login.token
        finally:
            turn.release()

    async def _log_in(self, login: _Login, deadline: float) -> str:
        request = AuthenticateRequest(name=login.user, password=await _password(login, deadline))
        headers = [*_selection(login.keyspace), NEEDS_LEADER]
        try:
            answer, _ = await self._unary(Auth.Authenticate, request, True, headers, deadline)
        except RejectedError as error:
            if error.name != "AUTH_NOT_ENABLED":
                raise
            return ""
        return answer.token


async def _password(login: _Login, deadline: float) -> str:
    if isinstance(supply := login.password, str):
        return supply

    def call() -> str:
        login.open_calls.add(call)
        try:
            return supply()
        finally:
            login.open_calls.discard(call)

    if len(login.open_calls) < _MAX_OPEN_PASSWORD_CALLS:
        with suppress(TimeoutError):
            async with asyncio.timeout(deadline - time.monotonic()):
                return await in_thread(call)
    raise OverdueError(f"the function for the password of {login.user} has not returned in time")


def positive(name: str, seconds: float) -> float:
    with suppress(TypeError):
        if 0 < seconds < math.inf:
            return seconds
    raise ValueError(f"{name} is {seconds!r}: give a positive number of seconds")


def _selection(keyspace: str) -> Headers:
    return [(KEYSPACE, keyspace)] if keyspace else []
