import { create } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { jitter } from "./backoff.js";
import { readPages, takeSnapshot } from "./batch.js";
import type { Calls } from "./calls.js";
import { ClosedError, CompactedError, RejectedError } from "./errors.js";
import { type Data, type KeyRange, KeyValue, toBuffer } from "./keys.js";
import type { CallOptions } from "./options.js";
import { KeyValueSchema } from "./proto/etcd/kv_pb.js";
import { onAbort, positive, Scope, sleep } from "./waiting.js";
import { Watch, type WatchEvent } from "./watch.js";

const DEFAULT_MAX_BYTES = 64 * 2 ** 20;
const MIN_PAUSE_MILLIS = 100;
const MAX_PAUSE_MILLIS = 5000;
/** A compaction can end the scan of an opening. */
const MAX_OPENINGS = 3;

export interface LocalCopyOptions extends CallOptions {
  /** The limit of all keys and values; 64 MiB by default. */
  maxBytes?: number;
}

/** Gets the changes that a copy has just applied. The list is empty if only `stale` has changed. */
export type CopyListener = (changes: readonly WatchEvent[]) => unknown;

/**
 * All pairs of a range in memory. A watch keeps them up to date.
 *
 * In a sharded keyspace, a load takes a snapshot, opens the watch after it, and scans it. Otherwise, and if the members
 * have no snapshots, it opens the watch, scans the range, and skips the events that the scan has shown.
 */
export class LocalCopy implements Disposable {
  readonly #calls: Calls;
  readonly #keys: KeyRange;
  readonly #maxBytes: number;
  readonly #life: Scope;
  readonly #options: CallOptions;
  readonly #listeners = new Set<CopyListener>();
  /** By the key in Latin-1, whose order is that of the bytes. */
  #pairs = new Map<string, KeyValue>();
  #sorted?: readonly KeyValue[];
  #bytes = 0;
  /** The revision of the scan; 0 in a sharded keyspace. */
  #scanned = 0n;
  #watch?: Watch;
  #failure?: Error;
  #notifiedStale = false;

  private constructor(calls: Calls, keys: KeyRange, options: LocalCopyOptions) {
    this.#maxBytes = positive("maxBytes", options.maxBytes ?? DEFAULT_MAX_BYTES);
    this.#calls = calls;
    this.#keys = keys;
    this.#life = calls.scope({});
    this.#options = { signal: this.#life.signal, timeoutMillis: options.timeoutMillis };
    onAbort(this.#life.signal, () => this.#notify([]));
  }

  static async open(calls: Calls, keys: KeyRange, options: LocalCopyOptions): Promise<LocalCopy> {
    const copy = new LocalCopy(calls, keys, options);
    using opening = new Scope(options.signal);
    const keep = onAbort(opening.signal, () => copy.#life.abort(opening.signal.reason));
    for (let attempt = 1; ; attempt++) {
      try {
        const watch = await copy.#load();
        keep();
        copy.#follow(watch).catch((error) => copy.#life.abort(error));
        return copy;
      } catch (error) {
        if (!(error instanceof CompactedError) || attempt === MAX_OPENINGS) throw error;
      }
    }
  }

  get(key: Data): KeyValue | undefined {
    return this.#pairs.get(toBuffer(key).toString("latin1"));
  }

  /** Returns all pairs in the order of their keys. Later changes do not alter the list. */
  pairs(): readonly KeyValue[] {
    this.#sorted ??= Object.freeze([...this.#pairs].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, pair]) => pair));
    return this.#sorted;
  }

  /** Whether the copy does not follow the cluster at the moment. It keeps its last pairs. */
  get stale(): boolean {
    return this.staleReason !== undefined;
  }

  get staleReason(): Error | undefined {
    return this.#life.signal.reason ?? this.#failure ?? this.#watch?.interruption;
  }

  /** Adds a listener, and returns the function that removes it. Its errors become warnings of the process. */
  onChange(listener: CopyListener): () => void {
    if (typeof listener !== "function") throw new TypeError(`a listener is a function, not ${typeof listener}`);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Ends the watch. The copy stays readable, and is stale. */
  close(): void {
    this.#life.abort(new ClosedError("the local copy is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #follow(first: Watch): Promise<never> {
    let pauseMillis = MIN_PAUSE_MILLIS;
    for (let loaded: Watch | undefined = first; ; loaded = undefined) {
      let followedSince = Infinity;
      try {
        const watch = loaded ?? (await this.#load());
        followedSince = performance.now();
        for await (const events of watch) this.#apply(events);
      } catch (error) {
        this.#failure = error instanceof Error ? error : new Error(String(error));
        this.#notify([]);
      }
      if (performance.now() - followedSince > MAX_PAUSE_MILLIS) pauseMillis = MIN_PAUSE_MILLIS;
      await sleep(jitter(pauseMillis), this.#life.signal);
      pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    }
  }

  /** An ordinary keyspace needs none: its scan shows one revision. */
  async #snapshot(): Promise<string | undefined> {
    if (!(await this.#calls.sharded(this.#options))) return undefined;
    return takeSnapshot(this.#calls, this.#keys, this.#options).catch((error): undefined => {
      if (!(error instanceof RejectedError) || error.code !== status.UNIMPLEMENTED) throw error;
    });
  }

  /** Replaces all pairs at once, and returns the watch of their changes. */
  async #load(): Promise<Watch> {
    const snapshot = await this.#snapshot();
    const watch = await Watch.open(this.#calls, this.#keys, { ...this.#options, after: snapshot }, () =>
      this.#notify([]),
    );
    const pairs = new Map<string, KeyValue>();
    let [bytes, revision] = [0, 0n];
    try {
      for await (const page of readPages(this.#calls, this.#keys, { ...this.#options, snapshot })) {
        if (!snapshot && !(await this.#calls.sharded(this.#options))) revision ||= page.revision;
        for (const pair of page.pairs) {
          bytes += sizeOf(pair);
          this.#requireFit(bytes);
          pairs.set(identify(pair), detach(pair));
        }
      }
      this.#life.signal.throwIfAborted();
    } catch (error) {
      watch.close();
      throw error;
    }
    const changes = this.#listeners.size > 0 ? differences(this.#pairs, pairs) : [];
    [this.#pairs, this.#sorted, this.#bytes, this.#scanned] = [pairs, undefined, bytes, revision];
    [this.#watch, this.#failure] = [watch, undefined];
    this.#notify(changes);
    return watch;
  }

  /** Applies all events, or none if they exceed the limit. */
  #apply(events: WatchEvent[]): void {
    const staged = new Map<string, KeyValue | undefined>();
    const changes: WatchEvent[] = [];
    let bytes = this.#bytes;
    for (const { type, pair } of events) {
      const id = identify(pair);
      const previous = staged.has(id) ? staged.get(id) : this.#pairs.get(id);
      if (pair.modRevision <= this.#scanned) continue;
      if (previous ? pair.modRevision <= previous.modRevision : type === "delete") continue;
      const next = type === "put" ? detach(pair) : undefined;
      bytes += sizeOf(next) - sizeOf(previous);
      staged.set(id, next);
      changes.push({ type, pair: next ?? pair, previous });
    }
    if (changes.length === 0) return;
    this.#requireFit(bytes);
    for (const [id, pair] of staged) {
      if (pair) this.#pairs.set(id, pair);
      else this.#pairs.delete(id);
    }
    [this.#sorted, this.#bytes] = [undefined, bytes];
    this.#notify(changes);
  }

  #requireFit(bytes: number): void {
    if (bytes <= this.#maxBytes) return;
    throw new RangeError(`the keys and values have more than ${this.#maxBytes} bytes: copy less, or raise maxBytes`);
  }

  #notify(changes: readonly WatchEvent[]): void {
    if (changes.length === 0 && this.stale === this.#notifiedStale) return;
    this.#notifiedStale = this.stale;
    for (const listener of [...this.#listeners]) {
      (async () => listener(changes))().catch((error) =>
        process.emitWarning(`a listener of a local copy has failed: ${error?.stack ?? error}`),
      );
    }
  }
}

function differences(old: Map<string, KeyValue>, present: Map<string, KeyValue>): WatchEvent[] {
  const changes: WatchEvent[] = [];
  for (const [id, previous] of old) {
    if (present.has(id)) continue;
    changes.push({ type: "delete", pair: new KeyValue(create(KeyValueSchema, { key: previous.key })), previous });
  }
  for (const [id, pair] of present) {
    const previous = old.get(id);
    // In another history, the same revision can have another value.
    if (previous?.modRevision === pair.modRevision && previous.value.equals(pair.value)) continue;
    changes.push({ type: "put", pair, previous });
  }
  return changes;
}

function identify(pair: KeyValue): string {
  return pair.key.toString("latin1");
}

function sizeOf(pair: KeyValue | undefined): number {
  return pair ? pair.key.length + pair.value.length : 0;
}

/** The buffers of a received pair would keep its whole message in memory. */
function detach(pair: KeyValue): KeyValue {
  return new KeyValue(
    create(KeyValueSchema, { ...pair, key: new Uint8Array(pair.key), value: new Uint8Array(pair.value) }),
  );
}
