import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import {
  between,
  CompactedError,
  exists,
  missing,
  OverdueError,
  PutManyError,
  prefix,
  RejectedError,
  type Transaction,
  unchanged,
  valueIs,
} from "@concordkv/client";
import { KV, Lease, Maintenance } from "@concordkv/client/proto/etcd/rpc";
import { client, collect, endpoints, open } from "./servers.js";

test("keys and values are any bytes", async () => {
  const key = Uint8Array.of(7, 255, 255);
  const revision = await client.put(key, key.subarray(1));
  await client.put(key, "grün");
  assert.deepEqual((await client.get(key, { revision }))?.value, Buffer.of(255, 255));
  assert.equal((await client.get(key))?.text, "grün");
  assert.equal(await client.delete(prefix(key.subarray(0, 2))), 1);
  assert.equal(await client.get(key), undefined);
  // @ts-expect-error
  await assert.rejects(client.put("k", 5), /not number/);
  assert.throws(() => prefix(""), /ALL_KEYS/);
});

test("a pair has a JSON form", async () => {
  const revision = String(await client.put("json", Uint8Array.of(255)));
  const numbers = { createRevision: revision, modRevision: revision, version: "1", lease: "0" };
  const parsed = JSON.parse(JSON.stringify(await client.get("json")));
  assert.deepEqual(parsed, { key: "json", valueBase64: "/w==", ...numbers });
});

test("a refused put with a time to live leaves no lease", async () => {
  using near = open({ endpoints: endpoints[0] });
  const leases = async () => (await near.call(Lease.method.leaseLeases, {})).leases.map((lease) => lease.ID);
  await near.get("up-to-date");
  const before = await leases();
  await assert.rejects(near.put("", "", { ttlSeconds: 600 }), /key is not provided/);
  assert((await leases()).every((id) => before.includes(id)));
  await assert.rejects(near.put("key", "", { ttlSeconds: 1, lease: 1n }), /either a lease/);
  await assert.rejects(near.put("key", "", { ttlSeconds: 0 }), /positive/);
});

test("the cursor stays behind the last list that a read has returned", async () => {
  using watch = await client.watch("limited");
  await assert.rejects(watch.read({ signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
  await assert.rejects(watch.read({ timeoutMillis: 0 }), OverdueError);
  using other = await client.watch("limited");
  const revision = await client.put("limited", "1");
  await other.read();
  assert(Number.parseInt(watch.cursor, 10) < revision);
  assert.equal((await watch.read())[0]?.pair.text, "1");
  assert(Number.parseInt(watch.cursor, 10) >= revision);
});

test("a scan shows one revision, and leaves no listener behind", async () => {
  await client.batch([0, 1, 2, 3, 4].map((i) => ({ put: `scan/${i}`, value: "o" })));
  const { signal } = new AbortController();
  let seen = "";
  for await (const pair of client.scan(prefix("scan/"), { pageSize: 2, signal })) {
    await client.put("scan/4", "n");
    seen += pair.text;
  }
  assert.equal(seen, "ooooo");
  assert.deepEqual(getEventListeners(signal, "abort"), []);
  const page = await client.range(between("scan/1", "scan/4"), { limit: 1, descending: true });
  assert.deepEqual([String(page.pairs[0]?.key), page.count, page.more], ["scan/3", 3, true]);
});

test("a batch follows its conditions", async () => {
  await client.batch([{ put: "batch", value: "1" }], { when: [missing("batch")] });
  const { reads } = await client.batch([], { when: [valueIs("batch", "2")], otherwise: [{ get: "batch" }] });
  assert(reads[0]?.[0]);
  const when = [exists("batch"), unchanged(reads[0][0])];
  assert.equal((await client.batch([{ delete: "batch" }], { when })).deleted, 1);
});

test("each change of a scanned range repeats a transaction", async () => {
  for (const change of [{ put: "seat/3", value: "" }, { put: "seat/1", value: "y" }, { delete: "seat/1" }]) {
    await client.batch(["seat/1", "seat/2"].map((put) => ({ put, value: "x" })));
    const runs: Transaction[] = [];
    const seen = await client.transact(async (tx) => {
      tx.put("seat/0", "");
      tx.delete("seat/2");
      const entries = await tx.scan(prefix("seat/"));
      if (runs.push(tx) === 1) await client.batch([change]);
      return entries.map(({ key, value }) => [key, value]);
    });
    const stored = (await client.range(prefix("seat/"))).pairs.map(({ key, value }) => [key, value]);
    assert.deepEqual([runs.length, seen], [2, stored]);
    assert.throws(() => runs[1]?.put("late", ""), /has ended/);
  }
});

test("concurrent transactions lose no increment, and a failed one writes nothing", async () => {
  const increment = async (tx: Transaction) => tx.put("tally", `${(await tx.get("tally"))?.text ?? ""}|`);
  await assert.rejects(
    client.transact((tx) => increment(tx).then(() => assert.fail("own"))),
    /own/,
  );
  await Promise.all(Array.from({ length: 8 }, () => client.transact(increment)));
  assert.equal((await client.get("tally"))?.text.length, 8);
});

test("a watch keeps a large revision together", async () => {
  for (let i = 0; i < 5; i++) await client.put(`large/${i}`, Buffer.alloc(1e6));
  using watch = await client.watch(prefix("large/"), { previous: true });
  await client.delete(prefix("large/"));
  const sizes = (await watch.read()).map((event) => event.previous?.value.length);
  assert.deepEqual(sizes, Array(5).fill(1e6));
  const rest = collect(watch);
  watch.close();
  assert.deepEqual(await rest, []);
});

test("a compacted revision has its own error", async () => {
  const old = await client.put("compacted", "");
  await client.put("compacted", "");
  await client.call(KV.method.compact, { revision: await client.put("compacted", "") });
  await assert.rejects(client.get("compacted", { revision: old }), CompactedError);
  await assert.rejects(client.watch("compacted", { after: old }).then(collect), CompactedError);
  await assert.rejects(client.watch("compacted", { after: "shards:?" }), /cursor/);
});

test("a stream has all answers, up to the checksum", async () => {
  assert.equal((await collect(client.stream(Maintenance.method.snapshot, {}))).at(-1)?.blob.length, 32);
});

test("many keys in one call", async () => {
  await using lease = await client.lease({ ttlSeconds: 60 });
  const pairs = Object.entries({ "many/a": "1", "": "2", "many/b": "3" });
  const failure = await client.putMany(pairs, { lease: lease.id }).catch((error) => error);
  assert(failure instanceof PutManyError);
  assert.match(failure.message, /1 of 3 puts have failed/);
  const [first, empty, last] = failure.results;
  assert(empty instanceof RejectedError);
  const found = await client.getMany([Buffer.from("many/b"), "many/c", "many/a"]);
  assert.deepEqual(
    found.map((pair) => pair && [pair.modRevision, pair.lease]),
    [[last, lease.id], undefined, [first, lease.id]],
  );
  const signal = AbortSignal.abort();
  await assert.rejects(client.putMany([["many/c", ""]], { signal }), { results: [signal.reason] });
  await assert.rejects(client.getMany("many/a"), /list of keys/);
  for (const wrong of [{ a: "1" }, ["ab"]]) await assert.rejects(client.putMany(wrong as never), /takes a Map/);
});

test("half a surrogate pair is rejected in keys, values and names", async () => {
  const cut = "cut/😀".slice(0, -1);
  for (const call of [
    () => client.put(cut, ""),
    () => client.put("cut/value", cut),
    () => client.get(cut),
    () => client.delete(prefix(cut)),
    () => client.add(cut, 1),
    () =>
      client.putMany([
        ["cut/first", ""],
        [cut, ""],
      ]),
    () => client.transact((tx) => tx.put(cut, "")),
    () => client.transact((tx) => tx.setResult(cut), { idempotencyKey: "cut" }),
    () => client.watch(cut),
    () => client.lock(cut),
    () => client.index(cut).drop(),
  ]) {
    await assert.rejects(async () => call(), { name: "TypeError", message: /half a surrogate pair/ }, String(call));
  }
  assert.equal(await client.count(prefix("cut/")), 0);
  await client.put("cut/😀", "😀");
  assert.equal((await client.get("cut/😀"))?.text, "😀");
});
