"""The operations and conditions of an atomic batch."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal, TypeAlias

from ._calls import Calls
from ._keys import Data, Keys, KeyValue, to_bytes, to_page, to_range
from ._resend import changes_keys
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest


@dataclass(frozen=True)
class Put:
    key: Data
    value: Data
    lease: int = 0


class PutKeepingLease(Put):
    """The put of a sum, for a key that exists. This class is internal."""


@dataclass(frozen=True)
class PutExpiring(Put):
    """The put of a sum that creates its key, and still needs a lease of `ttl` seconds. This class is internal."""

    ttl: float = 0


@dataclass(frozen=True)
class Delete:
    keys: Keys


@dataclass(frozen=True)
class Get:
    keys: Keys


class GetOldest(Get):
    """The read of the key that was created first, without its value. This class is internal."""


Operation: TypeAlias = Put | Delete | Get
Condition: TypeAlias = Compare
Relation: TypeAlias = Literal["=", "!=", "<", ">"]

_RELATIONS = {"=": Compare.EQUAL, "!=": Compare.NOT_EQUAL, "<": Compare.LESS, ">": Compare.GREATER}
_TARGETS = {
    "value": Compare.VALUE,
    "version": Compare.VERSION,
    "create_revision": Compare.CREATE,
    "mod_revision": Compare.MOD,
    "lease": Compare.LEASE,
}


@dataclass(frozen=True)
class BatchResult:
    succeeded: bool
    """Whether all conditions held. It is also the truth value of the result."""
    revision: int
    reads: list[list[KeyValue]]
    """The pairs of each executed `Get`."""
    deleted: int

    def __bool__(self) -> bool:
        return self.succeeded


def compare(
    keys: Keys,
    field: Literal["value", "version", "create_revision", "mod_revision", "lease"],
    relation: Relation,
    operand: Data | int,
) -> Condition:
    """Compares a field of each key. The numbers of a missing key are 0, and no comparison of its value holds."""
    if field not in _TARGETS or relation not in _RELATIONS:
        raise ValueError(f"compare one of {', '.join(_TARGETS)} by one of {' '.join(_RELATIONS)}")
    span = to_range(keys)
    condition = Compare(key=span.start, range_end=span.end, target=_TARGETS[field], result=_RELATIONS[relation])
    setattr(condition, field, operand if isinstance(operand, int) else to_bytes(operand))
    return condition


def value_is(key: Data, value: Data) -> Condition:
    return compare(key, "value", "=", value)


def exists(key: Data) -> Condition:
    return compare(key, "create_revision", ">", 0)


def missing(keys: Keys) -> Condition:
    return compare(keys, "create_revision", "=", 0)


def unchanged(pair: KeyValue) -> Condition:
    return compare(pair.key, "mod_revision", "=", pair.mod_revision)


def to_request(operation: Operation) -> RequestOp:
    if isinstance(operation, Put):
        put = PutRequest(key=to_bytes(operation.key), value=to_bytes(operation.value), lease=operation.lease)
        put.ignore_lease = isinstance(operation, PutKeepingLease)
        return RequestOp(request_put=put)
    span = to_range(operation.keys)
    if isinstance(operation, Delete):
        return RequestOp(request_delete_range=DeleteRangeRequest(key=span.start, range_end=span.end))
    read = RangeRequest(key=span.start, range_end=span.end)
    if isinstance(operation, GetOldest):
        read.sort_target, read.sort_order, read.limit, read.keys_only = (
            RangeRequest.CREATE,
            RangeRequest.ASCEND,
            1,
            True,
        )
    return RequestOp(request_range=read)


async def execute(
    calls: Calls,
    operations: Iterable[Operation],
    when: Iterable[Condition],
    otherwise: Iterable[Operation] = (),
    *,
    key: str | None = None,
    can_ask: bool = False,
) -> BatchResult:
    request = TxnRequest(compare=when, success=map(to_request, operations), failure=map(to_request, otherwise))
    if key or changes_keys(request):
        answer = await calls.write(KV.Txn, request, key=key, can_ask=can_ask)
    else:
        answer = await calls.read(KV.Txn, request)
    reads = [to_page(each.response_range).pairs for each in answer.responses if each.HasField("response_range")]
    deleted = sum(each.response_delete_range.deleted for each in answer.responses)
    return BatchResult(answer.succeeded, answer.header.revision, reads, deleted)
