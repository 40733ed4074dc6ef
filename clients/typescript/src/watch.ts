import { create } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { backoff } from "./backoff.js";
import { type Calls, refusesToken } from "./calls.js";
import { Cursor, parseCursor } from "./cursor.js";
import {
  CompactedError,
  type ConcordError,
  ForeignCursorError,
  isTemporary,
  isUnclear,
  OverdueError,
  RejectedError,
  UnreachableError,
} from "./errors.js";
import { History } from "./history.js";
import { type KeyRange, KeyValue } from "./keys.js";
import { historyOf } from "./member.js";
import { type CallOptions, checkCall } from "./options.js";
import { WatchRangeRequestSchema } from "./proto/concord/store_pb.js";
import { type Event, Event_EventType } from "./proto/etcd/kv_pb.js";
import { WatchCreateRequestSchema, type WatchResponse } from "./proto/etcd/rpc_pb.js";
import { withRestartAdvice } from "./texts.js";
import { Notifier, notNegative, onAbort, type Scope, sleep } from "./waiting.js";
import type { WatchCall, WatchMessage, WatchRequest } from "./watch-streams.js";

const CLOSED = Symbol("the watch is closed");
const MAX_UNREAD_BYTES = 4 << 20;
/** The memory of a decoded list beyond its encoded size. */
const LIST_BYTES = 1024;

const forgotten = new FinalizationRegistry<Scope>((life) => life.abort(CLOSED));

export interface WatchOptions extends CallOptions {
  /** A revision, or the cursor of a snapshot or a watch. By default, the watch begins with its opening. */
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

/**
 * Yields lists of events with complete revisions. It continues at another member, and misses or repeats none.
 *
 * It also ends when the garbage collector finds that the program has no reference to it.
 */
export class Watch implements AsyncIterable<WatchEvent[]>, Disposable {
  readonly #receiver: Receiver;
  #endReported = false;

  private constructor(receiver: Receiver) {
    this.#receiver = receiver;
    forgotten.register(this, receiver.life);
  }

  /** @param onInterruption is called when an interruption begins or ends */
  static async open(calls: Calls, keys: KeyRange, options: WatchOptions, onInterruption?: () => void): Promise<Watch> {
    return new Watch(await new Receiver(calls, keys, options, onInterruption).start());
  }

  /** The position behind the last list. The option `after` continues there, also in another process. */
  get cursor(): string {
    return String(this.#receiver.cursor);
  }

  /** The reason why no member serves the watch at the moment. */
  get interruption(): ConcordError | undefined {
    return this.#receiver.interruption;
  }

  /**
   * Waits for the next list, by default without a limit. It is empty if the watch has ended. After `timeoutMillis`,
   * the read fails with an `OverdueError`. This limit and the signal end only the read, and lose no event.
   */
  async read(options: CallOptions = {}): Promise<WatchEvent[]> {
    checkCall(options);
    const limit = options.timeoutMillis === undefined ? Infinity : notNegative("timeoutMillis", options.timeoutMillis);
    const [deadline, { life, arrived }] = [performance.now() + limit, this.#receiver];
    while (!life.signal.aborted) {
      options.signal?.throwIfAborted();
      const events = this.#receiver.take();
      if (events) return events.map(toEvent);
      if (performance.now() >= deadline) throw new OverdueError(`no event came within ${limit} ms`);
      await arrived.wait(deadline - performance.now(), options.signal);
    }
    if (life.signal.reason === CLOSED || this.#endReported) return [];
    this.#endReported = true;
    throw life.signal.reason;
  }

  /** Leaving the loop closes the watch. */
  async *[Symbol.asyncIterator](): AsyncIterator<WatchEvent[]> {
    try {
      for (let events = await this.read(); events.length > 0; events = await this.read()) yield events;
    } finally {
      this.close();
    }
  }

  /** Ends the iteration, also for a waiting reader. */
  close(): void {
    this.#receiver.life.abort(CLOSED);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/**
 * Receives the events of a watch ahead of its reader, and resumes the watch whenever its stream ends. So a busy reader
 * does not let a compaction overtake its watch. With too many unread events, it ends the watch at the member, and
 * resumes when the reader has taken half of them. It has no reference to its {@link Watch}.
 */
class Receiver {
  interruption?: ConcordError;
  readonly life: Scope;
  readonly arrived = new Notifier();
  /** The position of the reader. */
  readonly cursor: Cursor;
  readonly #received = new Cursor();
  readonly #options: WatchOptions;
  readonly #history: History;
  readonly #taken = new Notifier();
  readonly #unread: { events: Event[]; progress: Cursor; bytes: number }[] = [];
  #unreadBytes = 0;
  #incompleteBytes = 0;
  #retries = 0;
  #attempted = performance.now();
  #fragments: Event[][] = [];
  #call?: WatchCall;

  constructor(
    private readonly calls: Calls,
    private readonly keys: KeyRange,
    options: WatchOptions,
    private readonly onInterruption?: () => void,
  ) {
    this.cursor = options.after === undefined ? new Cursor() : parseCursor(String(options.after));
    this.#received.advance(this.cursor);
    this.#history = new History(this.cursor.history);
    this.life = calls.scope(options);
    this.#options = { ...options, signal: this.life.signal };
    onAbort(this.life.signal, () => {
      this.#disconnect();
      this.#unread.length = this.#unreadBytes = 0;
      this.arrived.notify();
      this.#taken.notify();
    });
  }

  async start(): Promise<this> {
    try {
      this.#history.sharded = await this.calls.sharded(this.#options);
      // Unlike a revision, a cursor cannot be in the future.
      const reached = typeof this.#options.after === "string" ? this.cursor.nextRevision - 1n : 0n;
      if (reached > 0n) await this.#history.verify(this.calls, this.keys.key, this.#options, reached);
      await this.#locate();
      await this.#connect();
    } catch (error) {
      this.life.abort(CLOSED);
      throw error;
    }
    this.#resume();
    return this;
  }

  take(): Event[] | undefined {
    const list = this.#unread.shift();
    if (!list) return undefined;
    this.cursor.advance(list.progress);
    this.#unreadBytes -= list.bytes;
    this.#taken.notify();
    return list.events;
  }

  readonly #resume = () => {
    this.#follow().catch((error) => this.#pause(0).then(() => this.life.abort(error)));
  };

  /** Returns when the call is idle, so that an idle watch keeps no suspended function in memory. */
  async #follow(): Promise<void> {
    for (let call = this.#call; ; call = this.#call) {
      this.life.signal.throwIfAborted();
      if (!call) {
        await this.#findMember();
      } else if (!call.ready) {
        call.onChange = this.#resume; // first, since the observer of the interruption may close the watch
        return this.#interrupt(call.stream.interruption);
      } else if (this.#unreadBytes > MAX_UNREAD_BYTES) {
        await this.#pause(MAX_UNREAD_BYTES / 2);
      } else {
        this.#receive(call);
      }
    }
  }

  /** Ends the watch at the member, and waits until at most these bytes are unread. */
  async #pause(bytes: number): Promise<void> {
    this.#disconnect();
    while (this.#unreadBytes > bytes) await this.#taken.wait();
  }

  #interrupt(reason: ConcordError | undefined): void {
    const changed = !reason !== !this.interruption;
    this.interruption = reason;
    if (changed) this.onInterruption?.();
  }

  /** The cursor of the reader gets the progress with the last unread list. */
  #advance(progress: Cursor, events: Event[] = []): void {
    this.#received.advance(progress);
    if (events.length > 0) {
      const bytes = this.#incompleteBytes + LIST_BYTES;
      this.#unread.push({ events, progress, bytes });
      this.#unreadBytes += bytes;
      this.arrived.notify();
    } else {
      (this.#unread.at(-1)?.progress ?? this.cursor).advance(progress);
    }
    this.#incompleteBytes = 0;
  }

  /** Turns the revision of a range in one shard into a position, which stays valid after a split. */
  async #locate(): Promise<void> {
    const { nextRevision } = this.cursor;
    if (!nextRevision || !this.#history.sharded || this.keys.rangeEnd.length === 0) return;
    const call = await this.#openShards();
    const first = call.peek();
    const [only, ...others] = "cursor" in first ? first.cursor : [];
    call.close();
    // Members reject a revision for several shards.
    if (only && others.length === 0) this.#advance(new Cursor(0n, [{ ...only, revision: nextRevision - 1n || 1n }]));
  }

  #open(request: WatchRequest): Promise<WatchCall> {
    return this.calls.watch(request, this.#options, this.life.signal, requireActive, this.#retries > 0);
  }

  #openShards(): Promise<WatchCall> {
    const request = { range: this.keys, cursor: this.#received.positions, prevKv: this.#options.previous };
    return this.#open(create(WatchRangeRequestSchema, request)).catch((error) => {
      if (error instanceof CompactedError) throw compacted(error.message, error.errorName);
      if (!(error instanceof RejectedError) || error.code !== status.OUT_OF_RANGE) throw error;
      throw new ForeignCursorError(withRestartAdvice(error.reason), error.code, error.endpoint, "", "FOREIGN_SNAPSHOT");
    });
  }

  /** It leaves the watch without a call if the first answer shows another history. */
  async #connect(): Promise<void> {
    const { positions, nextRevision: startRevision } = this.#received;
    if (positions.length > 0 || (!startRevision && this.#history.sharded)) {
      this.#call = await this.#openShards();
    } else {
      const fields = { startRevision, prevKv: this.#options.previous, progressNotify: true, fragment: true };
      this.#call = await this.#open(create(WatchCreateRequestSchema, { ...this.keys, ...fields }));
    }
    const [first, history] = [this.#call.peek(), historyOf(this.#call.stream.call.headers)];
    const admitted = this.#history.admit(history, "header" in first ? first.header : undefined);
    if (admitted) this.cursor.history = history;
    if (this.life.signal.aborted || !admitted) this.#disconnect();
    else this.#receive(this.#call); // the first answer has the position, and no events
    this.life.signal.throwIfAborted();
  }

  #disconnect(): void {
    this.#call?.close();
    [this.#call, this.#fragments, this.#incompleteBytes] = [undefined, [], 0];
  }

  async #findMember(): Promise<void> {
    const { signal } = this.life;
    const verify = () => this.#history.verify(this.calls, this.keys.key, this.#options);
    await sleep(this.#attempted + backoff(++this.#retries) - performance.now(), signal);
    this.#attempted = performance.now();
    try {
      await this.#connect().catch(async (error) => {
        // A member refuses the cursor of another history without a first answer.
        if (error instanceof RejectedError && this.#history.sharded) await verify();
        throw error;
      });
      if (this.#call) this.#retries = 0;
      else await verify().then(() => this.#interrupt(new UnreachableError("the member lags behind the watch")));
    } catch (error) {
      signal.throwIfAborted();
      if (!isTemporary(error)) throw error;
      this.#interrupt(error);
    }
  }

  #receive(call: WatchCall): void {
    try {
      const { message, bytes } = call.take();
      this.#incompleteBytes += bytes;
      if ("cursor" in message) this.#advance(new Cursor(0n, message.cursor), message.events);
      else this.#accept(message);
      this.#interrupt(undefined);
    } catch (error) {
      if (!(error instanceof RejectedError) || error !== call.failure) throw error;
      if (error.code === status.OUT_OF_RANGE) throw compacted(error.reason, error.errorName);
      if (!isUnclear(error) && !refusesToken(error)) throw error;
      this.#disconnect();
      this.#interrupt(error);
    }
  }

  #accept(message: WatchResponse): void {
    requireActive(message);
    const { header, events, created, fragment } = message;
    const reached = events.at(-1)?.kv?.modRevision ?? header?.revision ?? 0n;
    this.#history.reach(header?.revision);
    this.#history.reach(reached);
    if (events.length > 0) this.#fragments.push(events);
    else if (this.#fragments.length > 0) return;
    if (created) this.#advance(new Cursor(this.#received.nextRevision || reached + 1n));
    else if (!fragment) this.#advance(new Cursor(reached + 1n), this.#fragments.splice(0).flat());
  }
}

function compacted(reason: string, errorName: string | undefined): CompactedError {
  return new CompactedError(withRestartAdvice(reason), { errorName });
}

function requireActive(message: WatchMessage): void {
  if ("cursor" in message) return;
  const { compactRevision, canceled, cancelReason } = message;
  if (compactRevision) {
    const text = `etcdserver: mvcc: required revision has been compacted; the oldest one is ${compactRevision}`;
    throw compacted(text, "COMPACTED");
  }
  if (canceled) throw new RejectedError(cancelReason, status.CANCELLED);
}

function toEvent({ type, kv, prevKv }: Event): WatchEvent {
  const previous = prevKv && new KeyValue(prevKv);
  return { type: type === Event_EventType.PUT ? "put" : "delete", pair: new KeyValue(kv), previous };
}
