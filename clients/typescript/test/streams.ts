// Shared streams and retries. A scripted member gives the responses that a real one gives only by chance.

import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, createServer, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { CompactedError, prefix } from "@concordkv/client";
import { Auth, KV } from "@concordkv/client/proto/etcd/rpc";
import { client, open, secure } from "./servers.js";

async function until(condition: () => boolean): Promise<void> {
  for (let rounds = 0; !condition(); rounds++) {
    assert(rounds < 3000, `never true: ${condition}`);
    await setTimeout(10);
  }
}

function frame(...bytes: number[]): Buffer {
  return Buffer.from([0, 0, 0, 0, bytes.length, ...bytes]);
}

function begin(stream: ServerHttp2Stream): ServerHttp2Stream {
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  return stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
}

/** Passes each call but a check to `serve`. */
async function scripted(serve: (method: string, stream: ServerHttp2Stream) => void) {
  const sessions = new Set<ServerHttp2Session>();
  const server = createServer().on("session", (session) => sessions.add(session.on("error", () => {})));
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    const method = String(headers[":path"]?.split("/").at(-1));
    member.calls.push(method);
    stream.on("error", () => {}).resume();
    if (method !== "Check") serve(method, stream);
    else if (member.healthy) begin(stream).end(frame());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const member = {
    endpoint: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    healthy: true,
    calls: [] as string[],
    count: (method: string): number => member.calls.filter((each) => each === method).length,
    [Symbol.dispose]() {
      for (const session of sessions) session.destroy();
      server.close();
    },
  };
  return member;
}

test("quiet watches share their stream and their checks, and the stream ends with the last one", async () => {
  let ended = false;
  using member = await scripted((_, stream) => {
    let id = 0;
    begin(stream).on("data", () => stream.write(frame(0x10, id++ % 128, 0x18, 1))); // `created`, with an ID
    stream.on("close", () => {
      ended = true;
    });
  });
  using own = open({ endpoints: member.endpoint });
  const watches = [];
  while (watches.length < 100) watches.push(await own.watch("quiet"));
  const [checks, start] = [member.count("Check"), performance.now()];
  await until(() => member.count("Check") >= checks + 2);
  assert(performance.now() - start > 2000);
  assert.equal(member.count("Watch"), 1);
  for (const watch of watches) watch.close();
  await until(() => ended);
});

test("a slow reader gets a revision above the limit of its buffer, without an interruption", async () => {
  for (let key = 0; key < 12; key++) await client.put(`wide/${key}`, Buffer.alloc(1_000_000));
  using slow = await client.watch(prefix("wide/"), { previous: true });
  await client.put("wide/first", "");
  await client.delete(prefix("wide/"));
  await client.put("wide/last", "");
  const sizes = [];
  for (let count = 0; count < 15; count += sizes.at(-1) ?? 0) {
    sizes.push((await slow.read({ timeoutMillis: 60_000 })).length);
    assert.equal(slow.interruption, undefined);
  }
  assert(Math.max(...sizes) >= 13);
});

test("a watch buffers only part of its unread events", async () => {
  using slow = await client.watch("unread");
  using quick = await client.watch("unread");
  let revision = 0n;
  for (let round = 0; round < 12; round++) {
    revision = await client.put("unread", Buffer.alloc(1_000_000));
    await quick.read();
  }
  await client.call(KV.method.compact, { revision, physical: true });
  await assert.rejects(async () => {
    for (let round = 0; round < 12; round++) await slow.read();
  }, CompactedError);
});

test("a watch continues after a new login", async () => {
  let logins = 0;
  const password = () => {
    logins++;
    return secure.password;
  };
  using own = open({ ...secure, password });
  using older = await own.watch("login");
  await own.call(Auth.method.userChangePassword, { name: secure.user, password: secure.password });
  await own.get("login");
  using newer = await own.watch("login");
  await own.put("login", "1");
  for (const watch of [older, newer]) assert.equal((await watch.read({ timeoutMillis: 60_000 }))[0]?.pair.text, "1");
  assert.equal(logins, 2);
});

test("a write is sent again after a refused stream", async () => {
  let puts = 0;
  using member = await scripted((_, stream) => {
    if (++puts < 3) stream.close(constants.NGHTTP2_REFUSED_STREAM);
    else begin(stream).end(frame());
  });
  using own = open({ endpoints: member.endpoint });
  await own.put("refused", "");
  assert.equal(puts, 3);
});

test("without credit, a slow read gets a second copy only if its member misses a check", async () => {
  using first = await scripted(() => {});
  using second = await scripted(() => {});
  using own = open({ endpoints: [first.endpoint, second.endpoint] });
  const reads = () => first.count("Range") + second.count("Range");
  for (let count = 0; count < 11; count++) own.get("slow").catch(() => {});
  await until(() => reads() >= 21);
  const checks = () => first.count("Check") + second.count("Check");
  const before = checks();
  await until(() => checks() >= before + 2);
  assert.equal(reads(), 21);
  (first.count("Range") === 11 ? first : second).healthy = false;
  await until(() => reads() === 22);
});

test("a forgotten watch ends, unless a reader waits for it", async () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  let ended = 0;
  const serve = (_: string, stream: ServerHttp2Stream) => {
    begin(stream).on("data", () => stream.write(frame(0x10, 0, 0x18, 1)));
    stream.on("close", () => ended++);
  };
  using awaited = await scripted(serve);
  using forgotten = await scripted(serve);
  using first = open({ endpoints: awaited.endpoint });
  using second = open({ endpoints: forgotten.endpoint });
  const reading = first.watch("key").then((watch) => watch.read());
  await until(() => awaited.count("Watch") === 1);
  await second.watch("key").then(() => {});
  await until(() => !collect() && ended > 0);
  first.close();
  await assert.rejects(reading, { name: "ClosedError" });
});
