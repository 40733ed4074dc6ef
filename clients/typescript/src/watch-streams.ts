// The streams that carry watches. Each watch on them still looks like a call of its own.
//
// A stream never waits for a reader, and ends with its last watch.

import { create, type DescMethod, fromBinary, isMessage, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import type { Duplex } from "./duplex.js";
import { type ConcordError, RejectedError } from "./errors.js";
import { toBuffer } from "./keys.js";
import { type Headers, type Member, pathOf } from "./member.js";
import * as store from "./proto/concord/store_pb.js";
import * as etcd from "./proto/etcd/rpc_pb.js";

export type WatchRequest = etcd.WatchCreateRequest | store.WatchRangeRequest;
export type WatchMessage = etcd.WatchResponse | store.WatchRangeResponse;

const NO_ID = -1n;

export function isRange(request: WatchRequest): request is store.WatchRangeRequest {
  return isMessage(request, store.WatchRangeRequestSchema);
}

/** One watch of a stream. Its one reader takes the messages at once, or closes it. */
export class WatchCall {
  id = NO_ID;
  /** The reason of its end. */
  failure?: RejectedError;
  /** Runs once, in a microtask after the next message, the end, or a change of the stream's `interruption`. */
  onChange?: () => void;
  readonly #buffer: { message: WatchMessage; bytes: number }[] = [];

  constructor(readonly stream: WatchStream) {}

  get ready(): boolean {
    return this.#buffer.length > 0 || Boolean(this.failure);
  }

  /** Returns the next message of a watch that is `ready`, or throws the reason of its end. */
  peek(): WatchMessage {
    if (!this.#buffer[0]) throw this.failure;
    return this.#buffer[0].message;
  }

  /** As `peek`, with the encoded size. */
  take(): { message: WatchMessage; bytes: number } {
    return { message: this.peek(), bytes: this.#buffer.shift()?.bytes ?? 0 };
  }

  deliver(message: WatchMessage, bytes: number): void {
    this.#buffer.push({ message, bytes });
    this.notify();
  }

  notify(): void {
    if (this.onChange) void Promise.resolve().then(this.onChange);
    this.onChange = undefined;
  }

  close(): void {
    if (this.failure) return;
    this.stream.withdraw(this);
    this.finish(this.stream.failure("the watch is closed"));
  }

  finish(failure: RejectedError): void {
    this.failure = failure;
    this.notify();
    this.stream.watches.delete(this);
    if (this.stream.watches.size === 0) this.stream.call.close();
  }
}

export abstract class WatchStream<M extends DescMethod = DescMethod> {
  readonly watches = new Set<WatchCall>();
  readonly call: Duplex;
  heard = performance.now();
  lastConfirmed = -Infinity;
  /** Why no member passes a check at the moment. */
  interruption?: ConcordError;
  protected readonly byId = new Map<bigint, WatchCall>();

  constructor(
    private readonly method: M,
    readonly member: Member,
    readonly headers: Headers,
  ) {
    this.call = member.duplex(pathOf(method), headers, (data) => {
      this.heard = performance.now();
      this.interrupt(undefined);
      this.receive(data);
    });
    void this.call.done.then((failure) => this.end(failure ?? this.failure("the member has ended the watch")));
  }

  add(request: WatchRequest): WatchCall {
    const watch = new WatchCall(this);
    this.watches.add(watch);
    this.create(watch, request);
    return watch;
  }

  /** Ends a watch at the member. */
  withdraw(watch: WatchCall): void {
    if (this.byId.delete(watch.id)) this.cancel(watch.id);
  }

  interrupt(reason: ConcordError | undefined): void {
    const changed = !reason !== !this.interruption;
    this.interruption = reason;
    if (changed) for (const watch of this.watches) watch.notify();
  }

  end(failure: RejectedError): void {
    this.byId.clear();
    for (const watch of this.watches) watch.finish(failure);
  }

  failure(reason: string): RejectedError {
    return new RejectedError(reason, status.UNAVAILABLE, this.member.endpoint.text);
  }

  protected send(request: MessageInitShape<M["input"]>): void {
    const { input } = this.method;
    this.call.send(toBuffer(toBinary<M["input"]>(input, create<M["input"]>(input, request))));
  }

  protected abstract create(watch: WatchCall, request: WatchRequest): void;
  protected abstract cancel(id: bigint): void;
  protected abstract receive(data: Buffer): void;
}

/** A stream of etcd's `Watch`. The member chooses the ids, and confirms new watches in order. */
export class EtcdWatchStream extends WatchStream<typeof etcd.Watch.method.watch> {
  readonly #creating: WatchCall[] = [];

  constructor(member: Member, headers: Headers) {
    super(etcd.Watch.method.watch, member, headers);
  }

  protected create(watch: WatchCall, value: etcd.WatchCreateRequest): void {
    this.#creating.push(watch);
    this.send({ requestUnion: { case: "createRequest", value } });
  }

  protected cancel(watchId: bigint): void {
    this.send({ requestUnion: { case: "cancelRequest", value: { watchId } } });
  }

  protected receive(data: Buffer): void {
    const response = fromBinary(etcd.WatchResponseSchema, data);
    const created = response.created && this.#creating.shift();
    if (created) {
      if (!response.canceled) {
        created.id = response.watchId;
        this.byId.set(created.id, created);
      }
      if (created.failure) this.withdraw(created);
      else created.deliver(response, data.length);
    } else if (response.canceled && response.watchId === NO_ID) {
      for (const watch of this.watches) watch.deliver(response, data.length);
    } else {
      this.byId.get(response.watchId)?.deliver(response, data.length);
    }
  }
}

/** A stream of `Store/Watches`, on which each watch ends with a status of its own. */
export class StoreWatchStream extends WatchStream<typeof store.Store.method.watches> {
  #lastId = 0n;

  constructor(member: Member, headers: Headers) {
    super(store.Store.method.watches, member, headers);
  }

  protected create(watch: WatchCall, value: WatchRequest): void {
    watch.id = ++this.#lastId;
    this.byId.set(watch.id, watch);
    this.send({ id: watch.id, request: isRange(value) ? { case: "range", value } : { case: "keys", value } });
  }

  protected cancel(id: bigint): void {
    this.send({ id, request: { case: "cancel", value: true } });
  }

  protected receive(data: Buffer): void {
    const { id, response } = fromBinary(store.WatchesResponseSchema, data);
    const watch = this.byId.get(id);
    if (response.case === "end") {
      const { code, message, name } = response.value;
      const reason = message || "the member has ended the watch";
      this.byId.delete(id);
      watch?.finish(new RejectedError(reason, code || status.UNAVAILABLE, this.member.endpoint.text, "", name));
    } else if (response.case) {
      watch?.deliver(response.value, data.length);
    }
  }
}

/** A call of `Store/Watch`, which carries one watch. */
export class RangeWatchStream extends WatchStream<typeof store.Store.method.watch> {
  constructor(member: Member, headers: Headers) {
    super(store.Store.method.watch, member, headers);
  }

  protected create(_: WatchCall, request: store.WatchRangeRequest): void {
    this.send(request);
    this.call.halfClose();
  }

  protected cancel(): void {
    this.call.close();
  }

  protected receive(data: Buffer): void {
    for (const watch of this.watches) watch.deliver(fromBinary(store.WatchRangeResponseSchema, data), data.length);
  }
}
