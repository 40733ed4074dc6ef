import assert from "node:assert/strict";
import { test } from "node:test";
import { query as q } from "@concordkv/client";
import { client, collect, onlyConcordKv, open } from "./servers.js";

for (const shards of [0, 3]) {
  test(`an index filters, highlights and groups (${shards} shards)`, onlyConcordKv, () => checkIndex(shards));
  test(`many points return exactly (${shards} shards)`, onlyConcordKv, () =>
    checkSeries(shards, shards ? 120_000 : 100),
  );
}

async function checkIndex(shards: number): Promise<void> {
  await client.createKeyspace(`documents-${shards}`, { shards });
  using documents = open({ keyspace: `documents-${shards}` });
  const values = [
    { about: "🎂🎂 cakes", kind: "cafe", n: 0, at: "2024-01-05", place: { lat: 1, lon: 2 } },
    { about: "bread", kind: true, n: 5, at: "2024-02-05", place: { lat: 20, lon: 30 } },
    { n: "many" },
  ];
  await documents.putMany(values.map((value, i) => [`doc/${i}`, JSON.stringify(value)]));
  const index = documents.index("docs");
  await index.create(
    { about: "text:english", kind: "keyword", n: "number", at: "time", place: "geo" },
    { prefix: "doc/" },
  );
  const square = '{"type": "Polygon", "coordinates": [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}';
  for (const [condition, expected] of [
    [q.equals("kind", true, "cafe"), "01"],
    [q.inRange("n", { atMost: 0 }), "0"],
    [q.inRange("at", { above: new Date("2024-01-05") }), "1"],
    [q.either(q.startsWith("kind", "ca"), q.invalid()), "02"],
    [q.not(q.present("kind")), "2"],
    [q.within("place", { lat: 20, lon: 30 }, 10), "1"],
    [q.inBox("place", { south: 19, west: 29, north: 21, east: 31 }), "1"],
    [q.inPolygon("place", JSON.parse(square)), "0"],
  ] as const) {
    const pairs = await collect(index.scan({ where: [condition], pageSize: 1 }));
    assert.equal(pairs.map((pair) => pair.key.subarray(4)).join(""), expected);
  }
  const passage = (await index.search({ text: "cake", highlight: true })).hits[0]?.passages[0];
  assert.equal(passage?.text.slice(passage.matches[0]?.start, passage.matches[0]?.end), "cakes");
  const page = await index.search({ order: [q.descending("n")], limit: 1, count: true });
  assert.deepEqual([String(page.hits[0]?.pair.key), page.count], ["doc/1", 3]);
  const rows = await index.aggregate({ n: q.measure("count") }, { by: [q.byTime("at", "year")], orderBy: "n" });
  assert.deepEqual([rows[0], rows[1]?.values.n], [{ group: [null], values: { n: 1 } }, 2]);
  await index.drop();
  await assert.rejects(index.search(), /docs/);
}

async function checkSeries(shards: number, length: number): Promise<void> {
  await client.createSeriesKeyspace(`weather-${shards}`, { shards });
  using weather = open({ keyspace: `weather-${shards}` });
  const labels = { room: 'a"}' };
  const points = Array.from({ length }, (_, i) => ({ name: "wind", value: i / 7, labels, time: new Date(i) }));
  assert.equal(await weather.series.append([...points, { name: "wind", value: 1 }]), 0);
  assert.deepEqual(await collect(weather.series.range("wind", { labels })), points);
  const steps = weather.series.range("wind", {
    start: new Date(1),
    end: new Date(4),
    stepMillis: 10,
    measure: "count",
  });
  assert.deepEqual(await collect(steps), [{ ...points[0], value: 3 }]);
  assert.equal(await weather.series.delete("wind", { labels }), 1);
  assert.deepEqual(await collect(weather.series.list()), [{ name: "wind", labels: {} }]);
}
