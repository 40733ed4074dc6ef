// The rule for resending a write, against scripted members on loopback.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import {
  type ClientHttp2Stream,
  connect,
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { describe, test } from "node:test";
import { create, type DescMessage, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { Client, Code, OutcomeUnknownError, RejectedError } from "@concordkv/client";
import { CommitRequestSchema, CommitResponseSchema } from "@concordkv/client/proto/concord/store";
import * as etcd from "@concordkv/client/proto/etcd/rpc";
import { isExcludedByGoaway, recordUnsentStreams } from "../dist/cjs/goaway.js";

const STATUSES = new Map(
  Object.entries({
    UNAVAILABLE: "NO_LEADER NOT_PRIMARY TIMEOUT LEADER_CHANGED STOPPED PARTLY_DELETED UNAVAILABLE",
    RESOURCE_EXHAUSTED: "NO_SPACE TOO_MANY_REQUESTS",
    UNKNOWN: "OUTCOME_FORGOTTEN ANSWER_LEFT_OUT RESPONSE_LOST",
    FAILED_PRECONDITION: "UPGRADE_NOT_FINALIZED IDEMPOTENCY_KEY_REUSED OUT_OF_BOUNDS",
    PERMISSION_DENIED: "PERMISSION_DENIED",
    UNAUTHENTICATED: "INVALID_AUTH_TOKEN",
    INVALID_ARGUMENT: "INVALID_IDEMPOTENCY_KEY",
    UNIMPLEMENTED: "UNIMPLEMENTED",
  }).flatMap(([code, names]) => names.split(" ").map((name) => [name, Code[code as keyof typeof Code]])),
);
const KINDS: Record<string, string> = { "KV false": "first", "KeyedKV false": "keyed", "KeyedKV true": "resent" };

/** A word of resends.tsv, a response, or a function that gets the stream. */
type Fate = string | Uint8Array | ((stream: ServerHttp2Stream) => void);

const encode = <D extends DescMessage>(schema: D, fields: MessageInitShape<D>) =>
  toBinary(schema, create(schema, fields));
const commit = (committed: boolean, sum?: bigint) => encode(CommitResponseSchema, { committed, sum });

function respond(stream: ServerHttp2Stream, fate: Fate): void {
  const headers = { ":status": 200, "content-type": "application/grpc" };
  if (typeof fate === "function") fate(stream);
  else if (fate === "ok") respond(stream, Buffer.alloc(0));
  else if (fate === "cut") stream.close(constants.NGHTTP2_REFUSED_STREAM);
  else if (fate === "unsent") stream.session?.goaway(0, Number(stream.id) - 2);
  else if (typeof fate === "string") {
    const name = fate in Code && fate !== "PERMISSION_DENIED" ? {} : { "concord-error": fate };
    const status = { "grpc-status": STATUSES.get(fate) ?? assert.fail(fate), "grpc-message": fate };
    stream.respond({ ...headers, ...status, ...name }, { endStream: true });
  } else {
    stream.respond(headers, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": 0 }));
    stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, fate.length), fate]));
  }
}

function describeRequest(headers: IncomingHttpHeaders, body: Buffer, member: number) {
  const age = headers["concord-resent-after"];
  const kind = KINDS[`${/(\w+)\//.exec(String(headers[":path"]))?.[1]} ${age !== undefined}`];
  const key = headers["idempotency-key"] ?? Buffer.from(String(headers["idempotency-key-bin"] ?? ""), "base64");
  return { kind, key: String(key), age: Number(age), body, member };
}

/** Each request gets the next fate, and the last one repeats. */
async function scripted(count = 1) {
  let fates: Fate[] = [];
  const servers = Array.from({ length: count }, (_, member) =>
    createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
      const parts: Buffer[] = [];
      stream.on("error", () => {}).on("data", (part: Buffer) => parts.push(part));
      stream.on("end", () => {
        const method = String(headers[":path"]).split("/")[2];
        if (stream.closed || members.silent === member) return;
        if (method === "Check" || method === "Authenticate" || method === "LeaseRevoke") return respond(stream, "ok");
        if (method === "LeaseGrant")
          return respond(stream, encode(etcd.LeaseGrantResponseSchema, { ID: 1n, TTL: 600n }));
        members.sent.push(describeRequest(headers, Buffer.concat(parts).subarray(5), member));
        respond(stream, (fates.length > 1 ? fates.shift() : fates[0]) as Fate);
      });
    }),
  );
  await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
  const endpoints = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  const client = new Client({ endpoints, timeoutMillis: 60_000, user: "ann", password: "secret" });
  const members = {
    sent: [] as ReturnType<typeof describeRequest>[],
    /** The member that responds to no further request. */
    silent: undefined as number | undefined,
    expect(...next: Fate[]) {
      [fates, members.sent] = [next, []];
      return client;
    },
    [Symbol.dispose]() {
      client.close();
      for (const server of servers) server.close();
    },
  };
  return members;
}

const lines = readFileSync(new URL("../../contract/resends.tsv", import.meta.url), "utf8").split("\n");

describe("the rows of resends.tsv", { concurrency: true }, () => {
  for (const line of lines.filter((each) => each && !each.startsWith("#"))) {
    test(line, async () => {
      const [key = "", failures = "", requests = "", outcome, slot] = line.split("\t");
      assert.match(key, /^(generated|given|asked)$/);
      const idempotencyKey = { given: "订单 7", asked: `concord.${"7".repeat(32)}.1` }[key];
      const fates = failures.split(" ");
      using members = await scripted();
      await members.expect("ok").get("connected");
      const endless = /(cut|unsent|NO_LEADER)$/.test(failures);
      const put = members.expect(...fates).put("k", "v", { idempotencyKey, timeoutMillis: endless ? 5000 : undefined });
      const error = await put.then(
        () => undefined,
        (error) => error,
      );
      const found =
        error instanceof OutcomeUnknownError ? "unknown" : error instanceof RejectedError ? "refused" : error;
      const kinds = members.sent.map((each) => each.kind);
      assert.deepEqual([kinds.slice(0, requests.split(" ").length).join(" "), found ?? "done"], [requests, outcome]);
      const [used = "", ...others] = new Set(members.sent.map((each) => each.key));
      assert.deepEqual([used, others], [idempotencyKey ?? used, []]);
      if (!endless) assert.equal(kinds.length, fates.length);
      if (outcome === "unknown") {
        assert.equal(error.idempotencyKey, used);
        assert(
          error.message.includes(used) &&
            error.message.includes({ cut: "refused", unsent: "GOAWAY" }[fates[0] as string] ?? fates[0]),
          error,
        );
        assert(!kinds.includes("first", 1));
      }
      await members.expect("ok").put("k", "v");
      const next = String(members.sent[0]?.key);
      const following = next.startsWith(used.replace(/\d+$/, "")) ? next > used && "reuses" : "new";
      assert.equal(idempotencyKey ? "-" : following, slot);
    });
  }
});

test("a new login keeps the key and the mark, and the age grows", async () => {
  using members = await scripted();
  await members.expect("cut", "INVALID_AUTH_TOKEN", "NO_LEADER", "NO_LEADER", "ok").put("k", "v");
  assert.equal(members.sent.map((each) => each.kind).join(), "first,resent,resent,resent,resent");
  assert.equal(new Set(members.sent.map((each) => each.key)).size, 1);
  assert(Number(members.sent[4]?.age) > Number(members.sent[3]?.age));
});

test("a write leaves a frozen member", async () => {
  using members = await scripted(2);
  const freeze = () => {
    members.silent = members.sent[0]?.member;
  };
  await members.expect(freeze, "ok").put("k", "v");
  assert.equal(members.sent.map((each) => each.kind).join(), "first,resent");
});

test("a slow write at etcd succeeds, although its copy is rejected", async () => {
  using members = await scripted(2);
  let slow: ServerHttp2Stream;
  const stall = (stream: ServerHttp2Stream) => {
    [slow, members.silent] = [stream, members.sent[0]?.member];
  };
  const reject = (stream: ServerHttp2Stream) => {
    respond(stream, "UNIMPLEMENTED");
    setTimeout(respond, 100, slow, "ok");
  };
  assert.equal(await members.expect(stall, reject).put("k", "v"), 0n);
});

test("a request that only reads has no key", async () => {
  using members = await scripted();
  const client = members.expect("ok");
  const nested = (value: object) => [{ request: { case: "requestTxn", value } as const }];
  await client.batch([{ get: "k" }]);
  await client.call(etcd.KV.method.txn, { success: nested({}) });
  await client.call(etcd.KV.method.txn, {
    failure: nested({ success: [{ request: { case: "requestPut", value: {} } }] }),
  });
  assert.equal(members.sent.map((each) => Boolean(each.key)).join(), "false,false,true");
});

test("a call that cannot honor a key rejects it", async () => {
  using members = await scripted();
  const [client, keyed] = [members.expect("ok"), { idempotencyKey: "order" } as never];
  await assert.rejects(client.putMany([["k", "v"]], keyed), /no option idempotencyKey/);
  await assert.rejects(client.batch([{ put: "k", value: "v", idempotencyKey: "order" } as never]), /no option/);
  await assert.rejects(
    client.transact((tx) => tx.put("k", "v", keyed)),
    /no option/,
  );
  await assert.rejects(client.put("k", "v", { idempotencyKey: "\ud800" }), /no Unicode/);
  assert.deepEqual(members.sent, []);
});

test("an add handles the rare outcomes of a resent commit", async () => {
  using members = await scripted();
  const requests = () => members.sent.map((each) => fromBinary(CommitRequestSchema, each.body));
  const bytes = () => requests().map((each) => Buffer.from(each.idempotencyKey).toString("hex"));
  assert.equal(await members.expect("cut", commit(false), commit(true, 7n)).add("k", 1), 7n);
  assert.equal(
    requests()
      .map((each) => each.resent && each.ageMillis > 0)
      .join(),
    "false,true,false",
  );
  assert.deepEqual([bytes()[1] === bytes()[0], bytes()[2] === bytes()[0]], [true, false]);
  const error = await members
    .expect("cut", commit(true))
    .add("k", 1)
    .catch((error) => error);
  assert.match(error.message, /was applied/);
  const { idempotencyKey } = error;
  assert.equal(idempotencyKey, `concord.${bytes()[0]}.1`);
  await assert.rejects(members.expect("cut", "OUT_OF_BOUNDS").add("k", 1), { name: "RejectedError" });
  await assert.rejects(members.expect(commit(false)).add("k", 1), /10 commits/);
  await assert.rejects(members.expect(commit(false)).add("k", 1, { idempotencyKey }), /without the key/);
});

test("a failed lookup has the error of the block as its cause", async () => {
  using members = await scripted();
  const cause = new Error("sold out");
  const order = (fate: Fate) => members.expect(fate).transact(() => Promise.reject(cause), { idempotencyKey: "order" });
  await assert.rejects(order("PERMISSION_DENIED"), { name: "OutcomeUnknownError", idempotencyKey: "order", cause });
  await assert.rejects(order(commit(true)), cause);
});

test("a try-lock at etcd finds its key after a lost response", async () => {
  using members = await scripted();
  const response = {
    case: "responseRange",
    value: { kvs: [{ createRevision: 5n }] as { createRevision: bigint }[] },
  } as const;
  const found = encode(etcd.TxnResponseSchema, { responses: [{ response }] });
  assert.equal((await members.expect("cut", "UNIMPLEMENTED", found).tryLock("l"))?.fencingToken, 5n);
});

test("a request that meets a GOAWAY before it is written counts as unsent", async () => {
  // The settings, the response to stream 1, and a GOAWAY that excludes no stream.
  const frames = Buffer.from(
    "000000040000000000 00000101050000000188 0000080700000000007fffffff00000000".replaceAll(" ", ""),
    "hex",
  );
  const server = createTcpServer((socket) => {
    socket.on("error", () => {}).on("data", (data) => data.includes("first") && socket.write(frames));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  recordUnsentStreams(session);
  const first = session.request({ ":method": "POST" }).end("first");
  const http2Stream = await new Promise<ClientHttp2Stream>((resolve) => {
    first.resume().on("response", () => {
      const next = session.request({ ":method": "POST" }).on("error", () => resolve(next));
    });
  });
  session.destroy();
  server.close();
  const excluded = (http2Stream: object) =>
    isExcludedByGoaway({ call: { call: { child: { underlyingCalls: [{ call: { child: { http2Stream } } }] } } } });
  assert.deepEqual(
    [http2Stream.rstCode, excluded(http2Stream), excluded(first)],
    [constants.NGHTTP2_REFUSED_STREAM, true, false],
  );
});
