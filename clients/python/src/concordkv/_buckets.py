"""The buckets of keys in a sharded keyspace, as `docs/formats/routing.md` defines them."""

from ._keys import prefix
from .proto.concord.keyspaces_pb2 import Partitioning


def _crc_of_byte(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


_CRC32C = [*map(_crc_of_byte, range(256))]


def to_partitioning(by: str | int, shards: int) -> Partitioning | None:
    if by == "key":
        return None
    if by != "tag" and not (isinstance(by, int) and 1 <= by <= 127):
        raise ValueError(f'partitioning is {by!r}: give "key", "tag", or 1 to 127 path segments')
    if not shards:
        raise ValueError("only a sharded keyspace has a partitioning: also give shards")
    return (
        Partitioning(input=Partitioning.PATH, path_parts=by)
        if isinstance(by, int)
        else Partitioning(input=Partitioning.TAG)
    )


def bucket_of(partitioning: Partitioning, key: bytes, end: bytes = b"") -> int | None:
    """Returns the bucket of a key or a range; `None` if the keys of the range can have different ones."""
    part = _hashed_part(partitioning, key)
    if end and (part is None or end == b"\0" or end > prefix(key[: part.stop + 1]).end):
        return None
    crc = 0xFFFFFFFF
    for byte in key[part] if part else key:
        crc = _CRC32C[(crc ^ byte) & 0xFF] ^ crc >> 8
    return (crc ^ 0xFFFFFFFF) >> 16


def _hashed_part(partitioning: Partitioning, key: bytes) -> slice | None:
    """Returns the tag or the path of a key; `None` if it has no complete one."""
    if partitioning.input == Partitioning.TAG:
        start = key.find(b"{") + 1
        stop = key.find(b"}", start)
        return slice(start, stop) if 0 < start < stop else None
    if partitioning.input != Partitioning.PATH:
        return None
    stop = 0
    for _ in range(partitioning.path_parts):
        if (stop := key.find(b"/", stop + 1)) < 0:
            return None
    return slice(0, stop)


def lock_name_advice(partitioning: Partitioning, name: str) -> str:
    """Suggests another name unless all keys under `name/` share a bucket, which no split divides."""
    if _hashed_part(partitioning, f"{name}/".encode()):
        return ""
    if partitioning.input == Partitioning.PATH:
        while not _hashed_part(partitioning, f"{name}/".encode()):
            name += "/lock"
        return f'use a name such as "{name}"'
    tag = name.replace("{", "").replace("}", "") or "lock"
    where = "" if partitioning.input == Partitioning.TAG else ' in a keyspace with partitioning="tag" (--by=hash:tag)'
    return f'use a name such as "{{{tag}}}"{where}'
