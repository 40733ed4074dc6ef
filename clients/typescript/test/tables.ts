// The tables of clients/contract, without a server. Each test replaces only the requests and the clock.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { create, type DescMethod } from "@bufbuild/protobuf";
import * as concord from "@concordkv/client";
import { Code, CompactedError, prefix, RejectedError } from "@concordkv/client";
import { type Addition, applyAddition, mergeAdditions, toAddition } from "../dist/cjs/addition.js";
import { readPages } from "../dist/cjs/batch.js";
import { Calls } from "../dist/cjs/calls.js";
import { parseCursor } from "../dist/cjs/cursor.js";
import { History } from "../dist/cjs/history.js";
import { contains, toBuffer } from "../dist/cjs/keys.js";
import { grant } from "../dist/cjs/lease.js";
import { StoreProtocol } from "../dist/cjs/store.js";
import { RevisionProtocol, transact } from "../dist/cjs/transaction.js";
import { Watch } from "../dist/cjs/watch.js";
import { addition, BlockError, type Handles, run } from "./steps.js";

function table(name: string): string[][] {
  const lines = readFileSync(new URL(`../../contract/${name}.tsv`, import.meta.url), "utf8").split("\n");
  return lines.filter((line) => line && !line.startsWith("#")).map((line) => line.split("\t"));
}

/** Each name is both the key of a lock and the ID of a lease. */
const handles = ((name: string) => ({
  id: BigInt(Number(name) || 0),
  key: Buffer.from(name),
  fencingToken: 1n,
})) as Handles;

const rejection = (name: string) => new RejectedError("rejected", Code.FAILED_PRECONDITION, "", "", name);

/** Returns the calls of a client in an etcd keyspace. `respond` gets the name of each method, and its request. */
function scripted(respond: (method: string, request: never) => object | Promise<object>) {
  const calls = new Calls({ endpoints: "127.0.0.1:1" });
  return Object.assign(calls, {
    sharded: async () => false,
    exchange: async (_: unknown, { name, input, output }: DescMethod, request: never) => ({
      answer: create(output, (await respond(name, create(input, request) as never)) as never),
      history: "",
    }),
    watch: async (request: never) => respond("Watch", request),
    [Symbol.dispose]: () => calls.life.abort("closed"),
  });
}

function showAdd({ delta, min = -(2n ** 63n), max = 2n ** 63n - 1n, ttl, lease }: Addition): string {
  const expiry = ttl ? `ttl/${ttl}` : lease ? `lease/${lease}` : "-";
  return [delta, min === -(2n ** 63n) ? "-" : min, max === 2n ** 63n - 1n ? "-" : max, expiry].join();
}

test("the rows of adds.tsv", () => {
  const parse = (text: string) => toAddition("key", ...addition(text.split(","), handles));
  for (const row of table("adds")) {
    const [verb, first = "", later = "", expected] = row;
    let found: string | undefined;
    if (verb === "sum") {
      const value = first === "missing" ? undefined : Buffer.from(first === "empty" ? "" : decodeURIComponent(first));
      try {
        found = String(applyAddition(parse(later), value));
      } catch (error) {
        found = (error as RejectedError).errorName;
      }
    } else if (verb === "merge") {
      let merged: Addition | undefined = parse(first);
      for (const each of later.split(" ")) merged &&= mergeAdditions(merged, parse(each));
      found = merged ? showAdd(merged) : "read";
    }
    assert.equal(found, expected, row.join(" "));
  }
});

type Span = { key: Buffer; rangeEnd: Buffer };
type Change = { case: string; value: Span & Addition & { value: Buffer; ignoreLease: boolean } };

/** The member of a row of steps.tsv. */
class Backend {
  readonly reads: string[] = [];
  readonly commits: string[] = [];
  conditions: string[] = [];
  grants = 0;
  readonly #pairs;

  constructor(
    stored: string[],
    readonly faults: Set<string>,
  ) {
    this.#pairs = stored.map((pair) => {
      const [key = "", value = "", lease = "0"] = pair.split(/[=@]/);
      const revisions = { createRevision: 1n, modRevision: 1n, version: 1n };
      return { key: Buffer.from(key), value: Buffer.from(value), lease: BigInt(lease), ...revisions };
    });
  }

  /** Returns `undefined` for a conflict. */
  #read(ranges: Span[]) {
    const keys = ranges.map(({ key }) => String(key)).sort();
    this.reads.push(keys.join());
    if (keys.some((key) => this.faults.delete(`deny:${key}`))) throw rejection("PERMISSION_DENIED");
    if (keys.some((key) => this.faults.delete(`outdate:${key}`))) return undefined;
    return ranges.map(({ key, rangeEnd }) => {
      const pairs = this.#pairs.filter((pair) => contains({ key, rangeEnd: toBuffer(rangeEnd) }, pair.key));
      return { pairs, count: BigInt(pairs.length), revision: 1n };
    });
  }

  #ranges(ranges: Span[]) {
    const found = this.#read(ranges);
    if (!found) throw new CompactedError();
    return found.map(({ pairs, count, revision }) => ({ header: { revision }, kvs: pairs, count }));
  }

  #commit(conditions: Span[], changes: Change[]): boolean {
    this.conditions = conditions.map(({ key }) => String(key));
    const shown = changes
      .toSorted((a, b) => a.value.key.compare(b.value.key))
      .map(({ case: kind, value: write }) => {
        if (/delete/i.test(kind)) return `delete:${write.key}`;
        if (/put/i.test(kind))
          return `put:${write.key}=${write.value}${write.ignoreLease ? "@keep" : write.lease ? `@${write.lease}` : ""}`;
        assert.equal(kind, write.ttl || write.lease ? "expiringAdd" : "add");
        return `sum:${write.key}=${showAdd(write)}`;
      });
    this.commits.push(shown.join(" "));
    if (this.faults.delete("reject")) throw rejection("OUT_OF_BOUNDS");
    return !this.faults.delete("conflict");
  }

  readonly #methods: Record<string, (request: never) => object> = {
    Range: (request: Span) => this.#ranges([request])[0] ?? {},
    Txn: ({ compare, success }: { compare: Span[]; success: { request: Change }[] }) => {
      const changes = success.map(({ request }) => request);
      if (changes[0]?.case !== "requestRange") return { succeeded: this.#commit(compare, changes) };
      const pages = this.#ranges(changes.map(({ value }) => value));
      return { responses: pages.map((value) => ({ response: { case: "responseRange", value } })) };
    },
    Read: ({ ranges }: { ranges: Span[] }) => {
      const results = this.#read(ranges);
      return { results, unchanged: Boolean(results) };
    },
    Commit: ({ validate, writes }: { validate: { range: Span }[]; writes: { change: Change }[] }) => {
      const [conditions, changes] = [validate.map(({ range }) => range), writes.map(({ change }) => change)];
      return { committed: this.#commit(conditions, changes) };
    },
    LeaseGrant: ({ TTL }: { TTL: bigint }) => {
      this.grants++;
      return { ID: 1000n + TTL, TTL };
    },
    Lock: () => ({}),
    Release: () => ({}),
  };

  readonly respond = (method: string, request: never) => this.#methods[method]?.(request) ?? assert.fail(method);
}

for (const row of table("steps")) {
  const [[kind] = [], stored = [], faults, steps = [], reads = [], runs, commits = [], end] = row.map((each) =>
    each === "-" ? [] : each.split(" "),
  );
  for (const name of kind === "both" ? ["etcd", "store"] : [kind]) {
    test(`a row of steps.tsv: ${name} ${row.slice(1, 4).join(" ")}`, async () => {
      for (const step of steps) assert.match(step, /^(try:)?((get|scan|fetch|put|delete|sum|guard):|fail$)/);
      assert.match(String(name), /^(etcd|store)$/);
      const [backend, Protocol] = [
        new Backend(stored, new Set(faults)),
        name === "etcd" ? RevisionProtocol : StoreProtocol,
      ];
      using calls = scripted(backend.respond);
      let count = 0;
      const block = async (part: concord.InKeyspace) => {
        count++;
        return ["ok", ...(await run(part, steps, handles))];
      };
      const found = await transact(calls, (given) => new Protocol(calls, given), {}, block as never).catch((error) => {
        if (error instanceof BlockError) return ["own"];
        if (error instanceof concord.LeaseLostError) return ["lost"];
        return [error instanceof RangeError ? "invalid" : (error.errorName ?? error)];
      });
      assert.deepEqual([found, [String(count)], backend.commits.join(" ; ")], [end, runs, commits.join(" ")]);
      assert.deepEqual([backend.faults.size, backend.grants], [0, commits.filter((each) => /@10/.test(each)).length]);
      if (reads[0] === "*") return;
      assert.deepEqual(backend.reads, reads);
      const checked = commits.length > 0 ? reads.flatMap((each) => each.split(",")) : [];
      for (const key of checked) assert(backend.conditions.includes(key), key);
    });
  }
}

test("the rows of pages.tsv", async () => {
  for (const [first, fits, name = "", expected, result] of table("pages")) {
    const [limits, error] = [[] as bigint[], rejection(name)];
    using calls = scripted((_, { key, rangeEnd, revision, limit }: Span & { revision: bigint; limit: bigint }) => {
      assert.deepEqual([String(key), String(rangeEnd), revision], ["a", "b", 7n]);
      limits.push(limit);
      if (limit > Number(fits)) throw error;
      return { count: limit };
    });
    const found = await readPages(calls, prefix("a"), { revision: 7n }, Number(first))
      .next()
      .then(
        ({ value }) => value.count === Number(limits.at(-1)) && "page",
        (failure) => failure === error && "error",
      );
    assert.deepEqual([limits.join(), found], [expected, result]);
  }
});

const CURSOR_CHECKS: Record<string, (...words: string[]) => string | Promise<string>> = {
  text(escaped) {
    const text = escaped === "-" ? "" : escaped.replaceAll("\\s", " ").replaceAll("\\t", "\t").replaceAll("\\n", "\n");
    let cursor: ReturnType<typeof parseCursor>;
    try {
      cursor = parseCursor(text);
    } catch (error) {
      return error instanceof RangeError ? "invalid" : String(error);
    }
    const revisions = cursor.positions.map((each) => each.revision).join();
    assert.equal(String(cursor), text.trim().replace(/^0+(?=\d)/, ""));
    return revisions ? `shards ${revisions}` : `start ${cursor.nextRevision} ${cursor.history}`.trim();
  },
  async resume(after, revision) {
    using calls = scripted((method, request: { startRevision: bigint; serializable: boolean }) => {
      if (method === "Watch") throw request.startRevision === BigInt(after) + 1n && "fits";
      assert(!request.serializable);
      return { header: { revision: BigInt(revision) } };
    });
    return await Watch.open(calls, prefix("a"), { after }).then(String, (end) =>
      end instanceof CompactedError ? "differs" : end,
    );
  },
  history(keyspace, earlier, next) {
    assert.match(keyspace, /^(etcd|sharded)$/);
    const history = Object.assign(new History(), { sharded: keyspace === "sharded" });
    const admit = (response: string) => {
      const [name = "", cluster, revision = ""] = response.split("/");
      const header = cluster && { clusterId: BigInt(cluster), revision: BigInt(revision) };
      return history.admit(name === "-" ? "" : name, header as never);
    };
    assert(earlier.split(",").every(admit));
    return admit(next) ? "fits" : "differs";
  },
};

test("the rows of cursors.tsv", async () => {
  for (const [kind = "", ...words] of table("cursors")) {
    assert.equal(await CURSOR_CHECKS[kind]?.(...words.slice(0, -1)), words.at(-1), words.join(" "));
  }
});

/** Replaces the global clock and timers until it is disposed. */
class VirtualTime {
  now = 0;
  readonly #timers = new Set<{ at: number; fire: () => void }>();
  readonly #real = { setTimeout, clearTimeout };

  constructor() {
    performance.now = () => this.now;
    Object.assign(globalThis, {
      setTimeout: (action: (value: unknown) => void, millis: number, value: unknown) => {
        const timer = { at: this.now + millis, fire: () => action(value), unref() {} };
        this.#timers.add(timer);
        return timer;
      },
      clearTimeout: (timer: never) => this.#timers.delete(timer),
    });
  }

  sleep(millis: number): Promise<void> {
    return new Promise((fire) => this.#timers.add({ at: this.now + millis, fire }));
  }

  /** It lets only promises run, so no timer of another test meets the virtual clock. */
  async advanceTo(millis: number): Promise<void> {
    for (;;) {
      await new Promise((resolve) => process.nextTick(resolve));
      const [next] = [...this.#timers].sort((a, b) => a.at - b.at);
      this.now = Math.min(millis, next?.at ?? millis);
      if (!next || next.at > millis) return;
      this.#timers.delete(next);
      next.fire();
    }
  }

  [Symbol.dispose](): void {
    Object.assign(globalThis, this.#real);
    Reflect.deleteProperty(performance, "now");
  }
}

const renewals = table("renewals");
for (const [start, [title, isEvent]] of renewals.entries()) {
  if (isEvent) continue;
  const end = renewals.findIndex((row, place) => place > start && row.length === 1);
  const [[granted, first, ttl = ""] = [], ...rows] = renewals.slice(start + 1, end < 0 ? undefined : end);
  test(`a scenario of renewals.tsv: ${title}`, async () => {
    assert.equal(first, "grant");
    let [fate, delay, sent] = ["respond", 0, 0];
    const send = async (timeoutMillis: number) => {
      const chosen = fate;
      sent++;
      await time.sleep(chosen === "drop" ? timeoutMillis : delay);
      if (chosen === "respond" || chosen === "expire") return chosen === "respond" ? BigInt(ttl) : 0n;
      throw chosen === "reject" ? rejection("PERMISSION_DENIED") : new concord.UnreachableError();
    };
    using calls = scripted(async (method) =>
      method === "LeaseGrant"
        ? time.sleep(Number(granted)).then(() => ({ ID: 1n, TTL: BigInt(ttl) }))
        : { TTL: await send(5000) },
    );
    calls.renewals.renew = () => send(Infinity).catch(() => undefined);
    using time = new VirtualTime();
    const granting = grant(calls, { ttlSeconds: Number(ttl) });
    await time.advanceTo(Number(granted));
    const lease = await granting;
    let sentAtLoss: number | undefined;
    for (const [millis, event = "", argument = ""] of rows) {
      await time.advanceTo(Number(millis));
      if (event === "held" || event === "lost") {
        assert.deepEqual([!lease.signal.aborted, lease.alive], [event === "held", event === "held"], millis);
        if (event === "lost") sentAtLoss ??= sent;
        assert.equal(sentAtLoss ?? sent, sent, millis);
      } else if (event === "sent") {
        const [low, high] = argument.split("..");
        assert(sent >= Number(low) && sent <= Number(high), `${sent} renewals at ${millis}`);
      } else {
        assert.match(event, /^(respond|fail|reject|drop|expire)$/);
        [fate, delay] = [event, event === "respond" ? Number(argument) : 0];
      }
    }
  });
}
