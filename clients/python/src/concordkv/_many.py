"""Reads and writes of many single keys."""

import asyncio
from collections.abc import Iterable, Mapping
from typing import Any

from grpc import StatusCode

from ._batch import Get, execute
from ._calls import Calls
from ._errors import ConcordError, OutcomeUnknownError, PutManyError, RejectedError
from ._keys import Data, KeyValue, to_bytes, to_pair
from ._router import abandon
from .proto.concord import store_pb2
from .proto.concord.store import Store
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import PutRequest

MAX_CONCURRENT_PUTS = 32
_UNSENT = "the put was not sent, since an earlier put of this key could still overwrite it: retry with a condition"

type Pairs = Mapping[Any, Data] | Iterable[tuple[Data, Data]]


def to_keys(keys: Iterable[Data]) -> list[bytes]:
    if isinstance(keys, str | bytes):
        raise TypeError(f"get_many takes a list of keys: use get({keys!r}) for one")
    return [to_bytes(key) for key in keys]


def to_pairs(pairs: Pairs) -> list[tuple[bytes, bytes]]:
    items = [*(pairs.items() if isinstance(pairs, Mapping) else pairs)]
    if any(isinstance(item, str | bytes) for item in items):
        raise TypeError("put_many takes a dict, or a list of (key, value)")
    return [(to_bytes(key), to_bytes(value)) for key, value in items]


async def get_many(calls: Calls, keys: list[bytes]) -> list[KeyValue | None]:
    found = {pair.key: pair for pair in await _read(calls, [*dict.fromkeys(keys)])} if keys else {}
    return [found.get(key) for key in keys]


async def _read(calls: Calls, keys: list[bytes]) -> list[KeyValue]:
    if not await calls.sharded():
        try:
            return [pair for pairs in (await execute(calls, map(Get, keys), ())).reads for pair in pairs]
        except RejectedError as error:
            if error.name == "TOO_MANY_OPERATIONS":
                advice = f"read fewer than {len(keys)} keys at once, or raise --max-txn-ops (default: 128)"
                raise RejectedError(f"{error.reason}: {advice}", error.code, error.endpoint, name=error.name) from None
            if error.name != "KEYSPACE_IS_SHARDED":  # a sharded keyspace has replaced the one that the client knew
                raise
    answer = await calls.read(Store.Read, store_pb2.ReadRequest(ranges=[store_pb2.KeyRange(key=key) for key in keys]))
    return [to_pair(kv) for result in answer.results for kv in result.pairs]


async def put_many(calls: Calls, pairs: list[tuple[bytes, bytes]], lease: int) -> list[int]:
    """One worker sends all puts of a key, which keeps their order."""
    places: dict[bytes, list[int]] = {}
    for place, (key, _) in enumerate(pairs):
        places.setdefault(key, []).append(place)
    results: list[int | ConcordError] = [0] * len(pairs)
    pending = iter(places.items())

    async def work() -> None:
        for key, own in pending:
            unsent = None
            for place in own:
                if unsent:
                    results[place] = unsent
                    continue
                try:
                    request = PutRequest(key=key, value=pairs[place][1], lease=lease)
                    results[place] = (await calls.write(KV.Put, request)).header.revision
                except ConcordError as error:
                    results[place] = error
                    if isinstance(error, OutcomeUnknownError):
                        unsent = RejectedError(_UNSENT, StatusCode.ABORTED)

    workers = [asyncio.create_task(work()) for _ in range(min(MAX_CONCURRENT_PUTS, len(places)))]
    try:
        await asyncio.gather(*workers)
    finally:
        abandon(*workers)
    return _require_success(results)


def _require_success(results: list[int | ConcordError]) -> list[int]:
    failures = [each for each in results if isinstance(each, ConcordError)]
    if not failures:
        return [each for each in results if isinstance(each, int)]
    cause = next((each for each in failures if isinstance(each, OutcomeUnknownError)), failures[0])
    error = PutManyError(f"{len(failures)} of {len(results)} puts have failed: {cause}")._named(cause.name)
    error.results, error.temporary = results, all(each.temporary for each in failures)
    raise error from cause
