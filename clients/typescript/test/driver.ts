// The driver of clients/contract: one command in each line of the input, one answer in each line of the output.

import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import * as concord from "@concordkv/client";
import { Client, type LocalCopy, type Lock, OverdueError, prefix, type Watch } from "@concordkv/client";
import { addition, limitOf, parse, run, show } from "./steps.js";

const KINDS = [
  [concord.CompactedError, "compacted"],
  [concord.RejectedError, "refused"],
  [concord.UnreachableError, "unreachable"],
  [concord.OutcomeUnknownError, "unknown"],
  [concord.OverdueError, "timeout"],
  [concord.LeaseLostError, "lost"],
  [TypeError, "invalid"],
  [RangeError, "invalid"],
] as const;

interface Snapshot {
  client: Client;
  keys: concord.KeyRange;
  snapshot: string;
}

const handles = new Map<string, { close(): unknown } | Snapshot>();
const waits = new Map<string, Promise<unknown>>();
const changes = new Map<string, number>();
/** The option for the idempotency key, while `keyed` runs its command. */
let chosen: { idempotencyKey?: string } = {};
let unknownKey: string | undefined;
let earlierResult = "";
let lastCounter = "- -";

function handle<T = Client>(name: string): T {
  if (!handles.has(name)) throw new Error(`there is no handle ${name}`);
  return handles.get(name) as T;
}

const optional = (word?: string) => (word === undefined ? undefined : Number(word));
const limits = (ttl: string, limit?: string) => ({ ttlSeconds: Number(ttl), timeoutMillis: optional(limit) });

const kindOf = (error: unknown) => KINDS.find(([type]) => error instanceof type)?.[1] ?? "other";
const before = (first?: string) => ({ after: first ? BigInt(first) - 1n : undefined });

async function showAll(pairs: AsyncIterable<concord.Entry>): Promise<string[]> {
  const shown = [];
  for await (const pair of pairs) shown.push(show(pair));
  return shown;
}

/** Names the exported functions, and the methods and getters in the declarations of the exported types. */
function publicCalls(): string[] {
  const directory = new URL("../dist/esm/", import.meta.url);
  const read = (file: string) => readFileSync(new URL(file, directory), "utf8");
  const exported = new Set(read("index.d.ts").match(/\w+/g));
  const functions = Object.entries(concord).filter(([name, value]) => /^[a-z]/.test(name) && value instanceof Function);
  const names = new Set(functions.map(([name]) => name));
  for (const file of readdirSync(directory).filter((each) => each.endsWith(".d.ts"))) {
    for (const [, type = "", body = ""] of read(file).matchAll(
      /^export [\w ]*?(?:class|interface) (\w+)[^\n]*\{\n(.*?)^\}/gms,
    )) {
      for (const [, member] of exported.has(type)
        ? body.matchAll(/^ {4}(?:get |readonly )?(\w+)\??(?:[(<]|: .*=>)/gm)
        : []) {
        if (member !== "constructor") names.add(`${type}.${member}`);
      }
    }
  }
  return [...names].sort();
}

async function within(work: Promise<unknown> | undefined, limit: string): Promise<boolean> {
  const timer = new AbortController();
  const late = setTimeout(Number(limit), false, { signal: timer.signal });
  return Promise.race([work?.then(() => true) ?? false, late]).finally(() => timer.abort());
}

const commands: Record<string, (...words: string[]) => unknown> = {
  open(name, endpoints, ...words) {
    const { timeout, follow, hang, password, ca, cert, key, ...rest } = Object.fromEntries(
      words.map((word) => word.split(/=(.*)/)),
    );
    let asked = 0;
    const supplier = () => (asked++ ? password : new Promise(() => {}));
    const times = { timeoutMillis: Number(timeout ?? 30_000), followMembersMillis: optional(follow) };
    const tls = ca && { caFile: ca, certFile: cert, keyFile: key };
    handles.set(name, new Client({ endpoints, tls, ...rest, ...times, password: hang ? supplier : password }));
  },
  async keyed(key, command, ...words) {
    chosen = { idempotencyKey: key === "-" ? "" : key };
    try {
      return await commands[command]?.(...words);
    } finally {
      chosen = {};
    }
  },
  last_key: () => unknownKey ?? "-",
  last_counter: () => lastCounter,
  last_result: () => earlierResult,
  async close(name) {
    await handle<Lock>(name).close();
  },
  async put(client, key, value, ttl) {
    await handle(client).put(key, value, { ttlSeconds: optional(ttl), ...chosen });
  },
  calls: () => ["typescript", ...publicCalls()],
  create(client, name, shards, by, replicas) {
    const partitioning = by === "key" || by === "tag" ? by : Number(by);
    return handle(client).createKeyspace(name, { shards: Number(shards), partitioning, replicas: Number(replicas) });
  },
  async put_many(client, ...pairs) {
    try {
      return await handle(client).putMany(pairs.map((pair) => pair.split("=") as [string, string]));
    } catch (error) {
      if (!(error instanceof concord.PutManyError)) throw error;
      return ["failed", ...error.results.map((each) => (each instanceof Error ? kindOf(each) : each))];
    }
  },
  get: async (client, key, revision = "0") => (await handle(client).get(key, { revision: BigInt(revision) }))?.text,
  get_many: async (client, ...keys) => (await handle(client).getMany(keys)).map((pair) => (pair ? show(pair) : "-")),
  add(client, key, ...numbers) {
    const [delta, options] = addition(numbers, handle);
    return handle(client).add(key, delta, { ...options, ...chosen });
  },
  async delete(client, key) {
    await handle(client).delete(key, chosen);
  },
  delete_range: (client, start) => handle(client).delete(prefix(start), chosen),
  count: (client, start) => handle(client).count(prefix(start)),
  async range(client, start, count, revision = "0") {
    const page = await handle(client).range(prefix(start), { limit: Number(count), revision: BigInt(revision) });
    return page.pairs.map(show);
  },
  list: (client, start, revision = "0") => showAll(handle(client).scan(prefix(start), { revision: BigInt(revision) })),
  revision: async (client, start) => (await handle(client).range(prefix(start), { limit: 1 })).revision,
  async batch(client, ...steps) {
    const [operations, when]: [concord.Operation[], concord.Condition[]] = [[], []];
    for (const { verb, key, value } of steps.map(parse)) {
      if (verb === "if") when.push(concord.valueIs(key, value));
      else if (verb === "put") operations.push({ put: key, value });
      else operations.push(verb === "delete" ? { delete: key } : { get: verb === "scan" ? prefix(key) : key });
    }
    const { succeeded, reads } = await handle(client).batch(operations, { when, ...chosen });
    return [succeeded, ...reads.flat().map(show)];
  },
  transact: (client, ...steps) =>
    handle(client).transact((tx) => run(() => tx, steps, handle), { ...limitOf(steps), ...chosen }),
  transact_across: (client, ...steps) =>
    handle(client).transactAcross((part) => run(part, steps, handle), { ...limitOf(steps), ...chosen }),
  async race(client, callers, rounds, ...steps) {
    let runs = 0;
    const work = async (_: unknown, caller: number) => {
      for (let round = 0; round < Number(rounds); round++) {
        await handle(client).transact((tx) => {
          runs++;
          return run(() => tx, caller % 2 ? steps.toReversed() : steps, handle);
        });
      }
    };
    await Promise.all(Array.from({ length: Number(callers) }, work));
    return runs;
  },
  async lease(client, name, ttl) {
    handles.set(name, await handle(client).lease(limits(ttl)));
  },
  async attach(client, lease, key, value) {
    await handle(client).put(key, value, { lease: handle<concord.Lease>(lease).id });
  },
  async watch(client, name, start, first) {
    handles.set(name, await handle(client).watch(prefix(start), before(first)));
  },
  async watch_key(client, name, key, first) {
    handles.set(name, await handle(client).watch(key, before(first)));
  },
  async watch_after(client, name, start, after) {
    handles.set(name, await handle(client).watch(prefix(start), { after }));
  },
  cursor: (name) => handle<Snapshot>(name).snapshot ?? handle<Watch>(name).cursor,
  async snapshot(owner, name, start, cursor) {
    const [client, keys] = [handle(owner), prefix(start)];
    handles.set(name, { client, keys, snapshot: cursor ?? (await client.snapshot(keys)) });
  },
  scan(name) {
    const { client, keys, snapshot } = handle<Snapshot>(name);
    return showAll(client.scan(keys, { snapshot }));
  },
  async resume(name, watch) {
    const { client, keys, snapshot } = handle<Snapshot>(name);
    handles.set(watch, await client.watch(keys, { after: snapshot }));
  },
  async next(name, limit) {
    try {
      const events = await handle<Watch>(name).read({ timeoutMillis: Number(limit) });
      return events.map(({ type, pair }) => (type === "put" ? `put:${pair.key}=${pair.text}` : `delete:${pair.key}`));
    } catch (error) {
      if (!(error instanceof OverdueError)) throw error;
    }
  },
  async lock(client, name, lock, ttl, limit) {
    handles.set(name, await handle(client).lock(lock, limits(ttl, limit)));
  },
  async campaign(client, name, election, value, ttl, limit) {
    handles.set(name, await handle(client).campaign(election, value, limits(ttl, limit)));
  },
  queue(client, name, lock, ttl) {
    const patience = new AbortController();
    handles.set(name, { close: () => patience.abort() });
    const request = handle(client).lock(lock, { ...limits(ttl), signal: patience.signal });
    const wait = request.then((held) => handles.set(name, held));
    wait.catch(() => {}); // `granted` reports it
    waits.set(name, wait);
  },
  async granted(name, limit) {
    if (!(await within(waits.get(name), limit))) throw new OverdueError("the candidate still waits");
  },
  held: (name) => handle<Lock>(name).held,
  lost(name, limit) {
    const { signal } = handle<Lock>(name);
    return signal.aborted || within(once(signal, "abort"), limit);
  },
  token: (name) => handle<Lock>(name).fencingToken,
  async guarded(client, name, put, value) {
    return (await handle(client).batch([{ put, value }], { when: [handle<Lock>(name).guard] })).succeeded;
  },
  proclaim: (name, value) => handle<Lock>(name).proclaim(value),
  leader: async (client, name) => (await handle(client).leader(name))?.text,
  async observe(client, name, value) {
    for await (const leader of handle(client).observe(name)) if (leader.text === value) return;
  },
  async contend(client, name, workers, rounds, limit) {
    let [successes, holders] = [0, 0];
    const work = async () => {
      for (let round = 0; round < Number(rounds); round++) {
        await using lock = await (Number(limit)
          ? handle(client).lock(name, limits("60", limit))
          : handle(client).tryLock(name, limits("60")));
        if (!lock) continue;
        if (++holders > 1) throw new Error("two workers hold the lock");
        await setTimeout(1);
        holders--;
        successes++;
      }
    };
    await Promise.all(Array.from({ length: Number(workers) }, work));
    return successes;
  },
  async interrupt(client, name, ttl, rounds) {
    const begun = performance.now();
    const first = await handle(client).lock(name, limits(ttl));
    const usualMillis = performance.now() - begun;
    await first.close();
    for (let round = 0; round < Number(rounds); round++) {
      const signal = AbortSignal.timeout(Math.round(2 * usualMillis * Math.random()));
      try {
        await using _lock = await handle(client).lock(name, { ...limits(ttl), signal });
      } catch (error) {
        if (error !== signal.reason) throw error;
      }
    }
  },
  async copy(client, name, start, maxBytes) {
    const copy = await handle(client).localCopy(prefix(start), { maxBytes: optional(maxBytes) });
    copy.onChange((events) => changes.set(name, (changes.get(name) ?? 0) + Math.sign(events.length)));
    handles.set(name, copy);
  },
  pairs: (name) => handle<LocalCopy>(name).pairs().map(show),
  stale: (name) => handle<LocalCopy>(name).stale,
  changes: (name) => changes.get(name) ?? 0,
};

for await (const line of createInterface(process.stdin)) {
  const [name = "", ...words] = line.split(" ");
  try {
    const command = commands[name];
    if (!command) throw new Error(`there is no command ${name}`);
    console.log(["ok", (await command(...words)) ?? []].flat().join(" "));
  } catch (error) {
    if (error instanceof concord.OutcomeUnknownError) unknownKey = error.idempotencyKey;
    if (error instanceof concord.RejectedError) {
      earlierResult = error.earlierResult.toString();
      lastCounter = `${error.key.toString() || "-"} ${error.ttlSeconds ?? "-"}`;
    }
    const code = (error instanceof concord.ConcordError && error.errorName) || "-";
    console.log(`error ${kindOf(error)} ${code} ${String(error).replaceAll("\n", " ")}`);
  }
}
