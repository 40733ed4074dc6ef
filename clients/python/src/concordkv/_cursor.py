"""The positions of snapshots and watches, and their text form."""

import base64
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress

from google.protobuf.message import DecodeError

from .proto.concord.store_pb2 import WatchPosition, WatchRangeRequest

_SHARDS = "shards:"
_MAX_REVISION = 2**63 - 1


class Cursor:
    """The next revision of a watch, or else its positions in shards. A watch that has not begun has neither."""

    __slots__ = ("history", "next_revision", "positions")

    def __init__(self, next_revision: int = 0, positions: Iterable[WatchPosition] = (), history: str = "") -> None:
        self.history = history
        """The header `concord-history` that belongs to the revision. It is empty if it is unknown."""
        self.next_revision = next_revision
        self.positions = {getattr(each, "from"): each for each in positions}

    def advance(self, progress: Cursor) -> None:
        self.next_revision = max(self.next_revision, progress.next_revision)
        self.positions |= progress.positions

    def __str__(self) -> str:
        if self.positions:
            return to_cursor(self.positions.values())
        return f"{self.next_revision - 1}@{self.history}" if self.history else str(self.next_revision - 1)


def parse_cursor(text: str) -> Cursor:
    if (parts := re.fullmatch("([0-9]+)(?:@([0-9a-f]{16}))?", text.strip())) and int(parts[1]) < _MAX_REVISION:
        return Cursor(int(parts[1]) + 1, history=parts[2] or "")
    if not (positions := to_positions(text)):
        raise ValueError(f"after is {text!r}: give a revision, or the cursor of a snapshot or a watch")
    return Cursor(positions=positions)


def to_cursor(positions: Iterable[WatchPosition]) -> str:
    return _SHARDS + base64.b64encode(WatchRangeRequest(cursor=positions).SerializeToString()).decode()


def to_positions(cursor: str) -> Sequence[WatchPosition]:
    """Returns none for a text that `to_cursor` does not write."""
    with suppress(ValueError, DecodeError):
        positions = WatchRangeRequest.FromString(base64.b64decode(cursor.strip().removeprefix(_SHARDS))).cursor
        if to_cursor(positions) == cursor.strip() and all(each.revision > 0 for each in positions):
            return positions
    return []
