// Locks and elections, with the keys of etcd's package `concurrency`. Each candidate writes `NAME/LEASE`. The oldest key
// is the owner. Each other candidate waits for the deletion of the key before its own, so a release wakes one of them.

import { status } from "@grpc/grpc-js";
import { type Condition, compare, execute, missing, type Page, readPage } from "./batch.js";
import type { Calls } from "./calls.js";
import { CompactedError, isTemporary, LeaseLostError, RejectedError } from "./errors.js";
import { type Data, type Keys, type KeyValue, prefix, toRange } from "./keys.js";
import { grant, type Lease, type LeaseOptions } from "./lease.js";
import type { CallOptions } from "./options.js";
import { RangeRequest_SortOrder as Order, RangeRequest_SortTarget as Target } from "./proto/etcd/rpc_pb.js";
import { Scope, sleep } from "./waiting.js";
import { Watch } from "./watch.js";

const RETRY_MILLIS = 200;

/** A lock or a leadership, until it is closed or its lease is lost. */
export class Lock implements AsyncDisposable {
  readonly key: Buffer;
  /** It is greater than that of each earlier holder. */
  readonly fencingToken: bigint;
  /** A condition for a batch that only the holder may execute. */
  readonly guard: Condition;
  /** It is aborted when the lock is lost or closed. */
  readonly signal: AbortSignal;
  readonly #calls: Calls;
  readonly #lease: Lease;

  constructor(calls: Calls, lease: Lease, pair: KeyValue) {
    this.key = pair.key;
    this.fencingToken = pair.createRevision;
    this.guard = compare(pair.key, "createRevision", "=", pair.createRevision);
    this.signal = lease.signal;
    this.#calls = calls;
    this.#lease = lease;
  }

  /** Whether the lease is certain to last. It becomes false before the lease can expire. */
  get held(): boolean {
    return this.#lease.alive;
  }

  /** Replaces the value that `leader` and `observe` return. */
  async proclaim(value: Data, options: CallOptions = {}): Promise<void> {
    const put = { put: this.key, value, lease: this.#lease.id };
    const { succeeded } = await execute(this.#calls, [put], { ...options, when: [this.guard] });
    if (!succeeded) throw new LeaseLostError(`this client no longer holds ${this.key}`);
  }

  /** Releases the lock. If no member answers, it is released when its lease expires. */
  close(): Promise<void> {
    return this.#lease.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Thrown instead of waiting for another holder. */
export const BUSY = Symbol("another client holds the lock");

export async function acquire(
  calls: Calls,
  name: string,
  value: Data,
  wait: boolean,
  given: LeaseOptions,
): Promise<Lock> {
  if (await calls.sharded(given)) {
    // The revisions of several shards give the queue no order.
    throw new RejectedError("a sharded keyspace has no locks and elections: use another one", status.UNIMPLEMENTED);
  }
  const lease = await grant(calls, given);
  using scope = new Scope(lease.signal, given.signal);
  const options = { ...given, signal: scope.signal };
  const key = `${name}/${lease.id.toString(16)}`;
  // It enters the queue unless the key is there, so a second run keeps the place.
  const win = async (): Promise<KeyValue> => {
    const enter = [{ put: key, value, lease: lease.id }, { get: key }];
    const entry = await execute(calls, enter, { ...options, when: [missing(key)], otherwise: [{ get: key }] });
    const created = entry.reads[0]?.[0]?.createRevision;
    for (;;) {
      const { pairs, revision } = await readQueue(calls, name, options, created);
      const [own, before] = pairs;
      if (!own || own.createRevision !== created)
        throw new LeaseLostError(`the key ${key} was deleted while it waited`);
      if (!before) return own;
      if (!wait) throw BUSY;
      await awaitChange(calls, before.key, revision, options);
    }
  };
  try {
    const own = await (wait ? untilAnswered(win, scope.signal) : win());
    if (!lease.alive) throw lease.signal.reason;
    return new Lock(calls, lease, own);
  } catch (error) {
    await lease.close();
    throw error;
  }
}

/** Reads the owner; with `until`, the last two candidates up to this revision. */
export function readQueue(calls: Calls, name: string, options: CallOptions, until = 0n): Promise<Page> {
  const order = until ? { sortOrder: Order.DESCEND, limit: 2n } : { sortOrder: Order.ASCEND, limit: 1n };
  return readPage(
    calls,
    { ...prefix(`${name}/`), ...order, sortTarget: Target.CREATE, maxCreateRevision: until },
    options,
  );
}

export async function* observe(calls: Calls, name: string, options: CallOptions): AsyncGenerator<KeyValue> {
  using scope = calls.scope(options);
  let last = 0n;
  const nextLeader = async (): Promise<KeyValue> => {
    for (;;) {
      const { pairs, revision } = await readQueue(calls, name, options);
      if (pairs[0] && pairs[0].modRevision !== last) return pairs[0];
      await awaitChange(calls, pairs[0]?.key ?? prefix(`${name}/`), revision, options);
    }
  };
  for (;;) {
    const leader = await untilAnswered(nextLeader, scope.signal);
    last = leader.modRevision;
    yield leader;
  }
}

async function awaitChange(calls: Calls, keys: Keys, after: bigint, options: CallOptions): Promise<void> {
  try {
    using watch = await Watch.open(calls, toRange(keys), { ...options, after });
    await watch.read();
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error; // otherwise the caller reads the queue again
  }
}

/** The queue outlives elections and restarts, and so does a waiting candidate. */
async function untilAnswered<T>(step: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!isTemporary(error) || error instanceof LeaseLostError) throw error;
    }
    await sleep(RETRY_MILLIS, signal);
  }
}
