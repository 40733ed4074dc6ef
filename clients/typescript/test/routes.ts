import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { create } from "@bufbuild/protobuf";
import { KeyspaceSchema } from "@concordkv/client/proto/concord/keyspaces";
import { CommitRequestSchema } from "@concordkv/client/proto/concord/store";
import { Router } from "../dist/cjs/router.js";
import { ShardRoutes } from "../dist/cjs/shards.js";

test("a commit follows its leader unless it has locks or another keyspace", async (t) => {
  let [now, leader] = [0, 2n];
  t.mock.method(performance, "now", () => now);
  const describe = async () =>
    create(KeyspaceSchema, { partitioning: {}, shards: [{ id: 7n, placement: [1n, 2n, 3n], leader }] }) as never;
  const members = [1n, 2n, 3n].map((id) => ({ id, sharded: true, check: async () => {} }));
  const routes = new ShardRoutes(new Router(members as never), "own", describe, new AbortController().signal);
  const member = async (keyspace = "", pinned = false) => {
    const writes = [{ keyspace, change: { case: "add", value: { key: Buffer.of(1) } } } as const];
    const request = create(CommitRequestSchema, { writes, rank: { node: 1n } });
    now += 10_000;
    routes.find(request, false, pinned);
    await setImmediate();
    const { first, shard } = routes.find(request, false, pinned);
    assert.equal(shard, undefined);
    return first?.id;
  };
  assert.deepEqual(
    [await member(), await member("own"), await member("other"), await member("", true)],
    [2n, 2n, 1n, 1n],
  );
  leader = 3n;
  assert.equal(await member(), 3n);
});
