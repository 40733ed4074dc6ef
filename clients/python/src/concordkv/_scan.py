"""Reads of ranges."""

from collections.abc import AsyncGenerator

from ._calls import Calls
from ._cursor import to_cursor, to_positions
from ._errors import RejectedError
from ._keys import KeyRange, KeyValue, Page, to_page
from .proto.concord.store import Store
from .proto.concord.store_pb2 import SnapshotReadRequest
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest

PAGE_SIZE = 1000


async def take_snapshot(calls: Calls, keys: KeyRange) -> str:
    count = RangeRequest(key=keys.start, range_end=keys.end, count_only=True)
    return to_cursor((await calls.read(Store.Snapshot, SnapshotReadRequest(range=count))).cursor)


async def _read(calls: Calls, request: RangeRequest, snapshot: str | None) -> Page:
    if snapshot is None:
        return to_page(await calls.read(KV.Range, request))
    if not (positions := to_positions(str(snapshot))):
        raise ValueError(f"snapshot is {snapshot!r}: give the result of client.snapshot(keys)")
    return to_page((await calls.read(Store.Snapshot, SnapshotReadRequest(range=request, cursor=positions))).range)


async def pages(
    calls: Calls,
    keys: KeyRange,
    revision: int = 0,
    keys_only: bool = False,
    page_size: int = PAGE_SIZE,
    snapshot: str | None = None,
) -> AsyncGenerator[Page]:
    """Yields at least one page. Unless the keyspace is sharded, all show `revision`, or else that of the first one."""
    request = RangeRequest(key=keys.start, range_end=keys.end, limit=page_size, revision=revision, keys_only=keys_only)
    while True:
        try:
            page = await _read(calls, request, snapshot)
        except RejectedError as error:
            if error.name != "ANSWER_TOO_LARGE" or request.limit <= 1:
                raise
            request.limit //= 2
            continue
        yield page
        if not page.more or not page.pairs:
            return
        request.key = page.pairs[-1].key + b"\0"
        if not snapshot and not request.revision and not await calls.sharded():
            request.revision = page.revision


async def pairs_of(source: AsyncGenerator[Page]) -> AsyncGenerator[KeyValue]:
    async for page in source:
        for pair in page.pairs:
            yield pair
