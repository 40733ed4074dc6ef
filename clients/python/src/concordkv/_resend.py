"""Idempotency keys, and the rule for resending a write. `clients/contract/resends.tsv` has it as a table.

A request is *open* from its start until a member rejects it. While no request of a write is open, the next one is a
first request, and a failure is definite. Otherwise the next one is marked as resent, and goes to a method that only
members with idempotency keys implement. A failure then leaves the outcome unknown. So it does in a call that *asks
again* with the key of an error, since that key proves an earlier request.
"""

import asyncio
import base64
import itertools
import math
import secrets
import time
from collections import deque
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import Any

from google.protobuf.message import Message
from grpc import StatusCode

from ._backoff import backoff
from ._errors import (
    WRONG_ROLE,
    ConcordError,
    KeysUnsupportedError,
    OutcomeUnknownError,
    RejectedError,
    may_have_executed,
)
from ._http2 import Headers
from ._member import Member
from ._method import Method
from .proto.concord.store import KeyedKV, Store
from .proto.concord.store_pb2 import CommitRequest
from .proto.etcd.rpc import KV
from .proto.etcd.rpc_pb2 import DeleteRangeRequest, PutRequest, TxnRequest

GENERATED_PREFIX = "concord."

_MAX_KEY_BYTES = 255
_MAX_FREE_SLOTS = 1024
_KEYED: dict[str, Method[Any, Any]] = {
    KV.Put.path: KeyedKV.Put,
    KV.DeleteRange.path: KeyedKV.DeleteRange,
    KV.Txn.path: KeyedKV.Txn,
    Store.Commit.path: Store.KeyedCommit,
}
# These rejections are the outcome of all requests with the key.
_DEFINITE = ("IDEMPOTENCY_KEY_REUSED", "ALREADY_COMMITTED", "NOT_AN_INTEGER", "INTEGER_OVERFLOW", "OUT_OF_BOUNDS")
# A further request would fail in the same way.
_FINAL = ("ANSWER_LEFT_OUT", "RESPONSE_LOST", "OUTCOME_FORGOTTEN", "NO_SPACE")
# A further request can succeed, although the status says otherwise.
_TRANSIENT = ("MEMORY_LIMIT", *WRONG_ROLE)


class KeySlots:
    """The free slots of a client in one process, each with its last sequence number."""

    def __init__(self) -> None:
        self._free = deque[tuple[str, int]](maxlen=_MAX_FREE_SLOTS)

    def acquire(self) -> tuple[str, int]:
        slot, sequence = self._free.pop() if self._free else (secrets.token_hex(16), 0)
        return slot, max(sequence + 1, _epoch_micros())

    def release(self, slot: tuple[str, int]) -> None:
        self._free.append(slot)


class KeyedWrite[Q: Message, A: Message]:
    """All requests of one write. Its error has a chosen key, and a generated one if the caller can ask with it."""

    def __init__(self, method: Method[Q, A], request: Q, slots: KeySlots, chosen: str | None, can_ask: bool) -> None:
        self._method, self._request, self._slots, self._chosen = method, request, slots, chosen
        self._slot: tuple[str, int] | None = None
        self._headers: Headers = []
        if chosen:
            key, self._headers = chosen, [("idempotency-key-bin", base64.b64encode(chosen.encode()).decode())]
        elif isinstance(request, CommitRequest):
            key = commit_key(request, _epoch_micros())
        else:
            self._slot = slot, sequence = slots.acquire()
            key = f"{GENERATED_PREFIX}{slot}.{sequence}"
            self._headers = [("idempotency-key", key)]
        self._reported = key if can_ask else chosen
        self.open_requests = 0
        self._first_sent = 0.0
        self._first_failure: RejectedError | None = None

    async def run[T](self, attempt: Callable[[], Awaitable[T]], deadline: float) -> T:
        """Repeats `attempt`, which calls `send` for one or more members, until the outcome is known."""
        retries = itertools.count()
        while True:
            try:
                result = await attempt()
            except Exception as error:  # a function for the password can raise anything
                if not self.open_requests or is_definite(error):
                    self._release_slot()
                    raise
                pause = backoff(next(retries), remaining := deadline - time.monotonic())
                if pause >= remaining or not _is_worth_resending(error):
                    raise self._unknown(error) from error
                await asyncio.sleep(pause)
            else:
                self._release_slot()
                return result

    async def send(self, to: Member, headers: Headers, deadline: float) -> tuple[A, dict[str, str]]:
        await to.connection().await_stream(deadline)  # the age of the first request must include this wait
        method, headers, age_millis = self._method, [*headers, *self._headers], 0
        if self.open_requests:
            age_millis = max(1, math.ceil((time.monotonic() - self._first_sent) * 1000))
            # The key of an error is older than this call, and a member takes the age from that key.
            if self._headers and not asks_again(self._chosen):
                headers.append(("concord-resent-after", str(age_millis)))
        else:
            self._first_sent = time.monotonic()
        if self._chosen or (age_millis and self._slot):
            method = _KEYED[method.path]
        if isinstance(self._request, CommitRequest):
            self._request.resent, self._request.age_millis = bool(age_millis), age_millis
        self.open_requests += 1
        try:
            return await to.unary(method, self._request, headers, deadline)
        except RejectedError as error:
            if may_have_executed(error):
                self._first_failure = self._first_failure or error
                raise
            self.open_requests -= 1
            if method is not self._method and error.code == StatusCode.UNIMPLEMENTED:
                reason = f"an idempotency key needs ConcordKV 1.2 or later, but {error.endpoint} responds: {error}"
                raise KeysUnsupportedError(reason, error.code, error.endpoint) from None
            raise

    def _release_slot(self) -> None:
        if self._slot:
            self._slots.release(self._slot)

    def _unknown(self, last: Exception) -> OutcomeUnknownError:
        first = self._first_failure
        text = f"{self._method.name}{f' at {first.endpoint}' if first else ''} may or may not have been applied: "
        text += f"{first}. The last attempt failed: {last}" if first and str(first) != str(last) else str(last)
        named = last if isinstance(last, ConcordError) and last.name in _FINAL else first
        error = unknown_outcome(text, self._reported)._named(named.name if named else "")
        error.temporary = not self._chosen or _is_worth_resending(last)
        return error


def asks_again(key: str | None) -> bool:
    return key is not None and key.startswith(GENERATED_PREFIX)


@contextmanager
def keeping_unknown(key: str | None) -> Iterator[None]:
    """Turns the failure of a call that asks again into an unknown outcome, unless it holds for all its requests."""
    try:
        yield
    except ConcordError as error:
        # No error has had an invalid key.
        known = is_definite(error) or error.name == "INVALID_IDEMPOTENCY_KEY"
        if not asks_again(key) or known or (isinstance(error, OutcomeUnknownError) and error.idempotency_key == key):
            raise
        text = f"an earlier request may have been applied, and asking again failed: {error}"
        raise unresolved(text, key, error) from error


def unresolved(text: str, key: str | None, cause: BaseException) -> OutcomeUnknownError:
    """Returns an unknown outcome with the name and the permanence of the failure that keeps it unknown."""
    error = unknown_outcome(text, key)
    if isinstance(cause, ConcordError):
        error.name, error.temporary = cause.name, cause.temporary
    return error


def unknown_outcome(text: str, key: str | None) -> OutcomeUnknownError:
    error = OutcomeUnknownError(f'{text}; its idempotency key is "{key}"' if key else text)
    error.idempotency_key = key
    return error


def commit_key(request: CommitRequest, sequence: int = 1) -> str:
    """Returns the key that names the random bytes of a commit. With the default, it only looks the result up."""
    return f"{GENERATED_PREFIX}{request.idempotency_key.hex()}.{sequence}"


def _epoch_micros() -> int:
    """Returns the lowest sequence number for a new key. By it, a member knows whether a result may have expired."""
    return time.time_ns() // 1000


def check_key(key: str | None) -> None:
    if key is not None and not isinstance(key, str):
        raise TypeError(f"idempotency_key is a {type(key).__name__}: give a str")
    if key is not None and not 1 <= (size := len(key.encode())) <= _MAX_KEY_BYTES:
        raise ValueError(f"idempotency_key has {size} bytes: give 1 to {_MAX_KEY_BYTES}")


def needs_key[Q: Message, A: Message](method: Method[Q, A], request: Q) -> bool:
    """Whether the request is a write of `KV`."""
    return method.path in _KEYED and changes_keys(request)


def changes_keys(request: object) -> bool:
    if isinstance(request, TxnRequest):
        return any(
            changes_keys(inner) for each in (*request.success, *request.failure) for _, inner in each.ListFields()
        )
    return isinstance(request, PutRequest | DeleteRangeRequest)


def is_definite(error: BaseException) -> bool:
    return isinstance(error, RejectedError) and error.name in _DEFINITE


def _is_worth_resending(error: Exception) -> bool:
    if not isinstance(error, ConcordError) or error.name in _FINAL:
        return False
    return (
        error.temporary or error.name in _TRANSIENT or (isinstance(error, RejectedError) and may_have_executed(error))
    )
