"""Endpoints that follow the members."""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress

from ._errors import ConcordError
from ._options import Endpoint, parse_endpoint
from ._router import Router
from .proto.etcd.rpc_pb2 import Member, MemberListResponse

_MAX_LISTED_ENDPOINTS = 1000


async def follow_members(router: Router, read: Callable[[], Awaitable[MemberListResponse]], seconds: float) -> None:
    while True:
        try:
            if members := (await read()).members:
                router.replace_listed(usable_endpoints(members, router.given))
        except Exception as error:  # a function for the password can raise anything
            level = logging.DEBUG if isinstance(error, ConcordError) and error.temporary else logging.WARNING
            logging.getLogger("concordkv").log(level, "cannot list the members, so the endpoints stay: %s", error)
        await asyncio.sleep(seconds)


def usable_endpoints(members: Iterable[Member], given: list[Endpoint]) -> list[Endpoint]:
    secure, local = any(each.secure for each in given), any(each.loopback for each in given)
    usable = []
    for url in (url for member in members if member.name and not member.isLearner for url in member.clientURLs):
        with suppress(ValueError):
            endpoint = parse_endpoint(url, secure)
            reachable = (
                not endpoint.path and endpoint.host not in ("0.0.0.0", "::") and (local or not endpoint.loopback)
            )
            if reachable and (endpoint.secure or not secure):
                usable.append(endpoint)
    return usable[:_MAX_LISTED_ENDPOINTS]
