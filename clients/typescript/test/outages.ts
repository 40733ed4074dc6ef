import assert from "node:assert/strict";
import { test } from "node:test";
import { ClosedError, OutcomeUnknownError, prefix } from "@concordkv/client";
import { Cluster, Maintenance } from "@concordkv/client/proto/etcd/rpc";
import { client, endpoints, freeAddresses, nodes, open, relayTo } from "./servers.js";

for (const key of ["disconnect", "signal"]) {
  test(`a write that a ${key} ends is not repeated`, async () => {
    using relay = await relayTo(0);
    using writer = open({ endpoints: relay.endpoint });
    using watch = await client.watch(key);
    await assert.rejects(writer.put(key, "", { signal: AbortSignal.abort() }), { name: "AbortError" });
    const patience = new AbortController();
    relay.silenceAt = key;
    const write = writer.put(key, "", { signal: patience.signal });
    await watch.read();
    if (key === "signal") patience.abort();
    else relay.cut();
    await assert.rejects(write, OutcomeUnknownError);
    assert.equal((await client.get(key))?.version, 1n);
  });
}

test("reads and watches leave a silent member", async () => {
  using first = await relayTo(0);
  using second = await relayTo(1);
  using reader = open({ endpoints: [first.endpoint, second.endpoint] });
  second.silent = true;
  using watch = await reader.watch("watched");
  first.silenceAt = "the-read";
  const read = reader.get("the-read");
  while (!first.silent) await client.get("watched");
  second.cut();
  assert.equal(await read, undefined);
  await client.put("watched", "1");
  assert.equal((await watch.read())[0]?.pair.text, "1");
});

test("a lock is lost before another client gets it", async () => {
  using relay = await relayTo(0);
  using holder = open({ endpoints: relay.endpoint });
  const lock = await holder.lock("cut-off", { ttlSeconds: 3 });
  relay.silent = true;
  await using next = await client.lock("cut-off");
  assert(lock.signal.aborted && next.held);
});

test("unreachable endpoints are named or skipped", async () => {
  const dead = await freeAddresses(2);
  using lonely = open({ endpoints: dead });
  await assert.rejects(lonely.put("key", ""), new RegExp(`UnreachableError.*${dead[0]}.*ECONNREFUSED.*${dead[1]}`));
  using mixed = open({ endpoints: [...dead, ...endpoints] });
  assert((await mixed.put("key", "")) > 0);
});

test("closing a client ends its work", async () => {
  const own = open();
  const lock = await own.lock("closing");
  const waiting = [(await own.watch("never")).read(), own.lock("closing")];
  while ((await own.count(prefix("closing/"))) < 2);
  own.close();
  await Promise.all([...waiting, own.put("key", "")].map((each) => assert.rejects(each, ClosedError)));
  assert(!lock.held);
});

test("a watch and a lock outlive the leader", async () => {
  const status = await client.call(Maintenance.method.status, {});
  const { members } = await client.call(Cluster.method.memberList, {});
  const leader = nodes.find((node) => members.some(({ ID, name }) => ID === status.leader && name === node.name));
  assert(leader);
  using near = open({ endpoints: [leader.endpoint, ...endpoints] });
  using watch = await near.watch("rounds");
  await using lock = await near.lock("survivor", { ttlSeconds: 60 });
  for (let i = 0; i < 10; i++) {
    if (i === 5) leader.kill();
    await near.put("rounds", "").catch((error) => assert(error instanceof OutcomeUnknownError, error));
  }
  const last = (await near.get("rounds"))?.version ?? 0n;
  for (let seen = 0n; seen < last; ) {
    for (const event of await watch.read()) assert.equal(event.pair.version, ++seen);
  }
  assert(last > 5 && (await near.batch([], { when: [lock.guard] })).succeeded);
});
