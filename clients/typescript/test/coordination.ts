import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { LeaseLostError, prefix } from "@concordkv/client";
import { Lease } from "@concordkv/client/proto/etcd/rpc";
import { Lock } from "@concordkv/client/proto/etcd/v3lock";
import { client } from "./servers.js";

test("a lease is renewed until the cluster no longer has it", async () => {
  await using lease = await client.lease({ ttlSeconds: 5 });
  const after = await client.put("expiring", "", {
    lease: (await client.call(Lease.method.leaseGrant, { TTL: 6n })).ID,
  });
  using watch = await client.watch("expiring", { after });
  await watch.read();
  assert(lease.alive);
  await Promise.all([once(lease.signal, "abort"), client.call(Lease.method.leaseRevoke, { ID: lease.id })]);
  assert.match(lease.signal.reason.message, /no longer has/);
});

test("a blocked event loop notices the loss of its lock", async () => {
  await using lock = await client.lock("blocked", { ttlSeconds: 3 });
  for (let i = 0; i < 600 && lock.held; i++) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  assert(lock.signal.reason instanceof LeaseLostError);
  await assert.rejects(lock.close(), LeaseLostError);
});

test("leaving a scope reports a lost lock", async () => {
  const lose = async () => {
    await using lock = await client.lock("taken-away");
    await client.delete(lock.key);
  };
  await assert.rejects(lose, { name: "LeaseLostError", message: /lost before its release/ });
});

test("the signal of a lock is aborted directly after a blocked event loop", async () => {
  await using lock = await client.lock("stalled", { ttlSeconds: 2 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2100);
  await setTimeout(5);
  assert(lock.signal.reason instanceof LeaseLostError);
  await assert.rejects(lock.close(), LeaseLostError);
});

test("a lock of the server excludes this client, and a signal ends the wait", async () => {
  await using lease = await client.lease({ ttlSeconds: 60 });
  await client.call(Lock.method.lock, { name: Buffer.from("busy"), lease: lease.id });
  assert.equal(await client.tryLock("busy"), undefined);
  using queue = await client.watch(prefix("busy/"));
  const patience = new AbortController();
  const impatient = client.lock("busy", { signal: patience.signal });
  await queue.read();
  patience.abort();
  await assert.rejects(impatient, { name: "AbortError" });
  assert.equal(await client.count(prefix("busy/")), 1);
});

test("an observer sees leaders and values", async () => {
  assert.equal(await client.leader("vote"), undefined);
  const leaders = client.observe("vote");
  const seen = leaders.next();
  await using first = await client.campaign("vote", "a");
  assert.equal((await seen).value.text, "a");
  const waiting = client.campaign("vote", "c");
  await first.proclaim("b");
  assert.equal((await leaders.next()).value.text, "b");
  await first.close();
  await using _second = await waiting;
  assert.equal((await leaders.next()).value.text, "c");
  await assert.rejects(first.proclaim("late"), LeaseLostError);
  await assert.rejects(client.observe("nobody", { signal: AbortSignal.timeout(50) }).next(), { name: "TimeoutError" });
});

test("a failed guard prevents the commit even if it is not awaited", async () => {
  const lock = await client.lock("unawaited");
  let runs = 0;
  const write = () =>
    client.transact((tx) => {
      void tx.guard(lock);
      tx.put("unawaited-guard", String(++runs));
    });
  await write();
  await lock.close();
  await assert.rejects(write(), LeaseLostError);
  assert.deepEqual([runs, (await client.get("unawaited-guard"))?.text], [2, "1"]);
  await assert.rejects(
    client.transact((tx) => tx.guard(lock.guard as never)),
    /result of lock/,
  );
});
