"""Keys, ranges and stored pairs."""

import inspect
import json
import warnings
from dataclasses import dataclass, fields, make_dataclass
from typing import Any, TypeAlias

from .proto.etcd import kv_pb2, rpc_pb2

Data: TypeAlias = str | bytes
"""A key or a value. Text is stored as UTF-8."""

_NO_END = b"\0"


def to_bytes(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"keys and values are str or bytes, not {type(data).__name__}")


@dataclass(frozen=True, slots=True)
class KeyRange:
    """The result of `prefix` or `between`, or `ALL_KEYS`."""

    start: bytes
    end: bytes = b""
    """As in etcd. Empty: only the key `start`. A zero byte: no end."""

    def __contains__(self, key: bytes) -> bool:
        if not self.end:
            return key == self.start
        return self.start <= key and (self.end == _NO_END or key < self.end)


Keys: TypeAlias = Data | KeyRange
"""A single key or a range."""

ALL_KEYS = KeyRange(b"\0", _NO_END)


def prefix(start: Data) -> KeyRange:
    """The keys that begin with `start`. It must not be empty, so that an unset variable deletes nothing."""
    key = to_bytes(start)
    if not key:
        raise ValueError("the prefix is empty: use ALL_KEYS for all keys")
    stem = key.rstrip(b"\xff")
    return KeyRange(key, stem[:-1] + bytes([stem[-1] + 1]) if stem else _NO_END)


def between(start: Data, end: Data | None) -> KeyRange:
    """The keys from `start` to before `end`; with `None`, all from `start` on."""
    if end is not None and to_bytes(end) <= _NO_END:
        raise ValueError("no key lies before this end: use None for a range without an end")
    return KeyRange(to_bytes(start) or b"\0", _NO_END if end is None else to_bytes(end))


def to_range(keys: Keys) -> KeyRange:
    return keys if isinstance(keys, KeyRange) else KeyRange(to_bytes(keys))


def scanned_range(keys: Keys) -> KeyRange:
    """As `to_range`, with a warning for a single key: its author has probably meant a prefix."""
    if not isinstance(keys, KeyRange):
        level, frame = 1, inspect.currentframe()
        while frame and frame.f_globals.get("__package__") == __package__:
            level, frame = level + 1, frame.f_back
        warnings.warn("this scan reads only one key: use scan(prefix(...)) for the keys below it", stacklevel=level)
    return to_range(keys)


@dataclass(frozen=True, slots=True)
class KeyValue:
    """A stored pair."""

    key: bytes
    value: bytes
    create_revision: int
    mod_revision: int
    version: int
    lease: int

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()

    def json(self) -> Any:
        return json.loads(self.value)


@dataclass(frozen=True, slots=True)
class Page:
    """The answer to one read of a range."""

    pairs: list[KeyValue]
    count: int
    """The number of keys in the range, also beyond the limit."""
    more: bool
    revision: int
    """The current revision of the range's shard. It is 0 for a range in several shards: use `snapshot` there."""


_UnfrozenKeyValue = make_dataclass("_UnfrozenKeyValue", [each.name for each in fields(KeyValue)], slots=True)


def to_pair(kv: kv_pb2.KeyValue) -> KeyValue:
    """Freezes the pair after its construction. The constructor of a frozen class would dominate the cost of a scan."""
    pair: KeyValue = _UnfrozenKeyValue(kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease)
    pair.__class__ = KeyValue
    return pair


def to_page(answer: rpc_pb2.RangeResponse) -> Page:
    return Page([to_pair(kv) for kv in answer.kvs], answer.count, answer.more, answer.header.revision)
