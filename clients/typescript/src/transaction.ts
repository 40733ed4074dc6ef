// Optimistic transactions: reads go to the cluster, writes wait for the commit, and a conflict repeats the block.

import { create } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { ADD_OPTIONS, type Addition, type AddOptions, applyAddition, mergeAdditions, toAddition } from "./addition.js";
import { type Condition, compare, execute, missing, type Page, readPage, toPage, unchanged } from "./batch.js";
import type { Calls, RequestOptions } from "./calls.js";
import { ignoreConflict, sendCommit, toWrite, type Write } from "./commit.js";
import type { Lock } from "./coordination.js";
import {
  CompactedError,
  ConflictError,
  ignoreFailure,
  isNamed,
  LeaseLostError,
  OverdueError,
  RejectedError,
} from "./errors.js";
import { contains, type Data, Entry, identify, type KeyRange, type KeyValue, toBuffer, toRange } from "./keys.js";
import { grantUnrenewed } from "./lease.js";
import { toKeys } from "./many.js";
import { type CallOptions, checkNames } from "./options.js";
import { CommitRequestSchema, type ReadVersion, ReadVersionSchema } from "./proto/concord/store_pb.js";
import { KV } from "./proto/etcd/rpc_pb.js";
import { idOf, type ScopedKey, Turn } from "./turns.js";
import { positive, settles, sleep } from "./waiting.js";

const MAX_RUNS = 100;
export const MAX_SCANNED_KEYS = 10_000n;
const MAX_RESULT_BYTES = 1024;
/** The default of `--max-txn-ops`. */
const MAX_BATCHED_READS = 128;
/** The time for which transactions avoid `Store` after a server has rejected it. */
const TXN_MILLIS = 60_000;

/**
 * The keys of one keyspace in one run of a block. Reads see one point in time, and the own writes. A failed read,
 * guard, add or result prevents the commit, even if the block catches the error.
 */
export interface Transaction {
  get(key: Data): Promise<Entry | undefined>;
  /** Returns one result for each key, in their order. It needs few requests. */
  getMany(keys: Iterable<Data>): Promise<(Entry | undefined)[]>;
  /** Returns a small range in the order of its keys. */
  scan(keys: KeyRange): Promise<Entry[]>;
  /** Commits only while `lock`, of this keyspace, is held. Otherwise the transaction fails with a `LeaseLostError`. */
  guard(lock: Lock): Promise<void>;
  put(key: Data, value: Data, options?: { lease?: bigint }): void;
  delete(key: Data): void;
  /** Adds to a decimal integer, as `Client.add` does. A failed add ends the transaction without a write. */
  add(key: Data, delta: bigint | number, options?: AddOptions): void;
  /**
   * Attaches at most 1,024 bytes, such as a generated ID, to the commit of a transaction with an idempotency key. If
   * this run writes, a repetition of the transaction gets them as `RejectedError.earlierResult`. Each run starts
   * without a result, and the last call in any keyspace counts.
   */
  setResult(result: Data): void;
}

export interface TransactionOptions extends CallOptions {
  /**
   * The limit of all waits, runs and requests together. It does not interrupt the block. After it, the transaction
   * fails with an `OverdueError` and writes nothing, or with an `OutcomeUnknownError` if its commit is unresolved.
   */
  totalTimeoutMillis?: number;
  /**
   * A text of 1 to 255 bytes. If a call with the same key has committed in the last 24 hours, this one writes nothing.
   * It fails with `ALREADY_COMMITTED`, also in place of an error of the block. It requires ConcordKV 1.2.
   */
  idempotencyKey?: string;
}

/** Returns the part of a transaction in a keyspace. The empty name is the keyspace of the client. */
export type InKeyspace = (keyspace: string) => Transaction;

export type Found = Pick<Page, "pairs" | "count">;

/** The requests of all runs of one transaction. */
export interface Protocol {
  /** Whether the commit can carry adds. */
  sendsAdds: boolean;
  readonly takesTurns: boolean;
  /** Whether the transaction has an idempotency key from the application. */
  readonly keyed: boolean;
  /** Forgets the reads of the last run, whose written keys it gets. */
  prepare(written: ScopedKey[]): Promise<void>;
  /** Precedes the read of keys that other transactions may have changed during the wait for a turn. */
  catchUp?(keys: KeyRange): Promise<void>;
  /** Sends at most one request. Returns `undefined` after a conflict. */
  read(keyspace: string, ranges: KeyRange[]): Promise<Found[] | undefined>;
  /** Returns false after a conflict. Only a keyed transaction can have a result. */
  commit(writes: Write[], result?: Buffer): Promise<boolean>;
  /** Follows each failure. It throws another error if an earlier call has committed, or may have. */
  lookUp?(failure: unknown): Promise<void>;
  end?(): Promise<void>;
}

export async function transact<T>(
  calls: Calls,
  choose: (options: RequestOptions) => Protocol | Promise<Protocol>,
  options: TransactionOptions,
  block: (keyspace: InKeyspace) => T | Promise<T>,
): Promise<T> {
  using scope = calls.scope(options);
  const { totalTimeoutMillis: given } = options;
  const total = given === undefined ? Infinity : positive("totalTimeoutMillis", given);
  const deadline = performance.now() + total;
  const expire = () => scope.abort(new OverdueError(`the transaction did not end in ${total} ms`));
  if (total < Infinity) sleep(total, scope.signal).then(expire, () => {});
  /** A block that keeps the event loop busy delays the timer. */
  const requireTime = () => {
    if (performance.now() < deadline) return;
    expire();
    scope.signal.throwIfAborted();
  };
  const limited = { ...options, signal: scope.signal, outlastsOverload: true };
  const grant = (keyspace: string, ttl: bigint) => grantUnrenewed(calls, keyspace, ttl, limited);
  const protocol = await choose(limited);
  const timeoutMillis = protocol.takesTurns ? Math.min(total, options.timeoutMillis ?? calls.timeoutMillis) : 0;
  const turn = new Turn(calls.hotKeys, timeoutMillis, scope.signal);
  let last: Run | undefined;
  try {
    for (let count = 0; count < MAX_RUNS; count++) {
      if (last && !(await turn.afterConflict(last.contended())) && count > 2) {
        await sleep(Math.random() * Math.min(128, 2 ** count), scope.signal);
      }
      requireTime();
      await protocol.prepare(last?.written() ?? []);
      requireTime();
      const run = new Run(protocol, turn, requireTime);
      last = run;
      const runBlock = async () => block((name) => run.view(name || calls.keyspace));
      const [outcome] = await Promise.allSettled([calls.hotKeys.insideBlock(turn, runBlock)]);
      await run.end();
      if (run.outdated) continue;
      if (outcome.status === "rejected") throw outcome.reason;
      await Promise.all(run.checks);
      if (await run.commit(grant)) return outcome.value;
    }
    throw new ConflictError(`other clients changed the keys in each of ${MAX_RUNS} runs: use fewer common keys`);
  } catch (error) {
    await protocol.lookUp?.(error);
    throw error;
  } finally {
    turn.end(last?.written() ?? []);
    const release = protocol.end?.(); // it can outlast the deadline
    await (release && total < Infinity ? settles(release, deadline - performance.now(), undefined) : release);
  }
}

class Run {
  /** Whether this run cannot succeed, even if its block has caught the error. */
  outdated = false;
  /** Reads, guards, and invalid adds and results. A failed one prevents the commit, even if the block has ignored it. */
  readonly checks: Promise<unknown>[] = [];
  /** The keys that this run has read alone, or has found in a scan. */
  readonly #stored = new Map<string, KeyValue | undefined>();
  readonly #scans = new Map<string, { keyspace: string; keys: KeyRange; pairs: KeyValue[] }>();
  /** A write replaces earlier ones, but no add whose sum is unknown: that add may still fail. */
  readonly #changes = new Map<string, [Write, ...Write[]]>();
  #lastRead: Promise<unknown> = Promise.resolve();
  #ended = false;
  #result?: Buffer;

  constructor(
    private readonly protocol: Protocol,
    private readonly turn: Turn,
    private readonly requireTime: () => void,
  ) {}

  view(keyspace: string): Transaction {
    const scoped = (key: Data) => ({ keyspace, key: Buffer.from(toBuffer(key)) }); // the caller may reuse its buffer
    const write = (key: Data, value?: Buffer, lease?: bigint) => this.#change({ ...scoped(key), value, lease });
    return {
      get: async (key) => (await this.#get(keyspace, [scoped(key)]))[0],
      getMany: async (keys) => this.#get(keyspace, toKeys(keys).map(scoped)),
      scan: (keys) => this.#scan(keyspace, toRange(keys)),
      guard: (lock) => this.#check(this.#requireHeld(keyspace, lock)),
      put: (key, value, options = {}) => {
        checkNames(options, "lease");
        write(key, Buffer.from(toBuffer(value)), options.lease);
      },
      delete: (key) => write(key),
      add: (key, delta, options = {}) =>
        this.#noteFailure(() => {
          checkNames(options, ...ADD_OPTIONS);
          const add = toAddition(key, delta, options);
          this.#change({ keyspace, key: add.key, add });
        }),
      setResult: (result) => this.#noteFailure(() => this.#setResult(toBuffer(result))),
    };
  }

  /** Waits for reads that the block has left behind. */
  async end(): Promise<void> {
    this.#ended = true;
    await this.#lastRead;
  }

  /** Returns false after a conflict. */
  async commit(grant: (keyspace: string, ttl: bigint) => Promise<bigint>): Promise<boolean> {
    this.requireTime();
    const changed = Array.from(this.#changes.values(), ([first]) => first);
    const adds = changed.map((each) => this.protocol.sendsAdds && this.#unreadAdd(each));
    const computed = changed.filter((_, place) => !adds[place]);
    try {
      for (const keyspace of new Set(computed.map((each) => each.keyspace))) await this.#load(keyspace, computed);
    } catch (error) {
      if (this.outdated) return false;
      throw error;
    }
    const writes = changed.map(
      (each, place): Write => (adds[place] ? { ...each, add: adds[place] } : this.#resolve(each)),
    );
    this.turn.wrote(computed);
    for (const write of writes) if (write.ttl) write.lease = await grant(write.keyspace, write.ttl);
    return this.protocol.commit(writes, this.#result).catch((error) => {
      if (!isNamed(error, "ADD_TO_VALIDATED_KEY") || !this.protocol.sendsAdds) throw error;
      this.protocol.sendsAdds = false; // a validator can check the sum of the next run
      return false;
    });
  }

  /** Returns the changed keys, except those of unread adds. */
  written(): ScopedKey[] {
    return Array.from(this.#changes.values(), ([first]) => first).filter((each) => !this.#unreadAdd(each));
  }

  contended(): ScopedKey[] {
    return this.written().filter((each) => this.#hasRead(each));
  }

  #check<T>(operation: Promise<T>): Promise<T> {
    operation.catch(() => {}); // the commit reports it
    this.checks.push(operation);
    return operation;
  }

  #noteFailure(operation: () => void): void {
    try {
      operation();
    } catch (error) {
      this.#check(Promise.reject(error));
      throw error;
    }
  }

  #setResult(result: Buffer): void {
    this.#requireRunning();
    if (!this.protocol.keyed) {
      throw new TypeError("only a transaction with an idempotency key stores a result: pass idempotencyKey");
    }
    if (result.length > MAX_RESULT_BYTES) {
      const limit = `at most ${MAX_RESULT_BYTES} are allowed`;
      throw new RangeError(`the result has ${result.length} bytes, and ${limit}: put larger data into a key`);
    }
    this.#result = Buffer.from(result); // the caller may reuse its buffer
  }

  #change(write: Write): void {
    this.#requireRunning();
    const changes = this.#changes.get(idOf(write));
    if (changes && (write.add || changes[0].add || changes.length > 1)) changes.push(write);
    else this.#changes.set(idOf(write), [write]);
  }

  /** Returns the state of a loaded key as one write. A failed add stays, so the commit fails, too. */
  #resolve({ keyspace, key }: ScopedKey): Write {
    const id = idOf({ keyspace, key });
    const pair = this.#stored.get(id);
    let write: Write = { keyspace, key, value: pair?.value, ignoreLease: Boolean(pair?.lease) };
    for (const change of this.#changes.get(id) ?? []) {
      const expiry = write.value ? {} : { lease: change.add?.lease, ttl: change.add?.ttl };
      write = change.add ? { ...write, ...expiry, value: applyAddition(change.add, write.value) } : change;
    }
    this.#changes.set(id, [write]);
    return write;
  }

  /** Returns one add that replaces all uses of a key in this run. */
  #unreadAdd(scoped: ScopedKey): Addition | undefined {
    const [first, ...later] = this.#changes.get(idOf(scoped)) ?? [];
    if (!first?.add || this.#hasRead(scoped)) return undefined;
    return later.reduce<Addition | undefined>((sum, { add }) => sum && add && mergeAdditions(sum, add), first.add);
  }

  #hasRead(scoped: ScopedKey): boolean {
    if (this.#stored.has(idOf(scoped))) return true;
    return [...this.#scans.values()].some(
      (each) => each.keyspace === scoped.keyspace && contains(each.keys, scoped.key),
    );
  }

  async #requireHeld(keyspace: string, lock: Lock): Promise<void> {
    if (typeof lock?.fencingToken !== "bigint") throw new TypeError("guard takes the result of lock or campaign");
    this.#requireRunning();
    await this.#read(keyspace, [toRange(lock.key)]);
    if (this.#stored.get(idOf({ keyspace, key: lock.key }))?.createRevision === lock.fencingToken) return;
    throw new LeaseLostError(`this client does not hold ${lock.key} in the keyspace of the transaction`);
  }

  /** It ignores a write that the block makes during the read. */
  async #get(keyspace: string, keys: ScopedKey[]): Promise<(Entry | undefined)[]> {
    this.#requireRunning();
    const changed = keys.map((each) => this.#changes.has(idOf(each)));
    const loading = this.#load(keyspace, keys);
    if (loading) await loading;
    return keys.map((each, place) => (changed[place] ? this.#own(each) : this.#stored.get(idOf(each))));
  }

  #own(scoped: ScopedKey): Entry | undefined {
    const { key, value } = this.#resolve(scoped);
    return value && new Entry(key, value);
  }

  async #scan(keyspace: string, keys: KeyRange): Promise<Entry[]> {
    if (keys.rangeEnd.length === 0)
      return (await this.#get(keyspace, [{ keyspace, key: keys.key }])).flatMap((each) => each ?? []);
    this.#requireRunning();
    await this.#read(keyspace, [keys]);
    const stored = this.#scans.get(identify(keys, keyspace))?.pairs ?? [];
    const entries: Entry[] = stored.filter(({ key }) => !this.#changes.has(idOf({ keyspace, key })));
    for (const [first] of this.#changes.values()) {
      const own = first.keyspace === keyspace && contains(keys, first.key) && this.#own(first);
      if (own) entries.push(own);
    }
    return entries.sort((a, b) => a.key.compare(b.key));
  }

  /** Reads the keys of this keyspace, except those whose changes start with a write. */
  #load(keyspace: string, keys: ScopedKey[]): Promise<void> | undefined {
    const ranges = new Map<string, KeyRange>();
    for (const each of keys) {
      const [first] = this.#changes.get(idOf(each)) ?? [];
      if (each.keyspace === keyspace && (!first || first.add)) ranges.set(idOf(each), toRange(each.key));
    }
    return ranges.size > 0 ? this.#read(keyspace, [...ranges.values()]) : undefined;
  }

  /** Each read builds on the earlier ones. */
  #read(keyspace: string, ranges: KeyRange[]): Promise<void> {
    const read = this.#check(this.#lastRead.then(() => this.#request(keyspace, ranges)));
    this.#lastRead = read.catch(() => {});
    return read;
  }

  async #request(keyspace: string, wanted: KeyRange[]): Promise<void> {
    const known = (keys: KeyRange) =>
      keys.rangeEnd.length > 0 ? this.#scans.has(identify(keys, keyspace)) : this.#hasRead({ keyspace, key: keys.key });
    const ranges = wanted.filter((keys) => !known(keys));
    if (ranges.length === 0) return;
    this.requireTime();
    for (const keys of this.outdated ? [] : ranges) {
      if (await this.turn.beforeRead(keyspace, keys)) await this.protocol.catchUp?.(keys);
    }
    const found = !this.outdated && (await this.protocol.read(keyspace, ranges));
    if (!found) {
      this.outdated = true;
      throw new ConflictError("another client has changed the keys of this run");
    }
    for (const [place, keys] of ranges.entries()) {
      const { pairs, count } = found[place] as Found;
      if (count > MAX_SCANNED_KEYS) {
        throw new RangeError(`a transaction scans at most ${MAX_SCANNED_KEYS} keys at once, not ${count}`);
      }
      if (keys.rangeEnd.length > 0) this.#scans.set(identify(keys, keyspace), { keyspace, keys, pairs });
      else this.#stored.set(identify(keys, keyspace), undefined);
      for (const pair of pairs) this.#stored.set(idOf({ keyspace, key: pair.key }), pair);
    }
  }

  #requireRunning(): void {
    if (this.#ended) throw new Error("this run of the transaction has ended: use it only inside its block");
  }
}

/**
 * A transaction in one etcd keyspace. It reads at one revision, so a block that only reads never runs again.
 *
 * It commits with `Store/Commit`. The fallback is a batch with conditions: etcd has nothing else, release 1.2 may
 * ask for the setting `transactions`, and a raised `--max-txn-ops` can permit more than the limits of a commit.
 */
export class RevisionProtocol implements Protocol {
  sendsAdds: boolean;
  readonly takesTurns = true;
  readonly keyed = false;
  #revision = 0n;
  #conditions: Condition[] = [];
  #versions: ReadVersion[] = [];
  #exceeded?: unknown;

  constructor(
    private readonly calls: Calls,
    private readonly options: CallOptions,
    private usesStore = false,
  ) {
    this.sendsAdds = usesStore;
  }

  async prepare(): Promise<void> {
    this.#versions = [];
    this.#revision = 0n;
    this.#conditions = [];
  }

  /** Moves to the current revision if the earlier reads are still valid. The old one would cause a conflict. */
  async catchUp({ key }: KeyRange): Promise<void> {
    if (!this.#revision) return;
    // Without a read, etcd would check the conditions in a stale state.
    const check = execute(this.calls, [{ get: key }], { ...this.options, when: this.#conditions });
    const current = await check.catch(ignoreFailure); // the old revision stays correct
    if (current?.succeeded) this.#revision = current.revision;
  }

  async read(_: string, ranges: KeyRange[]): Promise<Found[] | undefined> {
    const all: Found[] = [];
    while (all.length < ranges.length) {
      const found = await this.#readBatch(ranges.slice(all.length, all.length + MAX_BATCHED_READS));
      if (!found) return undefined;
      all.push(...found);
    }
    return all;
  }

  async #readBatch(ranges: KeyRange[]): Promise<Found[] | undefined> {
    const pages = await this.#readPages(ranges).catch((error) => {
      if (!(error instanceof CompactedError)) throw error;
    });
    if (!pages) return undefined;
    // In a sharded keyspace, the next key can be in a shard with other revisions.
    if (await this.calls.sharded(this.options)) {
      const reason = "a sharded keyspace has replaced the one that this client knew: repeat the transaction";
      throw new RejectedError(reason, status.ABORTED, "", "", "KEYSPACE_IS_SHARDED");
    }
    for (const [place, keys] of ranges.entries()) {
      const page = pages[place] as Page;
      this.#revision ||= page.revision;
      const revision = keys.rangeEnd.length > 0 ? this.#revision : page.pairs[0]?.modRevision;
      this.#versions.push(create(ReadVersionSchema, { range: { ...keys }, revision, count: BigInt(page.count) }));
      this.#conditions.push(...page.pairs.map(unchanged)); // the comparison of a range misses deletions
      if (page.pairs.length === 0) this.#conditions.push(missing(keys));
      else if (keys.rangeEnd.length > 0) this.#conditions.push(compare(keys, "modRevision", "<", this.#revision + 1n));
    }
    return pages;
  }

  async #readPages(ranges: KeyRange[]): Promise<Page[]> {
    const requests = ranges.map((keys) => ({ ...keys, revision: this.#revision, limit: MAX_SCANNED_KEYS }));
    if (requests[0] && requests.length === 1) return [await readPage(this.calls, requests[0], this.options)];
    const success = requests.map((value) => ({ request: { case: "requestRange", value } as const }));
    const { responses } = await this.calls.send("read", KV.method.txn, { success }, this.options);
    return responses.map(({ response }) => toPage(response.case === "responseRange" ? response.value : undefined));
  }

  async commit(writes: Write[]): Promise<boolean> {
    if (writes.length === 0) return true;
    if (this.usesStore) return this.#commitInStore(writes);
    const success = writes.map(({ key, value, lease, ignoreLease }) => ({
      request: value
        ? ({ case: "requestPut", value: { key, value, lease, ignoreLease } } as const)
        : ({ case: "requestDeleteRange", value: { key } } as const),
    }));
    const request = { compare: this.#conditions, success };
    const answer = await this.calls.send("write", KV.method.txn, request, this.options).catch((error) => {
      if (this.#exceeded && isNamed(error, "TOO_MANY_OPERATIONS", "REQUEST_TOO_LARGE")) throw this.#exceeded;
      if (!(error instanceof RejectedError && isNamed(error, "TOO_MANY_OPERATIONS"))) throw error;
      const limit =
        "each key that the transaction reads or scans is a condition, " +
        "and --max-txn-ops allows 128 conditions and 128 writes by default";
      throw new RejectedError(`${error.reason}: ${limit}`, error.code, error.endpoint, "", error.trailer);
    });
    return answer.succeeded;
  }

  async #commitInStore(writes: Write[]): Promise<boolean> {
    const own = writes.map((write) => toWrite({ ...write, keyspace: "" }));
    const request = create(CommitRequestSchema, { validate: this.#versions, writes: own });
    const answer = await sendCommit(this.calls, request, this.options).catch((error) => {
      const [member] = this.calls.router.members;
      const unimplemented = error instanceof RejectedError && error.code === status.UNIMPLEMENTED;
      if (isNamed(error, "TRANSACTION_LIMIT", "TRANSACTION_TOO_LARGE", "TRANSACTION_RANGE_TOO_LARGE"))
        this.#exceeded = error;
      else if (!unimplemented && !isNamed(error, "KEYSPACE_WITHOUT_TRANSACTIONS")) return ignoreConflict(error);
      else if (member) member.txnUntil = performance.now() + TXN_MILLIS;
      this.usesStore = this.sendsAdds = false;
      return undefined;
    });
    return Boolean(answer?.committed);
  }
}
