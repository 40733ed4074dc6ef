"""Transactions over several keyspaces or shards, with the service `Store`.

Each read has the cluster check the earlier ones, so all are true at one point in time. A repeated run first locks the
keys that earlier runs wrote, and reads their ranges in one request. So other writers cannot starve it.

With an idempotency key, at most one run of all calls writes. A repeated call sees these writes, so it can fail or write
nothing. It then looks the key up.
"""

import asyncio
import time
from contextlib import suppress
from typing import Literal

from ._calls import Calls
from ._commit import is_conflict, send_commit, to_write
from ._errors import ConcordError, ConflictError, KeysUnsupportedError, OutcomeUnknownError, RejectedError
from ._keys import KeyRange, KeyValue, to_pair
from ._resend import GENERATED_PREFIX, check_key, unresolved
from ._transaction import MAX_SCANNED_KEYS, Change, Runs
from .proto.concord import store_pb2 as pb
from .proto.concord.store import Store

type Priority = Literal["low", "normal", "high"]

_MAX_REPEATED_RANGES = 1000
_NO_ACCESS = (
    "LOGIN_FAILED",
    "LOGIN_WITHOUT_PASSWORD",
    "USER_EMPTY",
    "INVALID_AUTH_TOKEN",
    "KEYSPACE_NOT_FOUND",
    "KEYSPACE_CLOSING",
)


class StoreRuns(Runs):
    sends_adds = True

    def __init__(self, calls: Calls, priority: Priority, key: str | None = None) -> None:
        super().__init__(calls, takes_turns=priority.upper() != "HIGH")
        if priority.upper() not in ("LOW", "NORMAL", "HIGH"):
            raise ValueError(f"the priority is {priority!r}: use low, normal or high")
        check_key(key)
        if key and key.startswith(GENERATED_PREFIX):
            raise ValueError(f"the idempotency_key of a transaction must not start with {GENERATED_PREFIX!r}")
        self._key = key
        self.keyed = self._needs_lookup = bool(key)
        self._plain_calls = calls.within(None)
        self._priority = priority.upper()
        self._rank: pb.TransactionRank | None = None
        self._locked = False
        self._written: set[tuple[str, KeyRange]] = set()
        self._asked: set[tuple[str, KeyRange]] = set()

    async def prepare(self) -> None:
        self._written |= {(name, KeyRange(key)) for name, key in self.written()}
        self._versions: list[pb.ReadVersion] = []
        self._stores: set[tuple[str, int]] = set()
        self._early: dict[tuple[str, KeyRange], pb.RangeResult] = {}
        self._exact = False
        if len(self._written) + len(self._asked) > _MAX_REPEATED_RANGES:
            return
        with suppress(ConcordError):  # both steps only save runs
            if self._written:
                ranges = [_to_range(*each) for each in self._written]
                lock = pb.LockRequest(ranges=ranges, exclusive=True, priority=self._priority, rank=self._rank)
                self._rank, self._locked = (await self.calls.write(Store.Lock, lock)).rank, True
            if self._asked:
                ranges = [_to_range(*each) for each in self._asked]
                request = pb.ReadRequest(ranges=ranges, limit=MAX_SCANNED_KEYS, lock=not self._written)
                answer = await self.calls.read(Store.Read, request)
                self._early, self._exact = dict(zip(self._asked, answer.results, strict=True)), answer.locked

    async def read(self, keyspace: str, ranges: list[KeyRange]) -> list[tuple[list[KeyValue], int]]:
        self._asked.update(asked := [(keyspace, keys) for keys in ranges])
        early = [self._early[each] for each in asked if each in self._early]
        results = early if len(early) == len(asked) else await self._load([_to_range(*each) for each in asked])
        return [self._note(keyspace, *each) for each in zip(ranges, results, strict=True)]

    def _note(self, keyspace: str, keys: KeyRange, result: pb.RangeResult) -> tuple[list[KeyValue], int]:
        version = pb.ReadVersion(range=_to_range(keyspace, keys), count=result.count)
        if keys.end:
            version.revision = result.revision
            version.shards.extend(result.shards)
        elif result.pairs:
            version.revision = result.pairs[0].mod_revision
        self._versions.append(version)
        self._stores |= {(keyspace, each.shard) for each in result.shards} or {(keyspace, 0)}
        return [to_pair(kv) for kv in result.pairs], result.count

    async def _load(self, ranges: list[pb.KeyRange]) -> list[pb.RangeResult]:
        self._early, self._exact = {}, False
        request = pb.ReadRequest(ranges=ranges, limit=MAX_SCANNED_KEYS, validate=self._versions)
        try:
            answer = await self.calls.read(Store.Read, request)
        except RejectedError as error:
            raise self.conflict() if is_conflict(error) else error from None
        if self._versions and not answer.unchanged:
            raise self.conflict()
        return [*answer.results]

    async def commit(self, changes: list[Change]) -> bool:
        writes = [to_write(*each) for each in changes]
        request = pb.CommitRequest(validate=self._versions, writes=writes, priority=self._priority, rank=self._rank)
        # A key can appear and vanish between the checks of two stores. Only the locks of a commit exclude this.
        doubtful = len(self._stores) > 1 and any(each.range.range_end or not each.count for each in self._versions)
        if writes and self.keyed:
            request.of_block, request.result = True, self.result
        committed = (not writes and (self._exact or not doubtful)) or await self._send(request)
        if committed and not writes:
            await self.look_up(None)
        return committed

    async def _send(self, request: pb.CommitRequest) -> bool:
        try:
            key = self._key if request.of_block else None
            answer = await send_commit(self.calls, request, key, locked=self._locked)
        except ConcordError as error:
            if isinstance(error, RejectedError) and is_conflict(error):
                return False
            if request.of_block and (isinstance(error, OutcomeUnknownError) or _settles_key(error)):
                self._needs_lookup = False
            raise
        self._rank = answer.rank if answer.HasField("rank") else self._rank
        self._locked &= not answer.committed
        return answer.committed

    async def look_up(self, failure: Exception | None) -> None:
        if not self._needs_lookup:
            return
        self._needs_lookup = False
        try:
            if not (await send_commit(self.calls, pb.CommitRequest(of_block=True), self._key)).committed:
                raise ConflictError("the lookup was aborted")
        except Exception as error:  # a function for the password can raise anything
            # At a commit, this error may concern only the result. Here it says that no key is stored.
            if _settles_key(error) or (isinstance(error, RejectedError) and error.name == "UPGRADE_NOT_FINALIZED"):
                raise error from failure
            text = "this call has written nothing, but an earlier one may have committed the transaction"
            reason = error.__cause__ if isinstance(error, OutcomeUnknownError) else error
            raise unresolved(f"{text}, and the lookup failed: {reason}", self._key, error) from failure or error

    async def close(self) -> None:
        await super().close()
        if self._locked:
            release = self.calls.router.spawn(self._release(), cleanup=True)  # it can outlast the deadline
            await asyncio.wait([release], timeout=min(self.calls.timeout, self.calls.deadline - time.monotonic()))

    async def _release(self) -> None:
        with suppress(Exception):  # the locks end by themselves; a function for the password can raise anything
            await self._plain_calls.write(Store.Release, pb.ReleaseRequest(rank=self._rank))


def _to_range(keyspace: str, keys: KeyRange) -> pb.KeyRange:
    return pb.KeyRange(keyspace=keyspace, key=keys.start, range_end=keys.end)


def _settles_key(error: Exception) -> bool:
    """Whether the error says that a commit has used the key or that none can have, or fails each call of the client."""
    names = ("ALREADY_COMMITTED", "IDEMPOTENCY_KEY_REUSED", *_NO_ACCESS)
    return isinstance(error, KeysUnsupportedError) or (isinstance(error, RejectedError) and error.name in names)
