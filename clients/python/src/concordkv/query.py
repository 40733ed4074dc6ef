"""The parts of queries. They are messages, so no value needs an escape."""

import json
from collections.abc import Mapping
from datetime import date, datetime
from typing import Literal, TypeAlias

from .proto.concord.indexes_pb2 import FieldCondition, FieldGrouping, GeoPoint, GroupMeasure, HitOrder

Value: TypeAlias = str | float | bool | date
"""A `datetime` without a time zone is local time."""


def equals(field: str, value: Value, *others: Value) -> FieldCondition:
    """The field has one of the values."""
    return FieldCondition(field=field, any_of=FieldCondition.Values(values=map(_text, (value, *others))))


def in_range(
    field: str,
    *,
    at_least: Value | None = None,
    above: Value | None = None,
    at_most: Value | None = None,
    below: Value | None = None,
) -> FieldCondition:
    bounds = {"at_least": at_least, "above": above, "at_most": at_most, "below": below}
    return FieldCondition(field=field, range={name: _text(at) for name, at in bounds.items() if at is not None})


def starts_with(field: str, start: str) -> FieldCondition:
    return FieldCondition(field=field, starts_with=start)


def present(field: str) -> FieldCondition:
    return FieldCondition(field=field, exists=True)


def invalid(field: str = "") -> FieldCondition:
    """The field has the wrong type; without a name, any field."""
    return FieldCondition(field=field, invalid=True)


def within(field: str, *, lat: float, lon: float, meters: float) -> FieldCondition:
    return FieldCondition(field=field, circle=FieldCondition.Circle(center=GeoPoint(lat=lat, lon=lon), meters=meters))


def in_box(field: str, *, south: float, west: float, north: float, east: float) -> FieldCondition:
    return FieldCondition(field=field, box=FieldCondition.Box(south=south, west=west, north=north, east=east))


def in_polygon(field: str, geojson: str | Mapping[str, object]) -> FieldCondition:
    return FieldCondition(field=field, polygon=geojson if isinstance(geojson, str) else json.dumps(dict(geojson)))


def either(*conditions: FieldCondition) -> FieldCondition:
    return FieldCondition(either=FieldCondition.Alternatives(conditions=conditions))


def not_(condition: FieldCondition) -> FieldCondition:
    opposite = FieldCondition()
    opposite.CopyFrom(condition)
    opposite.negated = not condition.negated
    return opposite


def ascending(field: str) -> HitOrder:
    return HitOrder(field=field)


def descending(field: str) -> HitOrder:
    return HitOrder(field=field, descending=True)


def nearest(field: str, *, lat: float, lon: float) -> HitOrder:
    return HitOrder(field=field, nearest=GeoPoint(lat=lat, lon=lon))


def by_interval(field: str, width: float) -> FieldGrouping:
    return FieldGrouping(field=field, interval=width)


def by_time(
    field: str, unit: Literal["minute", "hour", "day", "week", "month", "quarter", "year"], time_zone: str = ""
) -> FieldGrouping:
    return FieldGrouping(field=field, unit=unit.upper(), time_zone=time_zone)


def measure(function: Literal["count", "sum", "min", "max", "avg"], field: str = "") -> GroupMeasure:
    return GroupMeasure(function=function.upper(), field=field)


def percentile(field: str, percent: float) -> GroupMeasure:
    return GroupMeasure(function=GroupMeasure.PERCENTILE, field=field, percent=percent)


def _text(value: Value) -> str:
    if isinstance(value, datetime):
        return (value if value.tzinfo else value.astimezone()).isoformat()
    return json.dumps(value) if isinstance(value, bool) else str(value)
