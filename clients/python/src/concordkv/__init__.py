"""A client for ConcordKV and etcd. Begin with `Client`, or with `AsyncClient` for asyncio."""

from . import query
from ._batch import BatchResult, Condition, Delete, Get, Operation, Put, compare, exists, missing, unchanged, value_is
from ._blocking import Client, Index, Lease, LocalCopy, Lock, Series, Transaction, Watch
from ._client import AsyncClient, ByKeyspace
from ._coordination import AsyncLock
from ._copy import AsyncLocalCopy
from ._errors import (
    ClosedError,
    CompactedError,
    ConcordError,
    ConflictError,
    LeaseLostError,
    OutcomeUnknownError,
    OverdueError,
    PutManyError,
    RejectedError,
    UnreachableError,
)
from ._index import AsyncIndex, Hit, Passage, Row, SearchPage
from ._keys import ALL_KEYS, Data, KeyRange, Keys, KeyValue, Page, between, prefix
from ._lease import AsyncLease
from ._options import Options, Tls
from ._series import AsyncSeries, Point
from ._transaction import AsyncTransaction
from ._watch import AsyncWatch, Event

__all__ = [
    "ALL_KEYS",
    "AsyncClient",
    "AsyncIndex",
    "AsyncLease",
    "AsyncLocalCopy",
    "AsyncLock",
    "AsyncSeries",
    "AsyncTransaction",
    "AsyncWatch",
    "BatchResult",
    "ByKeyspace",
    "Client",
    "ClosedError",
    "CompactedError",
    "ConcordError",
    "Condition",
    "ConflictError",
    "Data",
    "Delete",
    "Event",
    "Get",
    "Hit",
    "Index",
    "KeyRange",
    "KeyValue",
    "Keys",
    "Lease",
    "LeaseLostError",
    "LocalCopy",
    "Lock",
    "Operation",
    "Options",
    "OutcomeUnknownError",
    "OverdueError",
    "Page",
    "Passage",
    "Point",
    "Put",
    "PutManyError",
    "RejectedError",
    "Row",
    "SearchPage",
    "Series",
    "Tls",
    "Transaction",
    "UnreachableError",
    "Watch",
    "between",
    "compare",
    "exists",
    "missing",
    "prefix",
    "query",
    "unchanged",
    "value_is",
]
