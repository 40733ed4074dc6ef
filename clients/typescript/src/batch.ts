import { create } from "@bufbuild/protobuf";
import type { Calls, Input, RequestOptions } from "./calls.js";
import { toCursor, toPositions } from "./cursor.js";
import { isNamed } from "./errors.js";
import { type Data, type KeyRange, type Keys, KeyValue, toBuffer, toRange, ZERO } from "./keys.js";
import { type CallOptions, checkNames, type WriteOptions } from "./options.js";
import { Store } from "./proto/concord/store_pb.js";
import {
  type Compare,
  CompareSchema,
  KV,
  type RangeResponse,
  RangeResponseSchema,
  type RequestOp,
  RequestOpSchema,
  Compare_CompareResult as Result,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  Compare_CompareTarget as Target,
} from "./proto/etcd/rpc_pb.js";

export type Operation = { put: Data; value: Data; lease?: bigint } | { delete: Keys } | { get: Keys };
/** The read of the key in a range that was created first, without its value. It is internal. */
export const GET_OLDEST = Symbol("the oldest key of a range");
type AnyOperation = Operation | { [GET_OLDEST]: KeyRange };
export type Condition = Compare;

export interface BatchOptions extends WriteOptions {
  when?: readonly Condition[];
  /** The operations for the case that a condition does not hold. */
  otherwise?: readonly Operation[];
}

export interface ScanOptions extends ReadOptions {
  pageSize?: number;
  /** The result of `Client.snapshot`. Without it, each page in a sharded keyspace shows the latest state. */
  snapshot?: string;
}

export interface BatchResult {
  /** Whether all conditions held. */
  succeeded: boolean;
  revision: bigint;
  /** The pairs of each executed `get`. */
  reads: KeyValue[][];
  deleted: number;
}

/** The answer to one read of a range. */
export interface Page {
  pairs: KeyValue[];
  /** The number of keys in the range, also beyond the limit. */
  count: number;
  more: boolean;
  /** The current revision of the range's shard. It is 0 for a range in several shards: use `snapshot` there. */
  revision: bigint;
}

export interface ReadOptions extends CallOptions {
  revision?: bigint;
  keysOnly?: boolean;
  /** Such a read needs no leader, and may be stale. */
  serializable?: boolean;
}

// The pages of a scan without a page size aim at a number of bytes.
const FIRST_PAGE_KEYS = 32;
const MAX_PAGE_KEYS = 2000;
const PAGE_BYTES = 2 ** 20;

const RELATIONS = { "=": Result.EQUAL, "!=": Result.NOT_EQUAL, "<": Result.LESS, ">": Result.GREATER };
const TARGETS = {
  value: Target.VALUE,
  version: Target.VERSION,
  createRevision: Target.CREATE,
  modRevision: Target.MOD,
  lease: Target.LEASE,
};

/** Returns the entry of a table, also for callers without a type checker. */
export function choose<T>(table: Record<string, T>, name: string): T {
  if (!Object.hasOwn(table, name)) throw new TypeError(`"${name}" is none of ${Object.keys(table).join(", ")}`);
  return table[name] as T;
}

/** Compares a field of each key. The numbers of a missing key are 0, and no comparison of its value holds. */
export function compare<F extends keyof typeof TARGETS>(
  keys: Keys,
  field: F,
  relation: keyof typeof RELATIONS,
  operand: F extends "value" ? Data : bigint,
): Condition {
  const value = field === "value" ? toBuffer(operand as Data) : BigInt(operand as bigint);
  const targetUnion = { case: field, value } as Compare["targetUnion"];
  return create(CompareSchema, {
    ...toRange(keys),
    target: choose(TARGETS, field),
    result: choose(RELATIONS, relation),
    targetUnion,
  });
}

export const valueIs = (key: Data, value: Data): Condition => compare(key, "value", "=", value);
export const exists = (key: Data): Condition => compare(key, "createRevision", ">", 0n);
export const missing = (keys: Keys): Condition => compare(keys, "createRevision", "=", 0n);
export const unchanged = (pair: KeyValue): Condition => compare(pair.key, "modRevision", "=", pair.modRevision);

export async function readPage(
  calls: Calls,
  request: Input<typeof KV.method.range>,
  options: CallOptions,
): Promise<Page> {
  const kind = request.serializable ? "local read" : "read";
  return toPage(await calls.send(kind, KV.method.range, request, options));
}

export async function takeSnapshot(calls: Calls, keys: KeyRange, options: CallOptions): Promise<string> {
  const range = { ...keys, countOnly: true };
  return toCursor((await calls.send("read", Store.method.snapshot, { range }, options)).cursor);
}

async function readSnapshot(calls: Calls, range: Input<typeof KV.method.range>, options: ScanOptions): Promise<Page> {
  const cursor = toPositions(String(options.snapshot));
  if (cursor.length === 0)
    throw new RangeError(`snapshot is "${options.snapshot}": give the result of client.snapshot(keys)`);
  return toPage((await calls.send("read", Store.method.snapshot, { range, cursor }, options)).range);
}

export function toPage({ kvs, count, more, header }: RangeResponse = create(RangeResponseSchema)): Page {
  return { pairs: kvs.map((kv) => new KeyValue(kv)), count: Number(count), more, revision: header?.revision ?? 0n };
}

/** Yields a range as of one revision or a snapshot. */
export async function* readPages(
  calls: Calls,
  keys: KeyRange,
  options: ScanOptions,
  pageSize?: number,
): AsyncGenerator<Page> {
  const { revision, keysOnly, serializable, snapshot } = options;
  const request = { ...keys, revision, keysOnly, serializable, limit: BigInt(pageSize ?? FIRST_PAGE_KEYS) };
  for (;;) {
    const page = await (snapshot === undefined ? readPage : readSnapshot)(calls, request, options).catch((error) => {
      if (!isNamed(error, "ANSWER_TOO_LARGE") || request.limit <= 1n) throw error;
      request.limit /= 2n;
    });
    if (!page) continue;
    yield page;
    const last = page.pairs.at(-1);
    if (!page.more || !last) return;
    request.key = Buffer.concat([last.key, ZERO]);
    if (!snapshot && !request.revision && !(await calls.sharded(options))) request.revision = page.revision;
    if (pageSize === undefined) {
      const bytes = page.pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      request.limit = BigInt(Math.min(MAX_PAGE_KEYS, Math.ceil((PAGE_BYTES * page.pairs.length) / bytes)));
    }
  }
}

export async function execute(
  calls: Calls,
  operations: readonly AnyOperation[],
  options: Pick<BatchOptions, "when"> & { otherwise?: readonly AnyOperation[] } & RequestOptions,
): Promise<BatchResult> {
  const [success, failure] = [operations.map(toRequest), options.otherwise?.map(toRequest) ?? []];
  const reads = [...success, ...failure].every((each) => each.request.case === "requestRange");
  const kind = reads && !options.idempotencyKey ? "read" : "write";
  const answer = await calls.send(kind, KV.method.txn, { compare: options.when?.slice(), success, failure }, options);
  const result: BatchResult = {
    succeeded: answer.succeeded,
    revision: answer.header?.revision ?? 0n,
    reads: [],
    deleted: 0,
  };
  for (const { response } of answer.responses) {
    if (response.case === "responseRange") result.reads.push(response.value.kvs.map((kv) => new KeyValue(kv)));
    if (response.case === "responseDeleteRange") result.deleted += Number(response.value.deleted);
  }
  return result;
}

function toRequest(operation: AnyOperation): RequestOp {
  if (GET_OLDEST in operation) {
    const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND };
    const value = { ...operation[GET_OLDEST], ...order, limit: 1n, keysOnly: true };
    return create(RequestOpSchema, { request: { case: "requestRange", value } });
  }
  if ("put" in operation) {
    checkNames(operation, "put", "value", "lease");
    const value = { key: toBuffer(operation.put), value: toBuffer(operation.value), lease: operation.lease };
    return create(RequestOpSchema, { request: { case: "requestPut", value } });
  }
  if ("delete" in operation) {
    checkNames(operation, "delete");
    return create(RequestOpSchema, { request: { case: "requestDeleteRange", value: toRange(operation.delete) } });
  }
  if (!("get" in operation)) throw new TypeError("an operation is { put, value }, { delete } or { get }");
  checkNames(operation, "get");
  return create(RequestOpSchema, { request: { case: "requestRange", value: toRange(operation.get) } });
}
