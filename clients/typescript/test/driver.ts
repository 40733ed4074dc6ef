// The driver of clients/contract: one command in each line of the input, one answer in each line of the output.

import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import * as concord from "@concordkv/client";
import { Client, type LocalCopy, type Lock, OverdueError, prefix, type Watch } from "@concordkv/client";

const KINDS = [
  [concord.RejectedError, "refused"],
  [concord.UnreachableError, "unreachable"],
  [concord.OutcomeUnknownError, "unknown"],
  [concord.OverdueError, "timeout"],
  [concord.CompactedError, "compacted"],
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

function handle<T = Client>(name: string): T {
  if (!handles.has(name)) throw new Error(`there is no handle ${name}`);
  return handles.get(name) as T;
}

const optional = (word?: string) => (word === undefined ? undefined : Number(word));
const limits = (ttl: string, limit?: string) => ({ ttlSeconds: Number(ttl), timeoutMillis: optional(limit) });

async function within(work: Promise<unknown> | undefined, limit: string): Promise<boolean> {
  const timer = new AbortController();
  const late = setTimeout(Number(limit), false, { signal: timer.signal });
  return Promise.race([work?.then(() => true) ?? false, late]).finally(() => timer.abort());
}

const commands: Record<string, (...words: string[]) => unknown> = {
  open(name, endpoints, ...words) {
    const { timeout, follow, hang, password, ...rest } = Object.fromEntries(words.map((word) => word.split(/=(.*)/)));
    let asked = 0;
    const supplier = () => (asked++ ? password : new Promise(() => {}));
    const times = { timeoutMillis: Number(timeout ?? 30_000), followMembersMillis: optional(follow) };
    handles.set(name, new Client({ endpoints, ...rest, ...times, password: hang ? supplier : password }));
  },
  async close(name) {
    await handle<Lock>(name).close();
  },
  async put(client, key, value, ttl) {
    await handle(client).put(key, value, { ttlSeconds: optional(ttl) });
  },
  get: async (client, key) => (await handle(client).get(key))?.text,
  async watch(client, name, start, first) {
    handles.set(name, await handle(client).watch(prefix(start), { after: first ? BigInt(first) - 1n : undefined }));
  },
  async snapshot(owner, name, start) {
    const [client, keys] = [handle(owner), prefix(start)];
    handles.set(name, { client, keys, snapshot: await client.snapshot(keys) });
  },
  async scan(name) {
    const { client, keys, snapshot } = handle<Snapshot>(name);
    const pairs = [];
    for await (const pair of client.scan(keys, { snapshot })) pairs.push(`${pair.key}=${pair.text}`);
    return pairs;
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
  pairs(name) {
    const pairs = handle<LocalCopy>(name).pairs();
    return pairs.map((pair) => `${pair.key}=${pair.text}`);
  },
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
    const kind = KINDS.find(([type]) => error instanceof type)?.[1] ?? "other";
    const code = (error instanceof concord.ConcordError && error.errorName) || "-";
    console.log(`error ${kind} ${code} ${String(error).replaceAll("\n", " ")}`);
  }
}
