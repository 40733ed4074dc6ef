"""Text search, geo queries and analytics."""

import asyncio
from collections.abc import AsyncGenerator, Iterable, Mapping
from dataclasses import dataclass

from grpc import StatusCode

from ._calls import Calls
from ._errors import RejectedError
from ._keys import Data, KeyValue, to_bytes, to_pair
from .proto.concord import indexes_pb2 as pb
from .proto.concord.indexes import Indexes

_POLL_SECONDS = 0.2


@dataclass(frozen=True, slots=True)
class Passage:
    """A part of a text field, as plain text."""

    field: str
    text: str
    matches: list[slice]
    """`text[match]` is a matching word."""


@dataclass(frozen=True, slots=True)
class Hit:
    pair: KeyValue
    score: float
    meters: float
    """The distance, if the order has `nearest`."""
    passages: list[Passage]


@dataclass(frozen=True, slots=True)
class SearchPage:
    hits: list[Hit]
    count: int | None
    """The matching keys of all pages, if the search asked for it."""
    next: bytes
    """The argument `after` for the next page; empty on the last one."""


@dataclass(frozen=True, slots=True)
class Row:
    group: tuple[str | None, ...]
    """A value for each grouping. `None`: the keys without the field."""
    values: dict[str, float]


class AsyncIndex:
    """A declared index. A query sees each write that was acknowledged before it."""

    def __init__(self, calls: Calls, name: str) -> None:
        self._calls = calls
        self._name = name

    async def create(self, fields: Mapping[str, str], *, prefix: Data = "", wait: bool = True) -> None:
        """Declares the index, unless an equal one exists, and waits until it is built.

        `fields` maps paths to `text`, `text:LANGUAGE`, `keyword`, `number`, `time` or `geo`.
        """
        index = pb.IndexDeclaration(name=self._name, prefix=to_bytes(prefix))
        for path, description in fields.items():
            kind, _, language = description.partition(":")
            if kind.lower() not in ("text", "keyword", "number", "time", "geo"):
                raise ValueError(f"the field {path} has the type {kind!r}: use text, keyword, number, time or geo")
            index.fields.add(path=path, type=kind.upper(), language=language)
        await self._calls.write(Indexes.Create, pb.CreateIndexRequest(index=index))
        while wait and not (status := await self.status()).ready:
            if status.problem:
                raise RejectedError(f"the index is declared, but not built: {status.problem}", StatusCode.UNAVAILABLE)
            await asyncio.sleep(_POLL_SECONDS)

    async def status(self) -> pb.IndexStatus:
        return (await self._calls.read(Indexes.List, pb.ListIndexesRequest(name=self._name))).status

    async def drop(self) -> None:
        await self._calls.write(Indexes.Drop, pb.DropIndexRequest(name=self._name))

    async def search(
        self,
        text: str = "",
        *,
        where: Iterable[pb.FieldCondition] = (),
        order: Iterable[pb.HitOrder] = (),
        prefix: Data = "",
        limit: int = 10,
        after: bytes = b"",
        highlight: bool = False,
        count: bool = False,
        serializable: bool = False,
        time_zone: str = "",
    ) -> SearchPage:
        """Returns a page of at most 1,000 hits. `text` may come from an end user."""
        query = pb.IndexQuery(
            index=self._name,
            text=text,
            where=where,
            prefix=to_bytes(prefix),
            serializable=serializable,
            time_zone=time_zone,
        )
        request = pb.SearchRequest(query=query, order=order, limit=limit, after=after, highlight=highlight, count=count)
        answer = await self._calls.read(Indexes.Search, request, local=serializable)
        hits = [Hit(to_pair(hit.kv), hit.score, hit.meters, [*map(_to_passage, hit.passages)]) for hit in answer.hits]
        return SearchPage(hits, answer.count if count else None, answer.next)

    async def scan(
        self, text: str = "", *, where: Iterable[pb.FieldCondition] = (), page_size: int = 1000, time_zone: str = ""
    ) -> AsyncGenerator[KeyValue]:
        """Yields all matching pairs in the order of their keys. Each page is a new query."""
        conditions, order, after = list(where), [pb.HitOrder(field="$key")], b""
        while True:
            page = await self.search(
                text, where=conditions, order=order, limit=page_size, after=after, time_zone=time_zone
            )
            for hit in page.hits:
                yield hit.pair
            if not (after := page.next):
                return

    async def aggregate(
        self,
        measures: Mapping[str, pb.GroupMeasure],
        *,
        by: str | Iterable[str | pb.FieldGrouping] = (),
        text: str = "",
        where: Iterable[pb.FieldCondition] = (),
        order_by: str | None = None,
        descending: bool = False,
        limit: int = 0,
        time_zone: str = "",
        skip_invalid: bool = False,
    ) -> list[Row]:
        """Computes the named measures for each group. The rows are ordered by group, or by the measure `order_by`.

        A value that could not be indexed fails the call. With `skip_invalid`, it counts as absent.
        """
        query = pb.IndexQuery(index=self._name, text=text, where=where, time_zone=time_zone)
        request = pb.AggregateRequest(query=query, measures=measures.values(), limit=limit, skip_invalid=skip_invalid)
        for each in [by] if isinstance(by, str) else by:
            request.by.append(pb.FieldGrouping(field=each) if isinstance(each, str) else each)
        if order_by is not None or descending:
            if order_by is None or order_by not in measures:
                raise ValueError(f"order_by is {order_by!r}: name one of the measures {', '.join(measures)}")
            request.order_by = ([*measures].index(order_by) + 1) * (-1 if descending else 1)
        return [_to_row(row, measures) for row in (await self._calls.read(Indexes.Aggregate, request)).rows]


def _to_row(row: pb.AggregateRow, names: Iterable[str]) -> Row:
    values = list(row.values)
    for at, digits in row.exact.items():
        if "." not in digits:
            values[at] = int(digits)
    return Row(tuple(None if v.missing else v.text for v in row.group), dict(zip(names, values, strict=False)))


def _to_passage(passage: pb.SearchHit.Passage) -> Passage:
    units = passage.text.encode("utf-16-le")  # the server counts these, and Python counts code points

    def place(offset: int) -> int:
        return len(units[: 2 * offset].decode("utf-16-le", "replace"))

    return Passage(passage.field, passage.text, [slice(place(each.start), place(each.end)) for each in passage.matches])
