"""Reads of ranges."""

from collections.abc import AsyncGenerator

from ._calls import Calls
from ._errors import RejectedError
from ._keys import KeyRange, KeyValue, Page, to_page
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import RangeRequest

PAGE_SIZE = 1000


async def pages(
    calls: Calls, keys: KeyRange, revision: int = 0, keys_only: bool = False, page_size: int = PAGE_SIZE
) -> AsyncGenerator[Page, None]:
    """Yields at least one page. Unless the keyspace is sharded, all show `revision`, or else that of the first one."""
    request = RangeRequest(key=keys.start, range_end=keys.end, limit=page_size, revision=revision, keys_only=keys_only)
    while True:
        try:
            page = to_page(await calls.read(KV.Range, request))
        except RejectedError as error:
            if error.name != "ANSWER_TOO_LARGE" or request.limit <= 1:
                raise
            request.limit //= 2
            continue
        yield page
        if not page.more or not page.pairs:
            return
        request.key = page.pairs[-1].key + b"\0"
        if not request.revision and not await calls.sharded():
            request.revision = page.revision


async def pairs_of(source: AsyncGenerator[Page, None]) -> AsyncGenerator[KeyValue, None]:
    async for page in source:
        for pair in page.pairs:
            yield pair
