"""Sends calls to the leaders of their shards, as `docs/formats/routing.md` describes.

Routes are learned in the background, and only a new client's burst of calls waits for them. Any member serves a call
without a route, and a shard rejects the keys of other shards without an effect. So a wrong route costs only a hop.
"""

import asyncio
import bisect
import math
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from google.protobuf.message import Message
from grpc import StatusCode

from ._buckets import bucket_of
from ._errors import ConcordError, RejectedError
from ._http2 import Headers
from ._member import Member
from ._router import Router
from .proto.concord.keyspaces_pb2 import Keyspace, Partitioning
from .proto.concord.store_pb2 import CommitRequest, LockRequest, ReadRequest, ReleaseRequest
from .proto.etcd.rpc_pb2 import DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest

_MIN_PAUSE_SECONDS = 1
_MAX_PAUSE_SECONDS = 10
# The calls of a new client that do not wait for its routes, as those of a short script.
_UNROUTED_CALLS = 3
_FIRST_LOAD_SECONDS = 1

_Ranked = CommitRequest | LockRequest | ReleaseRequest


@dataclass
class Shard:
    id: int
    first_bucket: int
    placement: list[int]
    leader: int


class ShardRoutes:
    def __init__(self, router: Router, keyspace: str, describe: Callable[[], Awaitable[Keyspace]]) -> None:
        self._router = router
        self._keyspace = keyspace
        self._describe = describe
        self._partitioning = Partitioning()
        self._shards: list[Shard] = []
        """In the order of their buckets."""
        self._stale = True
        self._pause = _MIN_PAUSE_SECONDS
        self._load_at = self._probe_at = -math.inf
        self._seed = random.getrandbits(16)
        """Lets clients choose different replicas."""
        self._unrouted_calls = 0
        self._first_load: asyncio.Task[None] | None = None
        self._loading: asyncio.Task[None] | None = None
        self._spreading: asyncio.Task[None] | None = None

    async def await_routes(self, request: Message, deadline: float) -> None:
        """Delays a burst of a new client. It would otherwise go to one member, which would forward most of it."""
        if (self._first_load and self._first_load.done()) or len(self._router.members) == 1:
            return
        if any(_ranges(request)) or self._store_ranges(request):
            self._unrouted_calls += 1
            if self._unrouted_calls > _UNROUTED_CALLS:
                self._first_load = self._first_load or self._router.spawn(self._load_first())
                await asyncio.wait([self._first_load], timeout=(deadline - time.monotonic()) / 2)

    async def _load_first(self) -> None:
        deadline = time.monotonic() + _FIRST_LOAD_SECONDS
        with suppress(ConcordError):  # each call reports it
            if await self._router.sharded(deadline):
                self._refresh()
                await asyncio.wait(filter(None, [self._loading, self._spreading]), timeout=deadline - time.monotonic())

    def _refresh(self) -> None:
        if self._stale and time.monotonic() >= self._load_at:
            self._load_at = math.inf
            self._loading = self._router.spawn(self._load())
            self._probe()

    def find(self, request: Message, local: bool, pinned: bool) -> tuple[Member | None, Shard | None]:
        """Returns the member at which a request should start, and the shard to select there."""
        members = self._router.members
        if len(members) == 1 or not members[0].sharded:
            return None, None
        ranges = self._store_ranges(request)
        self._stale |= bool(ranges)  # the responses of `Store` have no hints, so only periodic loads show changes
        self._refresh()
        if isinstance(request, _Ranked) and request.HasField("rank") and (pinned or not ranges):
            return self._usable().get(request.rank.node), None  # this member knows the locks of the transaction
        if ranges and self._shards:
            places = (self._place_of(*each) for each in ranges)
            last = max(len(self._shards) - 1 if place is None else place for place in places)
            return self._member_for(self._shards[last], local), None
        if (shard := self._shard_of(request)) and (member := self._member_for(shard, local)):
            return member, shard
        return None, None

    def _member_for(self, shard: Shard, local: bool) -> Member | None:
        usable = self._usable()
        if not local and shard.leader in usable:
            return usable[shard.leader]
        replicas = [usable[each] for each in shard.placement if each in usable]
        if len(replicas) < len(shard.placement):
            self._probe()
        self._stale |= not replicas
        replicas = [each for each in replicas if each.datacenter == self._router.members[0].datacenter or not local]
        return replicas[(self._seed + shard.id) % len(replicas)] if replicas else None

    async def send[A: Message](
        self, member: Member, shard: Shard, call: Callable[[Headers], Awaitable[tuple[A, dict[str, str]]]]
    ) -> tuple[A, dict[str, str]]:
        """Makes one attempt at the member of a route, and corrects the route by its result."""
        try:
            answer, headers = await call([("concord-shard", str(shard.id)), ("concord-splits", "true")])
        except RejectedError as error:
            self._stale |= error.code in (StatusCode.FAILED_PRECONDITION, StatusCode.UNAVAILABLE)
            if error.code != StatusCode.FAILED_PRECONDITION:
                raise
            return await call([])  # the shard has not executed the call
        self._learn(member, shard, answer, headers.get("concord-leader", ""))
        return answer, headers

    def _learn(self, member: Member, shard: Shard, answer: Any, leader: str) -> None:
        if leader.isdecimal():
            shard.leader = int(leader) or shard.leader
        self._stale |= answer.header.member_id != member.id or shard.leader not in shard.placement

    def _usable(self) -> dict[int, Member]:
        """Routes stay in the cluster of the preferred member, which follows a failover to a standby."""
        members = self._router.members
        return {each.id: each for each in members if each.id and each.generation == members[0].generation}

    def _shard_of(self, request: Message) -> Shard | None:
        places = {self._place_of(*each) for each in _ranges(request)}
        return self._shards[place] if len(places) == 1 and (place := places.pop()) is not None else None

    def _place_of(self, key: bytes, end: bytes) -> int | None:
        """Returns the index of the shard of a range; `None` if it can span shards."""
        if not self._shards or (bucket := bucket_of(self._partitioning, key, end)) is None:
            return None
        return bisect.bisect(self._shards, bucket, key=lambda shard: shard.first_bucket) - 1

    def _store_ranges(self, request: Message) -> list[tuple[bytes, bytes]]:
        """Returns the ranges that route a read or a commit of `Store`; none if one is in another keyspace."""
        if isinstance(request, ReadRequest):
            found = [(each.keyspace, each.key, b"") for each in request.ranges[:1]]
        elif isinstance(request, CommitRequest):
            found = [(each.range.keyspace, each.range.key, each.range.range_end) for each in request.validate]
            found += [(each.keyspace, each.compare.key, each.compare.range_end) for each in request.conditions]
            for each in request.writes:
                key = each.put.key or each.add.key or each.expiring_add.key or each.delete_range.key
                found.append((each.keyspace, key, each.delete_range.range_end))
        else:
            return []
        own = all(keyspace in ("", self._keyspace) for keyspace, _, _ in found)
        return [(key, end) for _, key, end in found] if own else []

    async def _load(self) -> None:
        """Reads the shards. The pause before the next read doubles while they stay the same."""
        self._pause = min(2 * self._pause, _MAX_PAUSE_SECONDS)
        with suppress(Exception):  # the routes stay stale; a function for the password can raise anything
            keyspace = await self._describe()
            shards = [
                Shard(s.id, int.from_bytes(getattr(s, "from")), [*s.placement], s.leader)
                for s in sorted(keyspace.shards, key=lambda each: getattr(each, "from"))
                if keyspace.HasField("partitioning")
            ]
            if shards != self._shards:
                self._pause = _MIN_PAUSE_SECONDS
            self._partitioning, self._shards, self._stale = keyspace.partitioning, shards, False
        self._load_at = time.monotonic() + self._pause

    def _probe(self) -> None:
        """Checks the members that routes cannot use, and the preferred one with which they are compared."""
        if (now := time.monotonic()) < self._probe_at:
            return
        router, usable = self._router, self._usable()
        checks = [
            router.spawn(each.check()) for each in router.members if each is router.members[0] or each.id not in usable
        ]
        if self._probe_at == -math.inf:
            self._spreading = router.spawn(self._spread(checks))
        self._probe_at = now + _MIN_PAUSE_SECONDS

    async def _spread(self, checks: list[asyncio.Task[RejectedError | None]]) -> None:
        """Moves the calls without a route to a random member of the same datacenter."""
        await asyncio.wait(checks, timeout=_MIN_PAUSE_SECONDS)
        if near := [each for each in self._usable().values() if each.datacenter == self._router.members[0].datacenter]:
            self._router.prefer(random.choice(near))


def _ranges(request: Message) -> Iterator[tuple[bytes, bytes]]:
    if isinstance(request, PutRequest):
        yield request.key, b""
    elif isinstance(request, RangeRequest | DeleteRangeRequest):
        yield request.key, request.range_end
    elif isinstance(request, TxnRequest):
        yield from ((each.key, each.range_end) for each in request.compare)
        for operation in (*request.success, *request.failure):
            for _, inner in operation.ListFields():
                yield from _ranges(inner)
