"""Time series."""

from collections.abc import AsyncGenerator, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Literal

from ._calls import Calls
from .proto.concord import series_pb2 as pb
from .proto.concord.series import Series

MILLISECOND = timedelta(milliseconds=1)
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)

# A request stays below the default limit of a server.
MAX_POINTS = 10_000
_MAX_NAME_BYTES = 500_000


@dataclass(frozen=True, slots=True)
class Point:
    """A number of the series with this name and these labels. A time without a zone is local time."""

    name: str
    value: float
    labels: Mapping[str, str] = field(default_factory=dict)
    time: datetime = field(default_factory=lambda: datetime.now(UTC))


class AsyncSeries:
    """The series in the keyspace of the client.

    A `selector` is that of Prometheus. `labels` adds equalities, whose values need no escapes.
    """

    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    async def append(self, points: Iterable[Point], *, skip_expired: bool = False) -> int:
        """Stores points in any order. One before the retention is an error; `skip_expired` returns their count.

        After a failure, some may be stored. The last value for a time wins, so the call may be repeated.
        """
        batch: dict[object, pb.SeriesPoints] = {}
        expired = count = size = 0
        for point in points:
            identity = (point.name, frozenset(point.labels.items()))
            if identity not in batch:
                batch[identity] = pb.SeriesPoints(name=point.name, labels=point.labels)
                size += batch[identity].ByteSize()
            batch[identity].times.append(_millis(point.time))
            batch[identity].values.append(point.value)
            count += 1
            if count == MAX_POINTS or size > _MAX_NAME_BYTES:
                expired += await self._send(batch.values(), skip_expired)
                batch, count, size = {}, 0, 0
        return expired + (await self._send(batch.values(), skip_expired) if batch else 0)

    async def range(
        self,
        selector: str,
        *,
        labels: Mapping[str, str] | None = None,
        start: datetime | None = None,
        end: datetime | None = None,
        step: timedelta | None = None,
        measure: Literal["avg", "count", "sum", "min", "max", "first", "last"] | None = None,
    ) -> AsyncGenerator[Point]:
        """Yields the points from `start` to before `end`, series by series; with `step`, a measure for each step."""
        request = pb.RangeSeriesRequest(
            selector=selector,
            matchers=_matchers(labels),
            from_millis=_millis(start) if start else None,
            to_millis=_millis(end) if end else None,
            step_millis=to_millis(step),
            measures=[measure.upper()] if measure else [],
        )
        while True:
            page = await self._calls.read(Series.Range, request)
            for series in page.series:
                found, values = dict(series.labels), series.columns[0].values if series.columns else series.values
                for time, value in zip(series.times, values, strict=True):
                    yield Point(series.name, value, found, _EPOCH + time * MILLISECOND)
            if not page.next:
                return
            request.after = page.next

    async def list(
        self, selector: str = "", *, labels: Mapping[str, str] | None = None
    ) -> AsyncGenerator[tuple[str, dict[str, str]]]:
        """Yields the name and the labels of each series."""
        request = pb.ListSeriesRequest(selector=selector, matchers=_matchers(labels))
        while True:
            page = await self._calls.read(Series.List, request)
            for series in page.series:
                yield series.name, dict(series.labels)
            if not page.next:
                return
            request.after = page.next

    async def delete(self, selector: str, *, labels: Mapping[str, str] | None = None) -> int:
        """Deletes series with all their points, and returns their number."""
        request = pb.DeleteSeriesRequest(selector=selector, matchers=_matchers(labels))
        return (await self._calls.write(Series.Delete, request)).deleted

    async def _send(self, series: Iterable[pb.SeriesPoints], skip_expired: bool) -> int:
        request = pb.AppendSeriesRequest(series=series, skip_expired=skip_expired)
        return (await self._calls.write(Series.Append, request)).expired


def to_millis(duration: timedelta | None) -> int:
    """Rounds up, since 0 stands for no duration."""
    return -(-duration // MILLISECOND) if duration else 0


def _millis(time: datetime) -> int:
    return ((time if time.tzinfo else time.astimezone()) - _EPOCH) // MILLISECOND


def _matchers(labels: Mapping[str, str] | None) -> list[pb.LabelMatcher]:
    return [pb.LabelMatcher(label=label, value=value) for label, value in (labels or {}).items()]
