import type { DescMethod } from "@bufbuild/protobuf";
import * as grpc from "@grpc/grpc-js";
import { Duplex } from "./duplex.js";
import type { Endpoint } from "./endpoints.js";
import { isNamed, isNetworkFailure, OverdueError, RejectedError } from "./errors.js";
import { isExcludedByGoaway } from "./goaway.js";
import { type HttpProxy, route } from "./proxy.js";
import { StreamSlots } from "./slots.js";
import {
  EXCLUDED,
  isHttpStatus,
  isOfMember,
  isTooLarge,
  lacksOwnServices,
  lostConnection,
  NO_KEYSPACES,
  NOT_SENT,
  REFUSED,
} from "./texts.js";
import { security, type TlsContexts } from "./tls.js";
import { type Limits, onAbort, Scope, settles } from "./waiting.js";

export const NEEDS_LEADER = { hasleader: "true" };

/** Headers that etcd never sends. A cluster has no history in its first moments. */
const OWN_HEADERS = ["concord-history", "concord-member", "concord-leader"];
/** The time after an answer in which a member gets requests without a check. */
const FRESH_MILLIS = 250;
const CHECK_MILLIS = 5000;
/** A proxy can retire a connection during a check. */
const MAX_CHECK_CONNECTIONS = 3;
const RECONNECT_MILLIS = 500;
const TOO_LARGE =
  "a proxy has rejected the request as too large (HTTP status 413): raise its limit, such as client_max_body_size of nginx";
const CHANNEL_OPTIONS: grpc.ChannelOptions = {
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": -1,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": RECONNECT_MILLIS,
  "grpc.dns_min_time_between_resolutions_ms": 1000,
  "grpc.keepalive_time_ms": 30_000,
};

export type Headers = Record<string, string>;

export interface Request<A> {
  path: string;
  body: Buffer;
  headers: Headers;
  decode: (answer: Buffer) => A;
  /** Returns the request to send, when a unary call has got its stream. */
  atStart?: () => Request<A>;
}

/** The newest primary that a client has seen. An older one has missed a failover, and would lose writes. */
export class Generations {
  #newest = 0;

  /** Notes the answer to a check. A primary has a positive generation, a standby 0, a rebuilt cluster none. */
  isOutdated(header: string): boolean {
    if (!header) return this.#newest > 0;
    const generation = Number(header) || 0;
    this.#newest = Math.max(this.#newest, generation);
    return generation > 0 && generation < this.#newest;
  }
}

/** The connection to one member. Calls fail with their plain status; the router decides what it means for a write. */
export class Member {
  /** Whether the keyspace of the client is sharded, as of the last successful check or a later response. */
  sharded?: boolean;
  /** Whether that check has had a header of ConcordKV, which etcd never sends. */
  hasStore = false;
  /** The time until which transactions commit with `Txn`, because the member has rejected `Store`. */
  txnUntil = 0;
  /** The ID from that check. It is 0 while routes avoid the member, and unless the keyspace is sharded. */
  id = 0n;
  generation = "";
  datacenter = "";
  /** The end of a sentence about a failed connection: it names the proxy, if there is one. */
  private readonly via: string;
  readonly #client: grpc.Client;
  readonly #forgetClosing: () => void;
  readonly #slots: StreamSlots;
  #second?: Member;
  #openCalls = 0;
  #retired = false;
  #prefixed = false;
  #freshUntil = 0;
  #check?: Promise<RejectedError | undefined>;

  constructor(
    readonly endpoint: Endpoint,
    private readonly tls: TlsContexts,
    private readonly proxy: HttpProxy | undefined,
    private readonly selection: Headers,
    private readonly closed: AbortSignal,
    private readonly generations: Generations,
  ) {
    const [credentials, naming] = security(endpoint, tls);
    const [target, routing] = route(endpoint, proxy);
    this.via = proxy ? ` (through the proxy ${proxy.address})` : "";
    this.#client = new grpc.Client(target, credentials, { ...CHANNEL_OPTIONS, ...naming, ...routing });
    this.#slots = new StreamSlots(this.#client.getChannel());
    this.#forgetClosing = onAbort(closed, () => this.#client.close());
  }

  /** Returns the same member with a second connection. */
  forRenewals(): Member {
    this.#second ??= new Member(this.endpoint, this.tls, this.proxy, this.selection, this.closed, this.generations);
    return this.#second;
  }

  /** Refuses new calls, and closes the connection after the open ones. */
  retire(): void {
    this.#retired = true;
    this.#second?.retire();
    if (this.#openCalls > 0) return;
    this.#forgetClosing();
    this.#client.close();
  }

  get fresh(): boolean {
    const state = this.#client.getChannel().getConnectivityState(false);
    return performance.now() < this.#freshUntil && state === grpc.connectivityState.READY;
  }

  /** Whether transactions in an etcd keyspace commit with `Store`. */
  get takesCommits(): boolean {
    return this.hasStore && performance.now() >= this.txnUntil;
  }

  /** Whether a newer primary has appeared since the last successful check. */
  get outdated(): boolean {
    return this.generations.isOutdated(this.generation);
  }

  /** Why the member has not responded so far. */
  get silence(): string {
    return this.#slots.shortage || `no response in time${this.via}`;
  }

  served(): void {
    this.#freshUntil = performance.now() + FRESH_MILLIS;
  }

  /** Returns the error for a call that has reached its deadline, with a stream or without one. */
  overdue(started: boolean): RejectedError {
    this.#freshUntil = 0;
    if (!started) return new RejectedError(this.#slots.refusal, grpc.status.UNAVAILABLE, this.endpoint.text);
    return new RejectedError(`no response in time${this.via}`, grpc.status.DEADLINE_EXCEEDED, this.endpoint.text);
  }

  unary<A>(
    request: Request<A>,
    millis: number,
    signal: AbortSignal,
    onHeaders?: (headers: grpc.Metadata) => void,
  ): Promise<A> {
    return new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + millis };
      this.#start(millis, signal, () => {
        const { path, decode, body, headers } = request.atStart?.() ?? request;
        const done = (error: grpc.ServiceError | null, answer?: A) => {
          if (error?.details === REFUSED && isExcludedByGoaway(call)) error.details = EXCLUDED;
          if (error) return reject(this.failure(error));
          this.served();
          resolve(answer as A);
        };
        const call = this.#client.makeUnaryRequest(
          this.#path(path),
          () => body,
          decode,
          body,
          toMetadata(headers),
          options,
          done,
        );
        return call.on("metadata", (received) => {
          const own = headers["concord-keyspace"] === this.selection["concord-keyspace"];
          if (own && received.get("concord-member").length > 0) this.sharded = true;
          this.#noteOffer(received);
          onHeaders?.(received);
        });
      }).catch(reject);
    });
  }

  /**
   * Sends one request, and yields its answers. The deadline limits the wait for the first one, and `laterMillis` that
   * for each further one. gRPC stops reading while the reader is behind.
   */
  async *stream<A>(request: Request<A>, { deadline, signal }: Limits, laterMillis: number): AsyncGenerator<A> {
    const { path, decode, body, headers } = request;
    const call = await this.#start(deadline - performance.now(), signal, () =>
      this.#client
        .makeServerStreamRequest(this.#path(path), () => body, decode, body, toMetadata(headers))
        .on("error", () => {}),
    );
    try {
      const answers: AsyncIterator<A> = call[Symbol.asyncIterator]();
      for (let first = true; ; first = false) {
        const next = answers.next();
        if (!(await settles(next, first ? deadline - performance.now() : laterMillis, signal))) {
          throw first
            ? this.overdue(true)
            : new OverdueError(`${path} at ${this.endpoint.text} stalled for ${laterMillis} ms`);
        }
        const answer = await next.catch((error) => Promise.reject(this.failure(error)));
        if (answer.done) return;
        yield answer.value;
      }
    } finally {
      call.cancel();
    }
  }

  /** Opens a stream in both directions, as soon as one is free. */
  duplex(path: string, headers: Headers, receive: (message: Buffer) => void): Duplex {
    const life = new Scope(this.closed);
    const same = (message: Buffer) => message;
    const create = () => this.#client.makeBidiStreamRequest(this.#path(path), same, same, toMetadata(headers));
    return new Duplex(this, life, (listen) => this.#start(Infinity, life.signal, () => listen(create())), receive);
  }

  failure(error: grpc.ServiceError): RejectedError {
    this.#freshUntil = 0;
    this.#noteOffer(error.metadata);
    if (this.#prefixed && lacksOwnServices(error.details)) return this.#unusable(NO_KEYSPACES);
    if (isTooLarge(error.details)) {
      return new RejectedError(TOO_LARGE, grpc.status.RESOURCE_EXHAUSTED, this.endpoint.text);
    }
    const [limit, name] = ["concord-limit", "concord-error"].map((trailer) => error.metadata.get(trailer).join());
    let reason = error.details || error.message;
    // gRPC also makes up these codes from errors of HTTP/2. Such a status has no trailers.
    const refusal = error.code === grpc.status.RESOURCE_EXHAUSTED || error.code === grpc.status.PERMISSION_DENIED;
    const sent = Object.keys(error.metadata.getMap()).length > 0 || isOfMember(reason) || isHttpStatus(reason);
    const code = refusal && !sent ? grpc.status.UNAVAILABLE : error.code;
    // gRPC keeps no reason for a failure of the proxy.
    if (this.via && !name && !isOfMember(reason)) reason = reason.replace(/\. Last error: undefined.*/s, "") + this.via;
    const rejected = new RejectedError(reason, code, this.endpoint.text, limit, name);
    rejected.key = Buffer.from(error.metadata.get("concord-key-bin")[0] ?? "");
    rejected.ttlSeconds = Number(error.metadata.get("concord-ttl")[0]) || undefined;
    return rejected;
  }

  /** Returns why the member cannot serve. Concurrent callers share one check. */
  check(): Promise<RejectedError | undefined> {
    this.#check ??= this.#ask().finally(() => {
      this.#check = undefined;
    });
    return this.#check;
  }

  #requireOpen(signal: AbortSignal): void {
    signal.throwIfAborted();
    if (!this.#retired) return;
    throw new RejectedError(
      `${NOT_SENT}: the member has left the cluster`,
      grpc.status.UNAVAILABLE,
      this.endpoint.text,
    );
  }

  /** Waits at most `millis` for a free stream, and creates a call that ends with the signal. */
  async #start<C extends grpc.ClientUnaryCall>(millis: number, signal: AbortSignal, create: () => C): Promise<C> {
    const slot = {};
    let call: C;
    try {
      if (!this.#slots.take(slot) && !(await this.#slots.wait(slot, millis, signal))) throw this.overdue(false);
      this.#requireOpen(signal);
      call = create();
    } catch (error) {
      this.#slots.release(slot);
      throw error;
    }
    this.#openCalls++;
    const stop = onAbort(signal, () => call.cancel());
    return call.on("status", () => {
      stop();
      this.#slots.release(slot);
      this.#openCalls--;
      if (this.#retired) this.retire();
    });
  }

  async #ask(connections = MAX_CHECK_CONNECTIONS): Promise<RejectedError | undefined> {
    const state = this.#client.getChannel().getConnectivityState(true);
    // A new connection may reach another server.
    if (state !== grpc.connectivityState.READY) this.#freshUntil = 0;
    if (state === grpc.connectivityState.TRANSIENT_FAILURE) {
      // Until its next attempt to connect, gRPC repeats the last failure.
      await new Promise((done) => this.#client.waitForReady(Date.now() + 1.3 * RECONNECT_MILLIS, done));
    }
    const headers = { ...this.selection, ...NEEDS_LEADER };
    const request = { path: "/grpc.health.v1.Health/Check", body: Buffer.alloc(0), headers, decode: () => true };
    let outdated = false;
    let hasKeyspaces = false;
    let refusal: RejectedError | undefined;
    try {
      await this.unary(request, CHECK_MILLIS, this.closed, (answer) => {
        hasKeyspaces = OWN_HEADERS.some((name) => answer.get(name).length > 0);
        if (this.#needsKeyspaces && !hasKeyspaces) return;
        this.sharded = answer.get("concord-member").length > 0;
        this.hasStore = historyOf(answer) !== "";
        this.id = idIn(answer, "concord-member") ?? 0n;
        this.generation = answer.get("concord-generation").join();
        outdated = this.outdated;
        this.datacenter = answer.get("concord-datacenter-bin").join();
      });
    } catch (error) {
      if (!(error instanceof RejectedError)) throw error;
      if (connections > 1 && isNetworkFailure(error) && lostConnection(error.reason)) return this.#ask(connections - 1);
      if (error.code === grpc.status.DEADLINE_EXCEEDED || isNetworkFailure(error)) return error;
      hasKeyspaces = error.trailer !== "";
      // Any other refusal is an answer, such as that of a proxy without the health service.
      if (isNamed(error, "NO_LEADER")) refusal = error;
    }
    if (this.#needsKeyspaces && !hasKeyspaces) return this.#unusable(NO_KEYSPACES);
    return refusal ?? (outdated ? this.#unusable("another cluster has become the primary") : undefined);
  }

  /** Whether calls select a keyspace other than `default`. An etcd would ignore that selection. */
  get #needsKeyspaces(): boolean {
    return (this.selection["concord-keyspace"] || "default") !== "default";
  }

  #noteOffer(received: grpc.Metadata): void {
    this.#prefixed ||= this.#needsKeyspaces && received.get("concord-prefixed").length > 0;
  }

  /** Returns the path of a call. With a keyspace, it is one that etcd lacks, if the member has offered that. */
  #path(plain: string): string {
    return this.#prefixed && plain.startsWith("/etcdserverpb.") ? `/concordkv.${plain.slice(1)}` : plain;
  }

  #unusable(reason: string): RejectedError {
    this.#freshUntil = 0;
    return new RejectedError(reason, grpc.status.UNAVAILABLE, this.endpoint.text);
  }
}

export function pathOf(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

export function historyOf(headers: grpc.Metadata): string {
  return headers.get("concord-history").join();
}

export function idIn(headers: grpc.Metadata, name: string): bigint | undefined {
  const text = headers.get(name).join();
  return /^\d+$/.test(text) ? BigInt(text) : undefined;
}

function toMetadata(headers: Headers): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(headers)) {
    if (value) metadata.set(name, name.endsWith("-bin") ? Buffer.from(value) : value);
  }
  return metadata;
}
