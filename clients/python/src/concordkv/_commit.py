"""Requests of `Store/Commit`, which take effect once even if they are resent."""

import math
import secrets

from grpc import StatusCode

from ._addition import Addition
from ._batch import Delete, Put, to_request
from ._calls import Calls
from ._errors import ConflictError, KeysUnsupportedError, RejectedError
from ._resend import asks_again, commit_key, unknown_outcome
from .proto.concord import store_pb2 as pb
from .proto.concord.store import Store

# Members remember the key of a commit for 15 minutes.
_RESEND_SECONDS = 120
_MAX_ADD_COMMITS = 10


async def send_commit(
    calls: Calls, request: pb.CommitRequest, key: str | None, *, can_ask: bool = False, locked: bool = False
) -> pb.CommitResponse:
    """Sends a commit with new random bytes, and with the key of the application if there is one."""
    request.idempotency_key = secrets.token_bytes(16)
    request.wants_earlier_result = request.of_block
    extra = _RESEND_SECONDS if request.writes or request.validate else 0
    response = await calls.write_keyed(Store.Commit, request, key, can_ask, pinned=locked, extra_seconds=extra)
    if response.earlier_result:
        reason = "concordkv: a transaction with this idempotency key was committed before"
        repeated = RejectedError(reason, StatusCode.FAILED_PRECONDITION, name="ALREADY_COMMITTED")
        repeated.earlier_result = response.earlier_result
        raise repeated
    return response


async def commit_add(calls: Calls, add: Addition, key: str | None = None) -> int:
    """Commits one add, and returns its sum."""
    for _ in range(_MAX_ADD_COMMITS):
        request = pb.CommitRequest(writes=[to_write("", add)])
        try:
            response = await send_commit(calls, request, key, can_ask=True)
        except RejectedError as error:
            if error.code != StatusCode.UNIMPLEMENTED or isinstance(error, KeysUnsupportedError):
                raise
            reason = f"{error.reason}; with etcd, get and put the key in a transaction"
            raise RejectedError(f"add is unavailable: {reason}", error.code, error.endpoint) from None
        if response.HasField("sum"):
            return response.sum
        if response.committed:
            text = "the add was applied, but its result is no longer known: do not repeat it"
            raise unknown_outcome(text, key or commit_key(request))
        if asks_again(key):
            raise ConflictError("the add was not applied, and never will be with this key: repeat it without the key")
    raise ConflictError(f"the add was not applied in {_MAX_ADD_COMMITS} commits: repeat it")


def to_write(keyspace: str, change: Addition | Put | Delete) -> pb.Write:
    if isinstance(change, Put):
        return pb.Write(keyspace=keyspace, put=to_request(change).request_put)
    if isinstance(change, Delete):
        return pb.Write(keyspace=keyspace, delete_range=to_request(change).request_delete_range)
    add = pb.Add(key=change.key, delta=change.delta, min=change.min, max=change.max)
    add.lease, add.ttl = change.lease, math.ceil(change.ttl or 0)
    if add.lease or add.ttl:
        return pb.Write(keyspace=keyspace, expiring_add=add)
    return pb.Write(keyspace=keyspace, add=add)


def is_conflict(error: RejectedError) -> bool:
    return error.code == StatusCode.ABORTED or error.name == "LOCK_TIMEOUT"
