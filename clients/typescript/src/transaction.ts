// Optimistic transactions: reads go to the cluster, writes wait for the commit, and a conflict repeats the block.

import { status } from "@grpc/grpc-js";
import { type Condition, compare, execute, missing, type Page, readPage, unchanged } from "./batch.js";
import type { Calls } from "./calls.js";
import type { Lock } from "./coordination.js";
import { CompactedError, ConflictError, LeaseLostError, RejectedError } from "./errors.js";
import { contains, type Data, Entry, identify, type KeyRange, type KeyValue, toBuffer, toRange } from "./keys.js";
import { type CallOptions, checkNames } from "./options.js";
import { sleep } from "./waiting.js";

const MAX_RUNS = 100;
export const MAX_SCANNED_KEYS = 10_000n;

/** The keys of one keyspace in one run of a block. Reads see one point in time, and the own writes. */
export interface Transaction {
  get(key: Data): Promise<Entry | undefined>;
  /** Returns a small range in the order of its keys. */
  scan(keys: KeyRange): Promise<Entry[]>;
  /** Commits only while `lock`, of this keyspace, is held. Otherwise the transaction fails with a `LeaseLostError`. */
  guard(lock: Lock): Promise<void>;
  put(key: Data, value: Data, options?: { lease?: bigint }): void;
  delete(key: Data): void;
}

/** Returns the part of a transaction in a keyspace. The empty name is the keyspace of the client. */
export type InKeyspace = (keyspace: string) => Transaction;

export interface Write {
  keyspace: string;
  key: Buffer;
  /** None: a deletion. */
  value?: Buffer;
  lease?: bigint;
}

export type Found = Pick<Page, "pairs" | "count">;

/** The requests of all runs of one transaction. */
export interface Protocol {
  /** Forgets the reads of the last run, whose writes it gets. */
  prepare(written: Write[]): Promise<void>;
  /** Returns `undefined` after a conflict. */
  read(keyspace: string, keys: KeyRange): Promise<Found | undefined>;
  /** Returns false after a conflict. */
  commit(writes: Write[]): Promise<boolean>;
  end?(): Promise<void>;
}

export async function transact<T>(
  calls: Calls,
  protocol: Protocol,
  block: (keyspace: InKeyspace) => T | Promise<T>,
): Promise<T> {
  let writes: Write[] = [];
  try {
    for (let count = 0; count < MAX_RUNS; count++) {
      if (count > 2) await sleep(Math.random() * Math.min(128, 2 ** count), calls.life.signal);
      await protocol.prepare(writes);
      const run = new Run(protocol);
      const [outcome] = await Promise.allSettled([(async () => block((name) => run.view(name || calls.keyspace)))()]);
      writes = await run.end();
      if (run.outdated) continue;
      if (outcome.status === "rejected") throw outcome.reason;
      await Promise.all(run.guards);
      if (await protocol.commit(writes)) return outcome.value;
    }
    throw new ConflictError(`other clients changed the keys in each of ${MAX_RUNS} runs: use fewer common keys`);
  } finally {
    await protocol.end?.();
  }
}

class Run {
  /** Whether this run cannot succeed, even if its block has caught the error. */
  outdated = false;
  /** A failed one prevents the commit, even if the block has caught its error or has not awaited it. */
  readonly guards: Promise<void>[] = [];
  readonly #reads = new Map<string, Promise<KeyValue[]>>();
  readonly #writes = new Map<string, Write>();
  #lastRead: Promise<unknown> = Promise.resolve();
  #ended = false;

  constructor(private readonly protocol: Protocol) {}

  view(keyspace: string): Transaction {
    const write = (key: Data, value?: Buffer, lease?: bigint) => {
      this.#requireRunning();
      this.#writes.set(identify(toRange(key), keyspace), { keyspace, key: Buffer.from(toBuffer(key)), value, lease });
    };
    return {
      get: async (key) => {
        const single = toRange(toBuffer(key));
        const own = this.#writes.get(identify(single, keyspace));
        return own ? own.value && new Entry(own.key, own.value) : (await this.#read(keyspace, single))[0];
      },
      scan: (keys) => this.#scan(keyspace, toRange(keys)),
      guard: (lock) => {
        const check = this.#requireHeld(keyspace, lock);
        check.catch(() => {}); // the commit reports it
        this.guards.push(check);
        return check;
      },
      put: (key, value, options = {}) => {
        checkNames(options, "lease");
        write(key, Buffer.from(toBuffer(value)), options.lease);
      },
      delete: (key) => write(key),
    };
  }

  /** Waits for reads that the block has left behind, and returns the writes. */
  async end(): Promise<Write[]> {
    this.#ended = true;
    await this.#lastRead;
    return [...this.#writes.values()];
  }

  async #requireHeld(keyspace: string, lock: Lock): Promise<void> {
    if (typeof lock?.fencingToken !== "bigint") throw new TypeError("guard takes the result of lock or campaign");
    const [pair] = await this.#read(keyspace, toRange(lock.key));
    if (pair?.createRevision === lock.fencingToken) return;
    throw new LeaseLostError(`this client does not hold ${lock.key} in the keyspace of the transaction`);
  }

  async #scan(keyspace: string, keys: KeyRange): Promise<Entry[]> {
    const stored = await this.#read(keyspace, keys);
    const entries: Entry[] = stored.filter((entry) => !this.#writes.has(identify(toRange(entry.key), keyspace)));
    for (const own of this.#writes.values()) {
      if (own.value && own.keyspace === keyspace && contains(keys, own.key))
        entries.push(new Entry(own.key, own.value));
    }
    return entries.sort((a, b) => a.key.compare(b.key));
  }

  #read(keyspace: string, keys: KeyRange): Promise<KeyValue[]> {
    this.#requireRunning();
    const id = identify(keys, keyspace);
    let read = this.#reads.get(id);
    if (!read) {
      read = this.#lastRead.then(() => this.#load(keyspace, keys)); // each read builds on the earlier ones
      this.#reads.set(id, read);
      this.#lastRead = read.catch(() => this.#reads.delete(id));
    }
    return read;
  }

  async #load(keyspace: string, keys: KeyRange): Promise<KeyValue[]> {
    const found = !this.outdated && (await this.protocol.read(keyspace, keys));
    if (!found) {
      this.outdated = true;
      throw new ConflictError("another client has changed the keys of this run");
    }
    if (found.count > MAX_SCANNED_KEYS) {
      throw new RangeError(`a transaction scans at most ${MAX_SCANNED_KEYS} keys at once, not ${found.count}`);
    }
    return found.pairs;
  }

  #requireRunning(): void {
    if (this.#ended) throw new Error("this run of the transaction has ended: use it only inside its block");
  }
}

/** A transaction with the calls of etcd: it reads at one revision, and commits by a batch with conditions. */
export class RevisionProtocol implements Protocol {
  #revision = 0n;
  #conditions: Condition[] = [];

  constructor(
    private readonly calls: Calls,
    private readonly options: CallOptions,
  ) {}

  async prepare(): Promise<void> {
    this.#revision = 0n;
    this.#conditions = [];
  }

  async read(_: string, keys: KeyRange): Promise<Found | undefined> {
    const request = { ...keys, revision: this.#revision, limit: MAX_SCANNED_KEYS };
    const page = await this.calls
      .outlastOverload(this.options, (options) => readPage(this.calls, request, options))
      .catch((error) => {
        if (!(error instanceof CompactedError)) throw error;
      });
    if (!page) return undefined;
    // In a sharded keyspace, the next key can be in a shard with other revisions.
    if (await this.calls.sharded(this.options)) {
      const reason = "a sharded keyspace has replaced the one that this client knew: repeat the transaction";
      throw new RejectedError(reason, status.ABORTED, "", "", "KEYSPACE_IS_SHARDED");
    }
    this.#revision ||= page.revision;
    this.#conditions.push(...page.pairs.map(unchanged)); // the comparison of a range misses deletions
    if (page.pairs.length === 0) this.#conditions.push(missing(keys));
    else if (keys.rangeEnd.length > 0) this.#conditions.push(compare(keys, "modRevision", "<", this.#revision + 1n));
    return page;
  }

  async commit(writes: Write[]): Promise<boolean> {
    if (writes.length === 0) return true;
    const operations = writes.map(({ key, value, lease }) => (value ? { put: key, value, lease } : { delete: key }));
    const send = (options: CallOptions) => execute(this.calls, operations, { ...options, when: this.#conditions });
    return (await this.calls.outlastOverload(this.options, send)).succeeded;
  }
}
