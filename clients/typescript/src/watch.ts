import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { type Calls, refusesToken } from "./calls.js";
import { CompactedError, type ConcordError, isTemporary, isUnclear, RejectedError } from "./errors.js";
import { type KeyRange, KeyValue, toBuffer } from "./keys.js";
import type { Stream } from "./member.js";
import type { CallOptions } from "./options.js";
import {
  Store,
  type WatchPosition,
  WatchRangeRequestSchema,
  type WatchRangeResponse,
} from "./proto/concord/store_pb.js";
import { type Event, Event_EventType } from "./proto/etcd/kv_pb.js";
import { Watch as Watches, type WatchResponse } from "./proto/etcd/rpc_pb.js";
import { COMPACTED } from "./router.js";
import { type Scope, sleep } from "./waiting.js";

/** The time without a message after which the member is checked. */
const QUIET_MILLIS = 3000;
const PATIENCE_MILLIS = 1000;
const PAUSE_MILLIS = 100;
const SHARDS = "shards:";
const CLOSED = Symbol("the watch is closed");

export interface WatchOptions extends CallOptions {
  /** A revision, or the cursor of a watch. By default, the watch begins with its opening. */
  after?: bigint | string;
  /** Whether events have the pair before the change. */
  previous?: boolean;
}

export interface WatchEvent {
  type: "put" | "delete";
  /** After a deletion, it has only the key and `modRevision`. */
  pair: KeyValue;
  previous: KeyValue | undefined;
}

/** Yields lists of events with complete revisions. It continues at another member, and misses or repeats none. */
export class Watch implements AsyncIterable<WatchEvent[]>, Disposable {
  /** The reason why no member serves the watch at the moment. */
  interruption?: ConcordError;
  readonly #calls: Calls;
  readonly #keys: KeyRange;
  readonly #options: WatchOptions;
  readonly #life: Scope;
  readonly #lists = this.#follow();
  readonly #positions = new Map<string, WatchPosition>();
  #nextRevision = 0n;
  #fragments: Event[][] = [];
  #stream?: Stream<WatchResponse> | Stream<WatchRangeResponse>;

  private constructor(calls: Calls, keys: KeyRange, options: WatchOptions) {
    if (options.after !== undefined) this.#restore(String(options.after));
    this.#calls = calls;
    this.#keys = keys;
    this.#options = options;
    this.#life = calls.scope(options);
  }

  static async open(calls: Calls, keys: KeyRange, options: WatchOptions): Promise<Watch> {
    const watch = new Watch(calls, keys, options);
    await watch.#connect().catch((error) => {
      watch.close();
      throw error;
    });
    return watch;
  }

  /** The position behind the last list. The option `after` continues there, also in another process. */
  get cursor(): string {
    if (this.#positions.size === 0) return String(this.#nextRevision - 1n);
    const message = create(WatchRangeRequestSchema, { cursor: [...this.#positions.values()] });
    return SHARDS + toBuffer(toBinary(WatchRangeRequestSchema, message)).toString("base64");
  }

  /** Waits for the next list. It is empty if the watch has ended. */
  async read(): Promise<WatchEvent[]> {
    return (await this.#lists.next()).value ?? [];
  }

  /** Leaving the loop closes the watch. */
  [Symbol.asyncIterator](): AsyncIterator<WatchEvent[]> {
    return this.#lists;
  }

  /** Ends the iteration, also for a waiting reader. */
  close(): void {
    this.#life.abort(CLOSED);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async *#follow(): AsyncGenerator<WatchEvent[], undefined> {
    try {
      for (;;) {
        if (this.#stream && (await this.#stream.ready(QUIET_MILLIS, this.#life.signal))) {
          const events = await this.#receive();
          if (events.length > 0) yield events.map(toEvent);
        } else {
          await this.#findMember();
        }
      }
    } catch (error) {
      if (error !== CLOSED) throw error;
    } finally {
      this.close();
    }
  }

  #restore(cursor: string): void {
    let cause: unknown;
    try {
      if (/^\d+$/.test(cursor)) this.#nextRevision = BigInt(cursor) + 1n;
      if (cursor.startsWith(SHARDS)) {
        this.#advance(fromBinary(WatchRangeRequestSchema, Buffer.from(cursor.slice(SHARDS.length), "base64")).cursor);
      }
    } catch (error) {
      cause = error;
    }
    if (!this.#nextRevision && this.#positions.size === 0) {
      throw new RangeError(`after is "${cursor}": give a revision, or the cursor of a watch`, { cause });
    }
  }

  #advance(positions: WatchPosition[]): void {
    for (const position of positions) this.#positions.set(position.from.join(), position);
  }

  async #connect(): Promise<void> {
    const [options, { signal }, prevKv] = [this.#options, this.#life, this.#options.previous];
    if (this.#positions.size > 0 || (!this.#nextRevision && (await this.#calls.sharded(options)))) {
      const request = { range: this.#keys, cursor: [...this.#positions.values()], prevKv };
      this.#stream = await this.#calls.open(Store.method.watch, request, options, signal);
    } else {
      const value = { ...this.#keys, startRevision: this.#nextRevision, prevKv, progressNotify: true, fragment: true };
      const requestUnion = { case: "createRequest", value } as const;
      this.#stream = await this.#calls.open(Watches.method.watch, { requestUnion }, options, signal, requireActive);
    }
    await this.#receive(); // the first answer has the position, and no events
  }

  #disconnect(): void {
    this.#stream?.close();
    this.#stream = undefined;
    this.#fragments = [];
  }

  /** Leaves a silent member, and connects if there is no stream. */
  async #findMember(): Promise<void> {
    const [{ router }, { signal }] = [this.#calls, this.#life];
    try {
      if (this.#stream) {
        const limits = { deadline: performance.now() + QUIET_MILLIS, signal };
        const found = await router.find(router.withFirst(this.#stream.member), limits, true, PATIENCE_MILLIS);
        if (found !== this.#stream.member) {
          router.members = router.withFirst(found);
          this.#disconnect();
        }
      }
      if (!this.#stream) {
        await sleep(PAUSE_MILLIS, signal);
        await this.#connect();
      }
      this.interruption = undefined;
    } catch (error) {
      signal.throwIfAborted();
      if (!isTemporary(error)) throw error;
      this.interruption = error;
    }
  }

  async #receive(): Promise<Event[]> {
    const message = await this.#stream?.take().catch((error: RejectedError) => {
      if (error.code === status.OUT_OF_RANGE) throw new CompactedError(error.reason);
      if (!isUnclear(error) && !refusesToken(error)) throw error;
      this.interruption = error;
    });
    if (!message) {
      this.#disconnect();
      return [];
    }
    if (!("cursor" in message)) return this.#accept(message);
    this.#advance(message.cursor);
    return message.events;
  }

  #accept(message: WatchResponse): Event[] {
    requireActive(message);
    const present = message.header?.revision ?? 0n;
    if (message.created) {
      this.#nextRevision ||= present + 1n;
      return [];
    }
    if (message.events.length > 0) this.#fragments.push(message.events);
    else if (this.#fragments.length > 0) return [];
    if (message.fragment) return [];
    const events = this.#fragments.splice(0).flat();
    const reached = events.at(-1)?.kv?.modRevision ?? present;
    if (reached >= this.#nextRevision) this.#nextRevision = reached + 1n;
    return events;
  }
}

function requireActive(message: WatchResponse): void {
  if (message.compactRevision) throw new CompactedError(`${COMPACTED}; the oldest one is ${message.compactRevision}`);
  if (message.canceled) throw new RejectedError(message.cancelReason, status.CANCELLED);
}

function toEvent({ type, kv, prevKv }: Event): WatchEvent {
  const previous = prevKv && new KeyValue(prevKv);
  return { type: type === Event_EventType.PUT ? "put" : "delete", pair: new KeyValue(kv), previous };
}
