// Locks and elections, with the keys of etcd's package `concurrency`. Each candidate writes `NAME/LEASE`. The oldest key
// is the owner. Each other candidate waits for the deletion of the key before its own, so a release wakes one of them.

import { status } from "@grpc/grpc-js";
import { backoff } from "./backoff.js";
import { type Condition, compare, execute, GET_OLDEST, missing, type Page, readPage } from "./batch.js";
import { lockNameAdvice } from "./buckets.js";
import type { Calls } from "./calls.js";
import {
  CompactedError,
  isNamed,
  isTemporary,
  LeaseLostError,
  OutcomeUnknownError,
  OverdueError,
  RejectedError,
} from "./errors.js";
import { type Data, type Keys, type KeyValue, prefix, toRange } from "./keys.js";
import { grant, type Lease, type LeaseOptions } from "./lease.js";
import { type CallOptions, checkCall } from "./options.js";
import { RangeRequest_SortOrder as Order, RangeRequest_SortTarget as Target } from "./proto/etcd/rpc_pb.js";
import { notNegative, Scope, settles, sleep } from "./waiting.js";
import { Watch } from "./watch.js";

/** A shorter hold costs no watch. */
const WATCH_DELAY_MILLIS = 100;
/** The time for which a failed wait awaits its removal from the queue. The removal continues after it. */
const LEAVE_MILLIS = 2000;

/** Thrown by a try. */
const BUSY = Symbol("another client holds the lock");

/** The key of a candidate, and a revision at which it was the oldest one. */
interface Victory {
  own: KeyValue;
  revision: bigint;
}

/** A lock or a leadership, until it is closed, or loses its lease or its key. */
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
  readonly #life: Scope;
  #closing?: Promise<void>;

  constructor(calls: Calls, lease: Lease, { own: pair, revision }: Victory) {
    this.key = pair.key;
    this.fencingToken = pair.createRevision;
    this.guard = compare(pair.key, "createRevision", "=", pair.createRevision);
    this.#calls = calls;
    this.#lease = lease;
    this.#life = new Scope(lease.signal);
    this.signal = this.#life.signal;
    void this.#awaitDeletion(revision).then(
      () => this.#lose(`the key ${this.key} was deleted`),
      (cause) => this.#lose(`the key ${this.key} can no longer be read`, cause),
    );
  }

  /** False before the lease can expire, and a moment after the deletion of the key. */
  get held(): boolean {
    return this.#lease.alive && !this.signal.aborted;
  }

  /** Replaces the value that `leader` and `observe` return. */
  async proclaim(value: Data, options: CallOptions = {}): Promise<void> {
    checkCall(options);
    const put = { put: this.key, value, lease: this.#lease.id };
    const { succeeded } = await execute(this.#calls, [put], { ...options, when: [this.guard] });
    if (succeeded) return;
    this.#lose(`the key ${this.key} was deleted`);
    throw new LeaseLostError(`this client no longer holds ${this.key}`);
  }

  /**
   * Releases the lock. After a failure, the client keeps trying in the background. The first call throws a
   * `LeaseLostError` if the lock was lost before.
   */
  close(): Promise<void> {
    if (this.#closing) return this.#closing.catch(() => {});
    this.#closing = this.#release();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Reads the key first, since the watch reports a deletion late, and a short hold has none. */
  async #release(): Promise<void> {
    let loss: unknown = this.held ? undefined : this.signal.reason;
    this.#life.abort(new LeaseLostError("the lease was closed"));
    // Without a response, the lease decides.
    const page = loss ? undefined : await readPage(this.#calls, toRange(this.key), {}).catch(() => undefined);
    if (page && page.pairs[0]?.createRevision !== this.fencingToken) loss = new LeaseLostError("the key was deleted");
    await this.#lease.close();
    if (!(loss instanceof LeaseLostError)) return;
    const message = `the lock with the key ${this.key} was lost before its release: ${loss.message}`;
    throw new LeaseLostError(message, { cause: loss });
  }

  #lose(reason: string, cause?: unknown): void {
    if (this.signal.aborted) return;
    this.#life.abort(new LeaseLostError(reason, { cause }));
    this.#lease.close().catch(() => {}); // `close` reports the same failure
  }

  /** Throws after a lasting refusal to read the key, and at the end of the lock. */
  async #awaitDeletion(won: bigint): Promise<void> {
    const [calls, keys, { signal }] = [this.#calls, toRange(this.key), this];
    await sleep(WATCH_DELAY_MILLIS, signal);
    for (let after = won, retries = 0; ; retries++) {
      try {
        for await (const events of await Watch.open(calls, keys, { signal, after })) {
          if (events.some((event) => event.type === "delete")) return;
        }
      } catch {
        // After any end of the watch, the read decides.
      }
      const { pairs, revision } = await untilAnswered(() => readPage(calls, keys, { signal }), signal);
      if (pairs[0]?.createRevision !== this.fencingToken) return;
      after = revision;
      await sleep(backoff(retries), signal);
    }
  }
}

/** Waits for a lock. `timeoutMillis` limits the whole wait; 0 is a try. */
export async function acquire(calls: Calls, name: string, value: Data, options: LeaseOptions): Promise<Lock> {
  const limit = options.timeoutMillis;
  const overdue = () => new OverdueError(`this client did not get ${name} within ${limit} ms`);
  if (limit === 0) {
    const lock = await tryAcquire(calls, name, value, { ...options, timeoutMillis: undefined });
    if (!lock) throw overdue();
    return lock;
  }
  using scope = new Scope(options.signal);
  if (limit !== undefined) {
    sleep(notNegative("timeoutMillis", limit), scope.signal).then(
      () => scope.abort(overdue()),
      () => {},
    );
  }
  return await compete(calls, name, { ...options, signal: scope.signal }, (key, lease, options) =>
    untilAnswered(() => queue(calls, name, { put: key, value, lease }, options), options.signal),
  );
}

/** Writes the key only if the queue is empty, so a failed try delays nobody. */
export async function tryAcquire(
  calls: Calls,
  name: string,
  value: Data,
  given: LeaseOptions,
): Promise<Lock | undefined> {
  return compete(calls, name, given, async (key, lease, options) => {
    const batch = { ...options, when: [missing(prefix(`${name}/`))], otherwise: [{ get: key }] };
    const deadline = performance.now() + (options.timeoutMillis ?? calls.timeoutMillis);
    // etcd can leave the outcome unknown. A further try then finds the own key.
    const { reads, revision } = await untilAnswered(
      () => execute(calls, [{ put: key, value, lease }, { get: key }], batch),
      options.signal,
      (error) => error instanceof OutcomeUnknownError && performance.now() < deadline,
    );
    const own = reads[0]?.[0];
    if (!own) throw BUSY;
    return { own, revision };
  }).catch((error) => (error === BUSY ? undefined : Promise.reject(error)));
}

/** Rejects a queue that can span shards: their revisions would give it no order. */
export async function checkName(calls: Calls, name: string, options: CallOptions): Promise<void> {
  if (!calls.keyspace || !(await calls.sharded(options))) return;
  const keyspace = await calls.describe(options).catch((error): undefined => {
    if (!(error instanceof RejectedError)) throw error; // members reject the queue themselves once it spans shards
  });
  const advice = keyspace?.partitioning && lockNameAdvice(keyspace.partitioning, name);
  if (!advice) return;
  const reason = `the keys of the lock or election "${name}" can be in several shards: ${advice}`;
  throw new RejectedError(reason, status.FAILED_PRECONDITION, "", "", "KEYSPACE_IS_SHARDED");
}

/** Runs `win` with a new lease, which ends unless the caller gets the lock. */
async function compete(
  calls: Calls,
  name: string,
  given: LeaseOptions,
  win: (key: string, lease: bigint, options: CallOptions & { signal: AbortSignal }) => Promise<Victory>,
): Promise<Lock> {
  await checkName(calls, name, given);
  const lease = await grant(calls, given);
  using scope = new Scope(lease.signal, given.signal);
  try {
    const victory = await win(`${name}/${lease.id.toString(16)}`, lease.id, { ...given, signal: scope.signal });
    if (!lease.alive || scope.signal.aborted) throw scope.signal.reason;
    return new Lock(calls, lease, victory);
  } catch (error) {
    const reason = isNamed(error, "LEASE_NOT_FOUND")
      ? new LeaseLostError(`the lease ended during the wait for ${name}`, { cause: error })
      : error;
    await settles(lease.close(), LEAVE_MILLIS, calls.life.signal);
    throw reason;
  }
}

/** Enters the queue unless the key is there, so a second run keeps the place. Then waits for the earlier keys. */
async function queue(
  calls: Calls,
  name: string,
  entry: { put: string; value: Data; lease: bigint },
  options: CallOptions,
): Promise<Victory> {
  const reads = [{ get: entry.put }, { [GET_OLDEST]: prefix(`${name}/`) }];
  const joined = await execute(calls, [entry, ...reads], { ...options, when: [missing(entry.put)], otherwise: reads });
  const [entered, owner] = joined.reads.flat();
  if (entered && owner?.key.equals(entered.key)) return { own: entered, revision: joined.revision };
  const created = entered?.createRevision;
  for (;;) {
    const { pairs, revision } = await readQueue(calls, name, options, created);
    const [own, before] = pairs;
    if (!own || own.createRevision !== created) {
      throw new LeaseLostError(`the key ${entry.put} was deleted while it waited`);
    }
    if (!before) return { own, revision };
    await awaitChange(calls, before.key, revision, options);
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
  checkCall(options);
  using scope = calls.scope(options);
  await untilAnswered(() => checkName(calls, name, options), scope.signal);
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
async function untilAnswered<T>(
  step: () => Promise<T>,
  signal: AbortSignal,
  isRepeated: (error: unknown) => boolean = isTemporary,
): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await step();
    } catch (error) {
      if (!isRepeated(error) || error instanceof LeaseLostError) throw error;
    }
    await sleep(backoff(retries), signal);
  }
}
