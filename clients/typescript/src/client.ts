import type { DescMethod } from "@bufbuild/protobuf";
import { ADD_OPTIONS, type AddOptions, toAddition } from "./addition.js";
import {
  type BatchOptions,
  type BatchResult,
  execute,
  type Operation,
  type Page,
  type ReadOptions,
  readPage,
  readPages,
  type ScanOptions,
  takeSnapshot,
} from "./batch.js";
import { type PartitionBy, toPartitioning } from "./buckets.js";
import { Calls, type Input, type Output, type RequestOptions } from "./calls.js";
import { commitAdd } from "./commit.js";
import { acquire, checkName, type Lock, observe, readQueue, tryAcquire } from "./coordination.js";
import { LocalCopy, type LocalCopyOptions } from "./copy.js";
import { ClosedError, RejectedError } from "./errors.js";
import { type Data, type KeyRange, type Keys, type KeyValue, toBuffer, toRange } from "./keys.js";
import { grant, grantOnce, type Lease, type LeaseOptions, revoke } from "./lease.js";
import { getMany, type PutManyOptions, putMany } from "./many.js";
import { type CallOptions, type ClientOptions, checkCall, type WriteOptions } from "./options.js";
import { type Keyspace, Keyspaces } from "./proto/concord/keyspaces_pb.js";
import { Series as SeriesService } from "./proto/concord/series_pb.js";
import { KV, RangeRequest_SortOrder as Order } from "./proto/etcd/rpc_pb.js";
import { checkKey, keepUnknown } from "./resend.js";
import { Index } from "./search.js";
import { Series } from "./series.js";
import { StoreProtocol, type TransactOptions } from "./store.js";
import {
  type InKeyspace,
  RevisionProtocol,
  type Transaction,
  type TransactionOptions,
  transact,
} from "./transaction.js";
import { positive } from "./waiting.js";
import { Watch, type WatchOptions } from "./watch.js";

export interface PutOptions extends WriteOptions {
  lease?: bigint;
  /** The time after which the cluster deletes the key, instead of a lease. It is rounded up. */
  ttlSeconds?: number;
}

export interface KeyspaceOptions extends CallOptions {
  shards?: number;
  partitioning?: PartitionBy;
  /** By default, each member has each shard. */
  replicas?: number;
  transactions?: boolean;
}

const READ = ["revision", "keysOnly", "serializable"] as const;

/** As `checkCall`, for a single write. Returns the options of its request. */
function checkWrite<T extends WriteOptions>(options: T, ...names: (keyof T & string)[]): T & RequestOptions {
  checkCall(options, ...names, "idempotencyKey");
  checkKey(options);
  return { ...options, canAsk: true };
}

/**
 * Calls one keyspace of a cluster. It connects with the first call.
 *
 * Each write is resent until its timeout, and takes effect once.
 */
export class Client implements Disposable {
  readonly series: Series;
  readonly #calls: Calls;

  constructor(options: ClientOptions = {}) {
    this.#calls = new Calls(options);
    this.series = new Series(this.#calls);
  }

  /** Ends all calls, watches and local copies. Open leases are no longer renewed. */
  close(): void {
    this.#calls.life.abort(new ClosedError("the client is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async get(key: Data, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    checkCall(options, ...READ);
    return (await this.range(toBuffer(key), options)).pairs[0];
  }

  /** Sets a key, and returns the revision of the change. */
  async put(key: Data, value: Data, options: PutOptions = {}): Promise<bigint> {
    const write = checkWrite(options, "lease", "ttlSeconds");
    const request = { key: toBuffer(key), value: toBuffer(value), lease: options.lease };
    const send = async () => (await this.#calls.send("write", KV.method.put, request, write)).header?.revision ?? 0n;
    if (options.ttlSeconds === undefined) return send();
    if (options.lease) throw new TypeError("give either a lease or ttlSeconds");
    // The caller may reuse its buffers during the grant.
    [request.key, request.value] = [Buffer.from(request.key), Buffer.from(request.value)];
    const granted = grantOnce(this.#calls, { ...options, ttlSeconds: positive("ttlSeconds", options.ttlSeconds) });
    const { ID } = await granted.catch((error) => Promise.reject(keepUnknown(error, options.idempotencyKey)));
    request.lease = ID;
    return send().catch(async (error) => {
      if (error instanceof RejectedError) await revoke(this.#calls, ID, { timeoutMillis: options.timeoutMillis });
      throw error;
    });
  }

  /**
   * Adds to a decimal 64-bit integer exactly once, and returns the sum. It requires ConcordKV.
   *
   * A missing key counts as 0, and an existing key keeps its lease. The errors `NOT_AN_INTEGER`, `INTEGER_OVERFLOW`
   * and `OUT_OF_BOUNDS` change nothing.
   */
  async add(key: Data, delta: bigint | number, options: AddOptions & WriteOptions = {}): Promise<bigint> {
    const write = checkWrite(options, ...ADD_OPTIONS);
    return commitAdd(this.#calls, toAddition(key, delta, options), write);
  }

  /** Reads keys as of one point in time, also across shards. Returns one result for each, in their order. */
  async getMany(keys: Iterable<Data>, options: CallOptions = {}): Promise<(KeyValue | undefined)[]> {
    checkCall(options);
    return getMany(this.#calls, keys, options);
  }

  /**
   * Sends independent puts concurrently. Returns their revisions, or throws a `PutManyError` with all results, also
   * after an abort. The timeout applies to each put. The puts of one key apply in their order, so none follows an
   * unknown outcome.
   */
  async putMany(pairs: Iterable<readonly [Data, Data]>, options: PutManyOptions = {}): Promise<bigint[]> {
    checkCall(options, "lease");
    return putMany(this.#calls, pairs, options);
  }

  /** Deletes a key or a range, and returns the number of keys. */
  async delete(keys: Keys, options: WriteOptions = {}): Promise<number> {
    const write = checkWrite(options);
    return Number((await this.#calls.send("write", KV.method.deleteRange, toRange(keys), write)).deleted);
  }

  async count(keys: Keys, options: CallOptions = {}): Promise<number> {
    checkCall(options);
    return (await readPage(this.#calls, { ...toRange(keys), countOnly: true }, options)).count;
  }

  /** Reads a range in one request. */
  async range(keys: Keys, options: ReadOptions & { limit?: number; descending?: boolean } = {}): Promise<Page> {
    checkCall(options, ...READ, "limit", "descending");
    const { revision, keysOnly, serializable, limit = 0 } = options;
    const sortOrder = options.descending ? Order.DESCEND : Order.NONE;
    const request = { ...toRange(keys), revision, keysOnly, serializable, sortOrder, limit: BigInt(limit) };
    return readPage(this.#calls, request, options);
  }

  /** Yields a range page by page, as of one revision. Across shards, only a `snapshot` is consistent. */
  async *scan(keys: KeyRange, options: ScanOptions = {}): AsyncGenerator<KeyValue> {
    checkCall(options, ...READ, "pageSize", "snapshot");
    for await (const page of readPages(this.#calls, toRange(keys), options, options.pageSize ?? 1000))
      yield* page.pairs;
  }

  /** Returns a cursor for one point in time in all shards: for `snapshot` of a scan, then `after` of a watch. */
  async snapshot(keys: KeyRange, options: CallOptions = {}): Promise<string> {
    checkCall(options);
    return takeSnapshot(this.#calls, toRange(keys), options);
  }

  /** Executes all operations at once, if all conditions hold. */
  async batch(operations: readonly Operation[], options: BatchOptions = {}): Promise<BatchResult> {
    return execute(this.#calls, operations, checkWrite(options, "when", "otherwise"));
  }

  /** Runs `block` and commits its writes. It runs again if its reads have changed: give it no other effects. */
  async transact<T>(block: (tx: Transaction) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    checkCall(options, "totalTimeoutMillis", "idempotencyKey");
    const choose = async (given: CallOptions) =>
      options.idempotencyKey !== undefined || (await this.#calls.sharded(given))
        ? new StoreProtocol(this.#calls, given)
        : new RevisionProtocol(this.#calls, given, this.#calls.router.members[0]?.takesCommits);
    return transact(this.#calls, choose, options, (keyspace) => block(keyspace("")));
  }

  /** As {@link transact}, over all keyspaces that permit transactions. */
  async transactAcross<T>(block: (keyspace: InKeyspace) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    checkCall(options, "priority", "totalTimeoutMillis", "idempotencyKey");
    return transact(this.#calls, (given) => new StoreProtocol(this.#calls, given), options, block);
  }

  /** Resolves when a member has registered the watch. The signal ends the whole watch. */
  async watch(keys: Keys, options: WatchOptions = {}): Promise<Watch> {
    checkCall(options, "after", "previous");
    return Watch.open(this.#calls, toRange(keys), options);
  }

  /** Loads a range into memory, and follows its changes. The signal limits only the opening. */
  async localCopy(keys: KeyRange, options: LocalCopyOptions = {}): Promise<LocalCopy> {
    checkCall(options, "maxBytes");
    if (!keys?.rangeEnd) throw new TypeError('a local copy needs a range, such as prefix("config/")');
    return LocalCopy.open(this.#calls, keys, options);
  }

  /** Grants a lease, and renews it. */
  async lease(options: LeaseOptions = {}): Promise<Lease> {
    checkCall(options, "ttlSeconds");
    return grant(this.#calls, options);
  }

  /**
   * Waits for a lock, which is not reentrant. The signal and `timeoutMillis` limit only the wait, which has no limit
   * without them. After `timeoutMillis`, the call fails with an `OverdueError`; 0 is a try.
   */
  lock(name: string, options: LeaseOptions = {}): Promise<Lock> {
    return this.campaign(name, "", options);
  }

  /** Takes a lock if it is free. */
  async tryLock(name: string, options: LeaseOptions = {}): Promise<Lock | undefined> {
    checkCall(options, "ttlSeconds");
    return tryAcquire(this.#calls, name, "", options);
  }

  /** Waits until this candidate leads the election, with the limits of {@link lock}. Observers see `value`. */
  async campaign(name: string, value: Data, options: LeaseOptions = {}): Promise<Lock> {
    checkCall(options, "ttlSeconds");
    return acquire(this.#calls, name, value, options);
  }

  async leader(name: string, options: CallOptions = {}): Promise<KeyValue | undefined> {
    checkCall(options);
    await checkName(this.#calls, name, options);
    return (await readQueue(this.#calls, name, options)).pairs[0];
  }

  /** Yields the leader and each new leader or value, until the signal ends it. It omits those replaced meanwhile. */
  observe(name: string, options: CallOptions = {}): AsyncGenerator<KeyValue> {
    return observe(this.#calls, name, options);
  }

  index(name: string): Index {
    return new Index(this.#calls, name);
  }

  /** Only a client of `default` creates, lists and drops keyspaces. */
  async createKeyspace(name: string, options: KeyspaceOptions = {}): Promise<void> {
    checkCall(options, "shards", "partitioning", "replicas", "transactions");
    const { shards, replicas, transactions } = options;
    const partitioning = toPartitioning(options.partitioning ?? "key", shards);
    const request = { name, shards, partitioning, settings: { replicas, transactions } };
    await this.#calls.send("write", Keyspaces.method.create, request, options);
  }

  async createSeriesKeyspace(
    name: string,
    options: CallOptions & { shards?: number; retentionMillis?: number } = {},
  ): Promise<void> {
    checkCall(options, "shards", "retentionMillis");
    const settings = { retentionMillis: BigInt(Math.ceil(options.retentionMillis ?? 0)) };
    await this.#calls.send("write", SeriesService.method.create, { name, shards: options.shards, settings }, options);
  }

  async keyspaces(options: CallOptions = {}): Promise<Keyspace[]> {
    checkCall(options);
    return (await this.#calls.send("read", Keyspaces.method.list, {}, options)).keyspaces;
  }

  async dropKeyspace(name: string, options: CallOptions = {}): Promise<void> {
    checkCall(options);
    await this.#calls.send("write", Keyspaces.method.drop, { name }, options);
  }

  /** Calls any method of `@concordkv/client/proto/*`. It counts as a write unless it is `repeatable`. */
  async call<M extends DescMethod>(
    method: M,
    request: Input<M>,
    options: CallOptions & { repeatable?: boolean } = {},
  ): Promise<Output<M>> {
    checkCall(options, "repeatable");
    return this.#calls.send(options.repeatable ? "read" : "write", method, request, { ...options, canAsk: true });
  }

  /** Calls a method that only reads and has several answers. The timeout applies to each of them. */
  async *stream<M extends DescMethod>(
    method: M,
    request: Input<M>,
    options: CallOptions = {},
  ): AsyncGenerator<Output<M>> {
    checkCall(options);
    yield* this.#calls.stream(method, request, options);
  }
}
