"""The failures of calls. Only after `OutcomeUnknownError` can a single failed write have been executed."""

import re
from collections.abc import Sequence
from typing import Self

from grpc import StatusCode

NO_KEYSPACES = "the server has no keyspaces (it is an etcd, or a proxy leads to one or drops health checks)"

# The beginnings of the messages, for etcd and for the reasons of cancelled watches. No other module compares texts.
_TEXTS = {
    "ANSWER_TOO_LARGE": "concordkv: the answer is larger than",
    "AUTH_NOT_ENABLED": "etcdserver: authentication is not enabled",
    "AUTH_REVISION_OLD": "etcdserver: revision of auth store is old",
    "COMPACTED": "etcdserver: mvcc: required revision has been compacted",
    "INVALID_AUTH_TOKEN": "etcdserver: invalid auth token",
    "KEYSPACE_CLOSING": "concordkv: the keyspace is being dropped",
    "KEYSPACE_IS_SHARDED": "concordkv: a sharded keyspace does not support",
    "KEYSPACE_NOT_FOUND": "concordkv: there is no keyspace of this name",
    "LEASE_EXISTS": "etcdserver: lease already exists",
    "LEASE_NOT_FOUND": "etcdserver: requested lease not found",
    "LOGIN_FAILED": "etcdserver: authentication failed",
    "NO_LEADER": "etcdserver: no leader",
    "NO_REPLICA_HERE": "concordkv: this member has no replica",
    "NO_SPACE": "etcdserver: mvcc: database space exceeded",
    "NOT_ENOUGH_STARTED": "etcdserver: re-configuration failed due to not enough started members",
    "NOT_PRIMARY": "concordkv: not the primary",
    "NOT_SUPPORTED_FOR_LEARNER": "etcdserver: rpc not supported for learner",
    "NOT_SUPPORTED_FOR_WITNESS": "concordkv: this member is a witness",
    "PERMISSION_DENIED": "etcdserver: permission denied",
    "TOO_MANY_OPERATIONS": "etcdserver: too many operations",
    "TOO_MANY_REQUESTS": "etcdserver: too many requests",
    "UNHEALTHY": "etcdserver: unhealthy cluster",
    "USER_EMPTY": "etcdserver: user name is empty",
}
# The reason for a cancelled watch has the first prefix.
_MESSAGE = re.compile(
    r"(?:rpc error: code = \w+ desc = )?(?:keyspace (?P<keyspace>\S+): )?(?P<member>(?=etcdserver: |concordkv: ))?"
    + f"(?:{'|'.join(f'(?P<{name}>{text})' for name, text in _TEXTS.items())})?"
)

WRONG_ROLE = ("NOT_SUPPORTED_FOR_LEARNER", "NOT_SUPPORTED_FOR_WITNESS")
ASK_ANOTHER = ("NO_LEADER", "NO_REPLICA_HERE", "NOT_PRIMARY")
_NOT_EXECUTED = ("TOO_MANY_REQUESTS", "UNHEALTHY", "NOT_ENOUGH_STARTED", "MEMBERS_CHANGING", "VALIDATOR_FAILED")


class ConcordError(Exception):
    """The base of all failures of calls."""

    temporary: bool = False
    """Whether the cause can end by itself, as an election or an overload does."""
    name: str = ""
    """The name of the member's error, such as `NO_SPACE`; empty if there is none."""

    def _named(self, name: str) -> Self:
        self.name = name
        return self


class RejectedError(ConcordError):
    """A member refused the call, which has changed nothing."""

    earlier_result: bytes = b""
    """For `ALREADY_COMMITTED`, what the committed run has passed to `set_result`. Otherwise it is empty."""
    key: bytes = b""
    """For `OUT_OF_BOUNDS`, the key of the add. Otherwise it is empty."""
    ttl: int | None = None
    """For `OUT_OF_BOUNDS`, the seconds until that key expires, if the member has reported them."""

    def __init__(
        self, reason: str, code: StatusCode = StatusCode.UNKNOWN, endpoint: str = "", limit: str = "", name: str = ""
    ) -> None:
        super().__init__(f"{reason} ({limit})" if limit else reason)
        self.reason = reason
        """The text of the server."""
        self.code = code
        self.endpoint = endpoint
        self.limit = limit
        """The limit of the member behind `too many requests`."""
        parts = found.groupdict() if (found := _MESSAGE.match(reason)) else {}
        self.name = name or next((each for each in _TEXTS if parts.get(each)), "")
        self.temporary = code in (StatusCode.UNAVAILABLE, StatusCode.ABORTED) or self.name == "TOO_MANY_REQUESTS"
        self._has_trailer = bool(name)
        self._from_member = bool(name) or parts.get("member") is not None
        self._keyspace = parts.get("keyspace")


class NotSentError(RejectedError):
    """The request has reached no service of the member."""

    def __init__(self, reason: str, endpoint: str = "") -> None:
        super().__init__(reason, StatusCode.UNAVAILABLE, endpoint)


class KeysUnsupportedError(RejectedError):
    """The member is etcd, and has no idempotency keys. It still serves other requests."""


class UnreachableError(ConcordError):
    """No member could be asked. The message lists each endpoint with its reason."""

    temporary = True


class OutcomeUnknownError(ConcordError):
    """A write was sent, and resending it brought no result. It may have been executed."""

    temporary = True
    idempotency_key: str | None = None
    """Repeat the call with this key to get its result. Without one, retry only with a condition."""


class OverdueError(ConcordError):
    """A read got no response in time, or a transaction has reached its timeout."""

    temporary = True


class CompactedError(ConcordError):
    """A read or a watch needs a revision that no longer exists. Take a snapshot, and watch after it."""


class ForeignCursorError(RejectedError, CompactedError):
    """A member has rejected the cursor of a watch, which must start over as after a compaction."""


class ConflictError(ConcordError):
    """Other clients changed the keys of a transaction, so it has written nothing."""

    temporary = True


class LeaseLostError(ConcordError):
    """A lease has ended or may end, and with it each lock and leadership that it holds."""

    temporary = True


class PutManyError(ConcordError):
    """Some puts of `put_many` have failed. The others are committed."""

    results: Sequence[int | ConcordError] = ()
    """The revision or the error of each put, in their order."""


class ClosedError(ConcordError):
    """The client is closed, or the object belongs to the parent of this process."""


def is_unclear(error: RejectedError) -> bool:
    """Whether the status leaves open what the member has done."""
    return error.code in (StatusCode.UNAVAILABLE, StatusCode.CANCELLED, StatusCode.UNKNOWN, StatusCode.INTERNAL)


def may_have_executed(error: RejectedError) -> bool:
    """Whether the request that has failed with this status can have taken effect, or still can."""
    if isinstance(error, NotSentError) or error.name in (*WRONG_ROLE, *ASK_ANOTHER, *_NOT_EXECUTED):
        return False
    # A full etcd can apply a write and still refuse it.
    full_etcd = error.name == "NO_SPACE" and not error._has_trailer
    return (
        full_etcd or error.name == "PARTLY_DELETED" or error.code == StatusCode.DEADLINE_EXCEEDED or is_unclear(error)
    )


def lacks_own_services(error: RejectedError) -> bool:
    """Whether an etcd has rejected a path of ConcordKV."""
    return error.code == StatusCode.UNIMPLEMENTED and error.reason.startswith("unknown service concordkv.")


def is_network_failure(error: RejectedError) -> bool:
    return is_unclear(error) and not error._from_member


def names_shard(error: ConcordError) -> bool:
    return re.search(r"\bshard \d", str(error)) is not None


def with_restart_advice(reason: str) -> str:
    """Adds the way to replace a watch."""
    advice = "scan a snapshot, and watch after it (with etcd: read the range, and watch after its revision)"
    return reason if "snapshot" in reason else f"{reason}: {advice}"


def refuses_token(error: RejectedError) -> bool:
    return error.name in ("INVALID_AUTH_TOKEN", "AUTH_REVISION_OLD", "USER_EMPTY")
