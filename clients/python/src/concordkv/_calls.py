"""Adds the keyspace, the tokens and the time limit to calls."""

import asyncio
import copy
import math
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable
from dataclasses import dataclass, field

from ._errors import OverdueError, RejectedError
from ._member import NEEDS_LEADER, Generations, Headers, Member, Stream, T
from ._method import A, Method, Q
from ._options import Options, Password, Tls, check_options, load_credentials, parse_endpoints
from ._router import Route, Router
from .proto.etcd.rpc import Auth
from .proto.etcd.rpc_pb2 import AuthenticateRequest

_MAX_LOGINS = 3
_REFUSED_TOKEN = (
    "etcdserver: invalid auth token",
    "etcdserver: revision of auth store is old",
    "etcdserver: user name is empty",
)


@dataclass(eq=False, repr=False)
class _Login:
    keyspace: str
    header: str
    user: str
    password: Password
    token: str | None = None
    """Empty while the keyspace has no authentication."""
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)


class Calls:
    def __init__(self, endpoints: str | Iterable[str] | None, options: Options) -> None:
        check_options(options)
        self.keyspace = options.get("keyspace", "")
        self.timeout = positive("timeout", options.get("timeout", 5))
        tls = options.get("tls")
        credentials = load_credentials(tls or Tls())
        selection = _selection(self.keyspace)
        addresses, generations = parse_endpoints(endpoints, bool(tls)), Generations()
        self.router = Router([Member(each, credentials, selection, generations) for each in addresses])
        self._headers = [*selection, ("token", options["token"].strip())] if options.get("token") else selection
        self._own = (
            [_Login(self.keyspace, "token", options["user"], options["password"])] if options.get("user") else []
        )
        users = options.get("keyspace_users", {})
        self._others = [_Login(name, f"concord-token-{name}", *user) for name, user in users.items()]

    def with_timeout(self, seconds: float) -> "Calls":
        other = copy.copy(self)
        other.timeout = positive("timeout", seconds)
        return other

    async def read(self, method: Method[Q, A], request: Q, *, local: bool = False) -> A:
        """Sends a request that several members may execute. A `local` one needs no leader."""
        return await self._with_tokens(method, lambda h, end: self._unary(method, request, h, end, True, local))

    async def write(self, method: Method[Q, A], request: Q) -> A:
        return await self._with_tokens(method, lambda h, end: self._unary(method, request, h, end, False, False))

    async def open(self, method: Method[Q, A], request: Q, check: Callable[[A], None] = lambda _: None) -> Stream[A]:
        """Opens a stream. `check` may turn its first answer into a refusal."""

        async def call(headers: Headers, deadline: float) -> Stream[A]:
            headers = [*headers, NEEDS_LEADER]
            route = Route(method.name, lambda to, left: to.stream(method, request, headers, left), deadline, True)
            stream = await self.router.send(route)
            try:
                if first := stream.peek():
                    check(first)
            except BaseException:
                stream.close()
                raise
            return stream

        return await self._with_tokens(method, call)

    async def stream(self, method: Method[Q, A], request: Q) -> AsyncGenerator[A, None]:
        """The timeout applies to each answer. After the first one, the call stays at its member."""
        stream = await self.open(method, request)
        try:
            while (answer := stream.take()) is not None:
                yield answer
                if not await stream.ready(self.timeout):
                    raise OverdueError(f"{method.name} at {stream.member.endpoint.text} was not continued in time")
        finally:
            stream.close()

    async def sharded(self) -> bool:
        member = self.router.members[0]
        if member.sharded is None:
            member = await self.router.find(self.router.members[:], time.monotonic() + self.timeout)
            self.router.prefer(member)
        return bool(member.sharded)

    async def _unary(
        self, method: Method[Q, A], request: Q, headers: Headers, deadline: float, repeatable: bool, local: bool
    ) -> A:
        sent = headers if local else [*headers, NEEDS_LEADER]
        route = Route(
            method.name, lambda to, left: to.unary(method, request, sent, left), deadline, repeatable, not local
        )
        return await self.router.hedge(route)

    async def _with_tokens(self, method: Method[Q, A], call: Callable[[Headers, float], Awaitable[T]]) -> T:
        """A member that refuses a token has not executed the call. So even a write is repeated after a login."""
        deadline = time.monotonic() + self.timeout
        logins = [*self._others, *self._own] if method.path.startswith("/concordkv.v1.Store/") else self._own
        attempts = _MAX_LOGINS * len(logins)
        while True:
            tokens = {login: await self._token(login, deadline) for login in logins}
            try:
                return await call([*self._headers, *((k.header, v) for k, v in tokens.items() if v)], deadline)
            except RejectedError as error:
                attempts -= 1
                if attempts <= 0 or not refuses_token(error):
                    raise
                named = [login for login in logins if error.reason.startswith(f"keyspace {login.keyspace}: ")]
                for login in named or self._own:
                    if login.token == tokens[login]:
                        login.token = None

    async def _token(self, login: _Login, deadline: float) -> str:
        async with login.turn:
            if login.token is None:
                secret = await _password(login, deadline)
                request = AuthenticateRequest(name=login.user, password=secret)
                try:
                    headers = _selection(login.keyspace)
                    login.token = (await self._unary(Auth.Authenticate, request, headers, deadline, True, False)).token
                except RejectedError as error:
                    if error.reason != "etcdserver: authentication is not enabled":
                        raise
                    login.token = ""
            return login.token


async def _password(login: _Login, deadline: float) -> str:
    if isinstance(login.password, str):
        return login.password
    try:
        return await asyncio.wait_for(asyncio.to_thread(login.password), deadline - time.monotonic())
    except TimeoutError:
        raise OverdueError(f"the function for the password of {login.user} has not returned in time") from None


def refuses_token(error: RejectedError) -> bool:
    return error.reason.endswith(_REFUSED_TOKEN)


def positive(name: str, seconds: float) -> float:
    if not 0 < seconds < math.inf:
        raise ValueError(f"{name} is {seconds}: give a positive number of seconds")
    return seconds


def _selection(keyspace: str) -> Headers:
    return [("concord-keyspace", keyspace)] if keyspace else []
