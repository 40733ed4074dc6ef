import type { DescMethod } from "@bufbuild/protobuf";
import { type BatchOptions, type BatchResult, execute, type Operation, type Page, readPage } from "./batch.js";
import { Calls, type Input, type Output } from "./calls.js";
import { acquire, BUSY, type Lock, observe, readQueue } from "./coordination.js";
import { ClosedError } from "./errors.js";
import { type Data, type KeyRange, type Keys, type KeyValue, toBuffer, toRange, ZERO } from "./keys.js";
import { grant, type Lease, type LeaseOptions } from "./lease.js";
import type { CallOptions, ClientOptions } from "./options.js";
import { type Keyspace, Keyspaces } from "./proto/concord/keyspaces_pb.js";
import { Series as SeriesService } from "./proto/concord/series_pb.js";
import { KV, RangeRequest_SortOrder as Order } from "./proto/etcd/rpc_pb.js";
import { Index } from "./search.js";
import { Series } from "./series.js";
import { StoreProtocol, type TransactOptions } from "./store.js";
import { type InKeyspace, RevisionProtocol, type Transaction, transact } from "./transaction.js";
import { Watch, type WatchOptions } from "./watch.js";

export interface ReadOptions extends CallOptions {
  revision?: bigint;
  keysOnly?: boolean;
  /** Such a read needs no leader, and may be stale. */
  serializable?: boolean;
}

/** Calls one keyspace of a cluster. It connects with the first call. */
export class Client implements Disposable {
  readonly series: Series;
  readonly #calls: Calls;

  constructor(options: ClientOptions = {}) {
    this.#calls = new Calls(options);
    this.series = new Series(this.#calls);
  }

  /** Ends all calls and watches. Open leases are no longer renewed. */
  close(): void {
    this.#calls.life.abort(new ClosedError("the client is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async get(key: Data, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    return (await this.range(toBuffer(key), options)).pairs[0];
  }

  /** Sets a key, and returns the revision of the change. */
  async put(key: Data, value: Data, options: CallOptions & { lease?: bigint } = {}): Promise<bigint> {
    const request = { key: toBuffer(key), value: toBuffer(value), lease: options.lease };
    return (await this.#calls.send("write", KV.method.put, request, options)).header?.revision ?? 0n;
  }

  /** Deletes a key or a range, and returns the number of keys. */
  async delete(keys: Keys, options: CallOptions = {}): Promise<number> {
    return Number((await this.#calls.send("write", KV.method.deleteRange, toRange(keys), options)).deleted);
  }

  async count(keys: Keys, options: CallOptions = {}): Promise<number> {
    return (await readPage(this.#calls, { ...toRange(keys), countOnly: true }, options)).count;
  }

  /** Reads a range in one request. */
  async range(keys: Keys, options: ReadOptions & { limit?: number; descending?: boolean } = {}): Promise<Page> {
    const { revision, keysOnly, serializable, limit = 0 } = options;
    const sortOrder = options.descending ? Order.DESCEND : Order.NONE;
    const request = { ...toRange(keys), revision, keysOnly, serializable, sortOrder, limit: BigInt(limit) };
    return readPage(this.#calls, request, options);
  }

  /** Yields a range page by page, as of one revision. In a sharded keyspace, each page shows the latest state. */
  async *scan(keys: KeyRange, options: ReadOptions & { pageSize?: number } = {}): AsyncGenerator<KeyValue> {
    const read = { ...options, limit: options.pageSize ?? 1000, descending: false };
    for (let rest = keys; ; ) {
      const page = await this.range(rest, read);
      yield* page.pairs;
      const last = page.pairs.at(-1);
      if (!page.more || !last) return;
      rest = { ...keys, key: Buffer.concat([last.key, ZERO]) };
      if (!read.revision && !(await this.#calls.sharded(options))) read.revision = page.revision;
    }
  }

  /** Executes all operations at once, if all conditions hold. */
  batch(operations: readonly Operation[], options: BatchOptions = {}): Promise<BatchResult> {
    return execute(this.#calls, operations, options);
  }

  /** Runs `block` and commits its writes. It runs again if its reads have changed: give it no other effects. */
  async transact<T>(block: (tx: Transaction) => T | Promise<T>, options: CallOptions = {}): Promise<T> {
    const Protocol = (await this.#calls.sharded(options)) ? StoreProtocol : RevisionProtocol;
    return transact(this.#calls, new Protocol(this.#calls, options), (keyspace) => block(keyspace("")));
  }

  /** As {@link transact}, over all keyspaces that permit transactions. */
  async transactAcross<T>(block: (keyspace: InKeyspace) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    return transact(this.#calls, new StoreProtocol(this.#calls, options), block);
  }

  /** Resolves when a member has registered the watch. The signal ends the whole watch. */
  async watch(keys: Keys, options: WatchOptions = {}): Promise<Watch> {
    return Watch.open(this.#calls, toRange(keys), options);
  }

  /** Grants a lease, and renews it. */
  lease(options: LeaseOptions = {}): Promise<Lease> {
    return grant(this.#calls, options);
  }

  /** Waits for a lock, which is not reentrant. The signal limits only the wait. */
  lock(name: string, options: LeaseOptions = {}): Promise<Lock> {
    return this.campaign(name, "", options);
  }

  /** Takes a lock if it is free. */
  tryLock(name: string, options: LeaseOptions = {}): Promise<Lock | undefined> {
    return acquire(this.#calls, name, "", false, options).catch((error) =>
      error === BUSY ? undefined : Promise.reject(error),
    );
  }

  /** Waits until this candidate leads the election. Observers see `value`. */
  campaign(name: string, value: Data, options: LeaseOptions = {}): Promise<Lock> {
    return acquire(this.#calls, name, value, true, options);
  }

  async leader(name: string, options: CallOptions = {}): Promise<KeyValue | undefined> {
    return (await readQueue(this.#calls, name, options)).pairs[0];
  }

  /** Yields the leader, and then each new leader or value. It omits those that were replaced meanwhile. */
  observe(name: string, options: CallOptions = {}): AsyncGenerator<KeyValue> {
    return observe(this.#calls, name, options);
  }

  index(name: string): Index {
    return new Index(this.#calls, name);
  }

  /** Only a client of `default` creates, lists and drops keyspaces. */
  async createKeyspace(
    name: string,
    options: CallOptions & { shards?: number; transactions?: boolean } = {},
  ): Promise<void> {
    const { shards, transactions } = options;
    await this.call(Keyspaces.method.create, { name, shards, settings: { transactions } }, options);
  }

  async createSeriesKeyspace(
    name: string,
    options: CallOptions & { shards?: number; retentionMillis?: number } = {},
  ): Promise<void> {
    const settings = { retentionMillis: BigInt(Math.ceil(options.retentionMillis ?? 0)) };
    await this.call(SeriesService.method.create, { name, shards: options.shards, settings }, options);
  }

  async keyspaces(options: CallOptions = {}): Promise<Keyspace[]> {
    return (await this.#calls.send("read", Keyspaces.method.list, {}, options)).keyspaces;
  }

  async dropKeyspace(name: string, options: CallOptions = {}): Promise<void> {
    await this.call(Keyspaces.method.drop, { name }, options);
  }

  /** Calls any method of `@concordkv/client/proto/*`. It counts as a write unless it is `repeatable`. */
  call<M extends DescMethod>(
    method: M,
    request: Input<M>,
    options: CallOptions & { repeatable?: boolean } = {},
  ): Promise<Output<M>> {
    return this.#calls.send(options.repeatable ? "read" : "write", method, request, options);
  }

  /** Calls a method that only reads and has several answers. The timeout applies to each of them. */
  stream<M extends DescMethod>(method: M, request: Input<M>, options: CallOptions = {}): AsyncGenerator<Output<M>> {
    return this.#calls.stream(method, request, options);
  }
}
