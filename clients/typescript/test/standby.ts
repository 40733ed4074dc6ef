// This test runs in a process of its own, with the servers of `clients/with-standby.sh`.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { ALL_KEYS, Client, RejectedError } from "@concordkv/client";

const { CONCORD_TEST_SITES: endpoints, CONCORD_TEST_OUTDATED, CONCORD_TEST_SWITCHOVER } = process.env;

test("calls follow the primary", { skip: !endpoints, timeout: 240_000 }, async (t) => {
  const options = { endpoints, keyspace: "wide", user: "root", password: "secret", timeoutMillis: 60_000 };
  process.kill(Number(CONCORD_TEST_OUTDATED), "SIGSTOP"); // until the clients have seen its successor
  using busy = new Client(options);
  using idle = new Client(options);
  await using lease = await busy.lease({ ttlSeconds: 60 });
  using watch = await busy.watch(ALL_KEYS, { signal: t.signal });
  await idle.put("node/idle", "");
  process.kill(Number(CONCORD_TEST_OUTDATED), "SIGCONT");
  const written: string[] = [];
  let refusals = "";
  for (let round = 0; round < 2; round++) {
    const switchover = spawn(String(CONCORD_TEST_SWITCHOVER), { stdio: "ignore" });
    while (switchover.exitCode === null) {
      await busy.put("node/busy", `busy ${written.length}`, { lease: lease.id });
      written.push(`busy ${written.length}`);
      await setTimeout(20);
    }
    assert.equal(switchover.exitCode, 0);
    await idle.transact((tx) => tx.put("node/idle", ""));
    const refusal = await busy.put("number/1", "text").catch((error: unknown) => error);
    assert(refusal instanceof RejectedError, String(refusal));
    refusals += refusal.reason;
  }
  assert.match(refusals, /validator numbers refuses/);
  assert.match(refusals, /validator numbers failed/);
  assert.equal((await busy.get("node/busy"))?.version, BigInt(written.length));
  const seen: string[] = [];
  while (seen.length < written.length) {
    seen.push(...(await watch.read()).map((event) => event.pair.text).filter(Boolean));
  }
  assert.deepEqual(seen, written);
  assert(lease.alive);
});
