import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { ClosedError, type LocalCopy, prefix, type WatchEvent } from "@concordkv/client";
import { KV } from "@concordkv/client/proto/etcd/rpc";
import { client, endpoints, open, relayTo } from "./servers.js";

function nextChanges(copy: LocalCopy): Promise<string[]> {
  return new Promise((resolve) => {
    const stop = copy.onChange((changes: readonly WatchEvent[]) => {
      if (changes.length === 0) return;
      stop();
      resolve(changes.map(({ type, pair, previous }) => `${type} ${pair.key} ${previous?.text}`));
    });
  });
}

test("a copy outlives a failing listener and its signal, and keeps its snapshots", async () => {
  await client.put("copy/b", "1");
  const opening = new AbortController();
  using copy = await client.localCopy(prefix("copy/"), { signal: opening.signal });
  opening.abort();
  const snapshot = copy.pairs();
  const stop = copy.onChange(() => assert.fail("on purpose"));
  const [changes, warning] = [nextChanges(copy), once(process, "warning")];
  await client.batch([{ put: "copy/a", value: "2" }, { delete: "copy/b" }]);
  assert.deepEqual(await changes, ["put copy/a undefined", "delete copy/b 1"]);
  assert.match((await warning)[0].message, /on purpose/);
  stop();
  assert.deepEqual([snapshot.map((pair) => pair.text), copy.get("copy/a")?.text, copy.stale], [["1"], "2", false]);
  copy.close();
  assert(copy.staleReason instanceof ClosedError);
  await assert.rejects(client.localCopy(prefix("copy/"), { signal: opening.signal }), { name: "AbortError" });
});

test("a reload reports the differences, and staleness has notifications", async () => {
  await client.batch(["gone", "same", "changed"].map((key) => ({ put: `reload/${key}`, value: "old" })));
  using relay = await relayTo(0);
  using near = open({ endpoints: relay.endpoint });
  using copy = await near.localCopy(prefix("reload/"));
  const states: boolean[] = [];
  copy.onChange(() => states.push(copy.stale));
  const changes = nextChanges(copy);
  relay.silent = true;
  await client.delete("reload/gone");
  await client.put("reload/changed", "");
  const revision = await client.put("reload/changed", "new");
  using direct = open({ endpoints: endpoints[0] });
  await direct.call(KV.method.compact, { revision });
  relay.cut();
  assert.deepEqual(await changes, ["delete reload/gone old", "put reload/changed old"]);
  assert.deepEqual([states[0], states.at(-1)], [true, false]);
});
