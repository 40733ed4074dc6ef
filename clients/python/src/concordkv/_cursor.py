"""The text form of positions in shards, for snapshots and watches."""

import base64
from collections.abc import Iterable, Sequence
from contextlib import suppress

from google.protobuf.message import DecodeError

from .proto.concord.store_pb2 import WatchPosition, WatchRangeRequest

_SHARDS = "shards:"


def to_cursor(positions: Iterable[WatchPosition]) -> str:
    return _SHARDS + base64.b64encode(WatchRangeRequest(cursor=positions).SerializeToString()).decode()


def to_positions(cursor: str) -> Sequence[WatchPosition]:
    """Returns none for any other text."""
    cursor = cursor.strip()
    with suppress(ValueError, DecodeError):
        if cursor.startswith(_SHARDS):
            return WatchRangeRequest.FromString(base64.b64decode(cursor.removeprefix(_SHARDS), validate=True)).cursor
    return []
