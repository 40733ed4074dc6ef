// Reads and writes of many single keys.

import { status } from "@grpc/grpc-js";
import { execute } from "./batch.js";
import type { Calls } from "./calls.js";
import { isNamed, OutcomeUnknownError, PutManyError, RejectedError } from "./errors.js";
import { type Data, KeyValue, toBuffer } from "./keys.js";
import type { CallOptions } from "./options.js";
import { Store } from "./proto/concord/store_pb.js";
import { KV } from "./proto/etcd/rpc_pb.js";

const MAX_CONCURRENT_PUTS = 32;
const UNSENT =
  "the put was not sent, since an earlier put of this key could still overwrite it: retry with a condition";

export interface PutManyOptions extends CallOptions {
  lease?: bigint;
}

export function toKeys(keys: Iterable<Data>): Buffer[] {
  if (typeof keys === "string") throw new TypeError(`getMany takes a list of keys: use get("${keys}") for one`);
  return Array.from(keys, toBuffer);
}

export async function getMany(
  calls: Calls,
  keys: Iterable<Data>,
  options: CallOptions,
): Promise<(KeyValue | undefined)[]> {
  const ids = toKeys(keys).map((key) => key.toString("latin1"));
  const distinct = Array.from(new Set(ids), (id) => Buffer.from(id, "latin1"));
  const pairs = ids.length > 0 ? await read(calls, distinct, options) : [];
  const found = new Map(pairs.map((pair) => [pair.key.toString("latin1"), pair]));
  return ids.map((id) => found.get(id));
}

async function read(calls: Calls, keys: Buffer[], options: CallOptions): Promise<KeyValue[]> {
  if (!(await calls.sharded(options))) {
    try {
      const gets = keys.map((get) => ({ get }));
      return (await execute(calls, gets, options)).reads.flat();
    } catch (error) {
      if (error instanceof RejectedError && error.errorName === "TOO_MANY_OPERATIONS") {
        const advice = `read fewer than ${keys.length} keys at once, or raise --max-txn-ops (default: 128)`;
        throw new RejectedError(`${error.reason}: ${advice}`, error.code, error.endpoint, "", error.trailer);
      }
      // After this error, a sharded keyspace has replaced the one that the client knew.
      if (!isNamed(error, "KEYSPACE_IS_SHARDED")) throw error;
    }
  }
  const { results } = await calls.send("read", Store.method.read, { ranges: keys.map((key) => ({ key })) }, options);
  return results.flatMap((result) => result.pairs.map((kv) => new KeyValue(kv)));
}

/** One worker sends all puts of a key, which keeps their order. */
export async function putMany(
  calls: Calls,
  pairs: Iterable<readonly [Data, Data]>,
  options: PutManyOptions,
): Promise<bigint[]> {
  const advice = "putMany takes a Map, or a list of [key, value]: use Object.entries for an object";
  if (!pairs?.[Symbol.iterator]) throw new TypeError(advice);
  const results: (bigint | Error)[] = [];
  const byKey = new Map<string, { place: number; key: Buffer; value: Buffer }[]>();
  for (const pair of pairs) {
    if (!Array.isArray(pair)) throw new TypeError(advice);
    // The caller may reuse its buffers before the last put is sent.
    const [key, value] = [Buffer.from(toBuffer(pair[0])), Buffer.from(toBuffer(pair[1]))];
    const own = byKey.get(key.toString("latin1")) ?? [];
    own.push({ place: results.push(0n) - 1, key, value });
    byKey.set(key.toString("latin1"), own);
  }
  const put = (key: Buffer, value: Buffer) =>
    calls.send("write", KV.method.put, { key, value, lease: options.lease }, { ...options, canAsk: true }).then(
      (answer) => answer.header?.revision ?? 0n,
      (cause) => (cause instanceof Error ? cause : new Error(String(cause), { cause })),
    );
  const pending = byKey.values();
  const work = async () => {
    for (const own of pending) {
      let unsent: Error | undefined;
      for (const { place, key, value } of own) {
        results[place] = unsent ?? (await put(key, value));
        if (results[place] instanceof OutcomeUnknownError) unsent = new RejectedError(UNSENT, status.ABORTED);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_PUTS, byKey.size) }, work));
  if (results.every((each) => typeof each === "bigint")) return results;
  throw new PutManyError(results);
}
