"""The failures of calls. Only after `OutcomeUnknownError` can a failed write have been executed."""

from grpc import StatusCode

TOO_MANY_REQUESTS = "etcdserver: too many requests"


class ConcordError(Exception):
    """The base of all failures of calls."""

    temporary: bool = False
    """Whether the cause can end by itself, as an election or an overload does."""


class RejectedError(ConcordError):
    """A member refused the call, which has changed nothing."""

    def __init__(self, reason: str, code: StatusCode = StatusCode.UNKNOWN, endpoint: str = "", limit: str = "") -> None:
        super().__init__(f"{reason} ({limit})" if limit else reason)
        self.reason = reason
        """The text of the server."""
        self.code = code
        self.endpoint = endpoint
        self.limit = limit
        """The limit of the member behind `too many requests`."""
        self.temporary = code in (StatusCode.UNAVAILABLE, StatusCode.ABORTED) or reason == TOO_MANY_REQUESTS


class UnreachableError(ConcordError):
    """No member could be asked. The message lists each endpoint with its reason."""

    temporary = True


class OutcomeUnknownError(ConcordError):
    """A write was sent, and no clear answer came. It may have been executed: read before you repeat it."""

    temporary = True


class OverdueError(ConcordError):
    """A read got no answer in time."""

    temporary = True


class CompactedError(ConcordError):
    """A read or a watch needs a revision that no longer exists. Read the present keys again."""


class ConflictError(ConcordError):
    """Other clients changed the keys of a transaction, so it has written nothing."""

    temporary = True


class LeaseLostError(ConcordError):
    """A lease has ended or may end, and with it each lock and leadership that it holds."""

    temporary = True


class ClosedError(ConcordError):
    """The client is closed."""
