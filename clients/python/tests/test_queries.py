import json
from collections.abc import AsyncIterator
from datetime import UTC, date, datetime, timedelta

import pytest
from servers import PATIENCE, only_concordkv

from concordkv import AsyncClient, Client, Point, RejectedError
from concordkv import query as q

pytestmark = only_concordkv


@pytest.fixture(params=[0, 3], ids=["ordinary", "sharded"])
async def documents(
    request: pytest.FixtureRequest, client: AsyncClient, endpoints: list[str]
) -> AsyncIterator[AsyncClient]:
    await client.create_keyspace(name := f"documents-{request.param}", shards=request.param)
    async with AsyncClient(endpoints, keyspace=name, timeout=PATIENCE) as inside:
        yield inside


async def test_an_index_filters_highlights_and_groups(documents: AsyncClient) -> None:
    values = [
        {"about": "🎂🎂 cakes", "kind": "cafe", "n": 0, "at": "2024-01-05", "place": {"lat": 1, "lon": 2}},
        {"about": "bread", "kind": True, "n": 5, "at": "2024-02-05", "place": {"lat": 20, "lon": 30}},
        {"n": "many"},
    ]
    await documents.put_many((f"doc/{i}", json.dumps(value)) for i, value in enumerate(values))
    index = documents.index("docs")
    await index.create(
        {"about": "text:english", "kind": "keyword", "n": "number", "at": "time", "place": "geo"}, prefix="doc/"
    )
    square = {"type": "Polygon", "coordinates": [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}
    for condition, expected in [
        (q.equals("kind", True, "cafe"), b"01"),
        (q.in_range("n", at_most=0), b"0"),
        (q.in_range("at", above=date(2024, 1, 5), below=datetime(2025, 1, 1, 0, 0, 0, 5)), b"1"),
        (q.either(q.starts_with("kind", "ca"), q.invalid()), b"02"),
        (q.not_(q.present("kind")), b"2"),
        (q.within("place", lat=20, lon=30, meters=10), b"1"),
        (q.in_box("place", south=19, west=29, north=21, east=31), b"1"),
        (q.in_polygon("place", square), b"0"),
    ]:
        assert bytes([pair.key[-1] async for pair in index.scan(where=[condition], page_size=1)]) == expected, condition
    passage = (await index.search("cake", highlight=True)).hits[0].passages[0]
    assert passage.text[passage.matches[0]] == "cakes"
    page = await index.search(order=[q.descending("n")], limit=1, count=True)
    assert (page.hits[0].pair.key, page.count) == (b"doc/1", 3)
    rows = await index.aggregate({"n": q.measure("count")}, by=[q.by_time("at", "year")], order_by="n")
    assert [(row.group[0] and row.group[0][:4], row.values["n"]) for row in rows] == [(None, 1), ("2024", 2)]
    await index.drop()
    with pytest.raises(RejectedError, match="docs"):
        await index.search()


@pytest.mark.parametrize("shards", [0, 2])
def test_an_expired_point_is_an_error_unless_it_is_skipped(endpoints: list[str], shards: int) -> None:
    with Client(endpoints, timeout=PATIENCE) as client:
        client.create_series_keyspace(f"short-{shards}", shards=shards, retention=timedelta(days=1))
    points = [Point("old", 1, time=datetime(2000, 1, 1, tzinfo=UTC)), Point("new", 2)]
    with Client(endpoints, keyspace=f"short-{shards}", timeout=PATIENCE) as client:
        with pytest.raises(RejectedError, match="older than the retention"):
            client.series.append(points)
        assert list(client.series.list()) == [("new", {})]
        assert client.series.append(points, skip_expired=True) == 1


@pytest.mark.parametrize(("shards", "count"), [(0, 100), (2, 120_000)])
def test_many_points_return_exactly(endpoints: list[str], shards: int, count: int) -> None:
    with Client(endpoints, timeout=PATIENCE) as client:
        client.create_series_keyspace(f"weather-{shards}", shards=shards)
    start, labels = datetime(1969, 12, 31, tzinfo=UTC), {"room": 'a"}'}
    points = [Point("wind", i / 7, labels, start + i * timedelta(milliseconds=1001)) for i in range(count)]
    with Client(endpoints, keyspace=f"weather-{shards}", timeout=PATIENCE) as client:
        assert client.series.append([*points, Point("wind", 1)]) == 0
        assert list(client.series.range("wind", labels=labels)) == points
        steps = client.series.range(
            "wind", start=points[1].time, end=points[4].time, step=timedelta(1), measure="count"
        )
        assert list(steps) == [Point("wind", 3, labels, start)]
        assert client.series.delete("wind", labels=labels) == 1
        assert list(client.series.list()) == [("wind", {})]
