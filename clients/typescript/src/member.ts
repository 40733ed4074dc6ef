import type { SecureContext } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import type { Endpoint } from "./endpoints.js";
import { isNamed, isNetworkFailure, RejectedError } from "./errors.js";
import { security } from "./options.js";
import { type HttpProxy, route } from "./proxy.js";
import { isOfMember, NOT_SENT } from "./texts.js";
import { onAbort, settles } from "./waiting.js";

export const NEEDS_LEADER = { hasleader: "true" };

/** The time after an answer in which a member gets requests without a check. */
const FRESH_MILLIS = 250;
const CHECK_MILLIS = 5000;
const RECONNECT_MILLIS = 500;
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
}

/** The newest primary that a client has seen. An older one has missed a failover, and would lose writes. */
export class Generations {
  #newest = 0;

  /** Notes the answer to a check. A primary has a positive generation, a standby 0, a rebuilt cluster none. */
  isOutdated(headers: grpc.Metadata): boolean {
    const [header] = headers.get("concord-generation");
    if (header === undefined) return this.#newest > 0;
    const generation = Number(header) || 0;
    this.#newest = Math.max(this.#newest, generation);
    return generation > 0 && generation < this.#newest;
  }
}

/** The connection to one member. Calls fail with their plain status; the router decides what it means for a write. */
export class Member {
  /** Whether the keyspace of the client is sharded, as of the last successful check or a later response. */
  sharded?: boolean;
  /** The ID from that check. It is 0 while routes avoid the member, and unless the keyspace is sharded. */
  id = 0n;
  generation = "";
  datacenter = "";
  /** The end of a sentence about a failed connection: it names the proxy, if there is one. */
  readonly via: string;
  readonly #client: grpc.Client;
  readonly #forgetClosing: () => void;
  #openCalls = 0;
  #retired = false;
  #freshUntil = 0;
  #check?: Promise<RejectedError | undefined>;

  constructor(
    readonly endpoint: Endpoint,
    tls: SecureContext,
    proxy: HttpProxy | undefined,
    private readonly selection: Headers,
    private readonly closed: AbortSignal,
    private readonly generations: Generations,
  ) {
    const [credentials, naming] = security(endpoint, tls);
    const [target, routing] = route(endpoint, proxy);
    this.via = proxy ? ` (through the proxy ${proxy.address})` : "";
    this.#client = new grpc.Client(target, credentials, { ...CHANNEL_OPTIONS, ...naming, ...routing });
    this.#forgetClosing = onAbort(closed, () => this.#client.close());
  }

  /** Refuses new calls, and closes the connection after the open ones. */
  retire(): void {
    this.#retired = true;
    if (this.#openCalls > 0) return;
    this.#forgetClosing();
    this.#client.close();
  }

  get fresh(): boolean {
    const state = this.#client.getChannel().getConnectivityState(false);
    return performance.now() < this.#freshUntil && state === grpc.connectivityState.READY;
  }

  unary<A>(
    request: Request<A>,
    millis: number,
    signal: AbortSignal,
    onHeaders?: (headers: grpc.Metadata) => void,
  ): Promise<A> {
    return new Promise((resolve, reject) => {
      this.#requireOpen(signal);
      const { path, decode, body, headers } = request;
      const options = { deadline: Date.now() + millis };
      const call = this.#client.makeUnaryRequest(
        path,
        () => body,
        decode,
        body,
        toMetadata(headers),
        options,
        (error, answer) => {
          if (error) return reject(this.failure(error));
          this.#freshUntil = performance.now() + FRESH_MILLIS;
          resolve(answer as A);
        },
      );
      this.#track(call, signal);
      call.on("metadata", (received) => {
        if (received.get("concord-member").length > 0) this.sharded = true;
        onHeaders?.(received);
      });
    });
  }

  /** Sends one request, and returns when the first answer has arrived. The signal ends the whole stream. */
  async stream<A>(
    { path, decode, body, headers }: Request<A>,
    millis: number,
    signal: AbortSignal,
  ): Promise<Stream<A>> {
    this.#requireOpen(signal);
    const call = this.#client.makeServerStreamRequest(path, () => body, decode, body, toMetadata(headers));
    this.#track(call, signal);
    const stream = new Stream<A>(this, call);
    try {
      if (!(await stream.ready(millis, signal))) {
        throw new RejectedError(`no response in time${this.via}`, grpc.status.DEADLINE_EXCEEDED, this.endpoint.text);
      }
      await stream.next;
      return stream;
    } catch (error) {
      stream.close();
      throw error;
    }
  }

  failure(error: grpc.ServiceError): RejectedError {
    this.#freshUntil = 0;
    const [limit, name] = ["concord-limit", "concord-error"].map((trailer) => error.metadata.get(trailer).join());
    let reason = error.details || error.message;
    // gRPC keeps no reason for a failure of the proxy.
    if (this.via && !name && !isOfMember(reason)) reason = reason.replace(/\. Last error: undefined.*/s, "") + this.via;
    return new RejectedError(reason, error.code, this.endpoint.text, limit, name);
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

  #track(call: grpc.ClientUnaryCall | grpc.ClientReadableStream<unknown>, signal: AbortSignal): void {
    this.#openCalls++;
    const stop = onAbort(signal, () => call.cancel());
    call.on("status", () => {
      stop();
      this.#openCalls--;
      if (this.#retired) this.retire();
    });
  }

  async #ask(): Promise<RejectedError | undefined> {
    if (this.#client.getChannel().getConnectivityState(true) === grpc.connectivityState.TRANSIENT_FAILURE) {
      // Until its next attempt to connect, gRPC repeats the last failure.
      await new Promise((done) => this.#client.waitForReady(Date.now() + 1.3 * RECONNECT_MILLIS, done));
    }
    const headers = { ...this.selection, ...NEEDS_LEADER };
    const request = { path: "/grpc.health.v1.Health/Check", body: Buffer.alloc(0), headers, decode: () => true };
    let outdated = false;
    try {
      await this.unary(request, CHECK_MILLIS, this.closed, (answer) => {
        this.sharded = answer.get("concord-member").length > 0;
        outdated = this.generations.isOutdated(answer);
        this.id = idIn(answer, "concord-member") ?? 0n;
        this.generation = answer.get("concord-generation").join();
        this.datacenter = answer.get("concord-datacenter-bin").join();
      });
    } catch (error) {
      if (!(error instanceof RejectedError)) throw error;
      // Any other refusal is an answer, such as that of a proxy without the health service.
      if (isNamed(error, "NO_LEADER") || error.code === grpc.status.DEADLINE_EXCEEDED || isNetworkFailure(error)) {
        return error;
      }
    }
    if (!outdated) return undefined;
    this.#freshUntil = 0;
    return new RejectedError("another cluster has become the primary", grpc.status.UNAVAILABLE, this.endpoint.text);
  }
}

/** The answers of a call. gRPC stops reading while the reader is behind. */
export class Stream<A> {
  /** The next answer; `undefined` at the end. */
  next: Promise<A | undefined>;
  /** The history that the member has named before its first answer. */
  history = "";
  readonly #answers: AsyncIterator<A, undefined>;
  #arrived = false;
  #wake = () => {};

  constructor(
    readonly member: Member,
    private readonly call: grpc.ClientReadableStream<A>,
  ) {
    call.on("metadata", (headers) => {
      this.history = historyOf(headers);
    });
    this.#answers = call.on("error", () => {})[Symbol.asyncIterator]();
    this.next = this.#read();
  }

  /** Waits for `next`. It has no reaction on this promise, since those of an idle watch would pile up. */
  ready(millis: number, signal: AbortSignal): Promise<boolean> {
    const arrival = new Promise<void>((resolve) => {
      this.#wake = resolve;
      if (this.#arrived) resolve();
    });
    return settles(arrival, millis, signal);
  }

  async take(): Promise<A | undefined> {
    const answer = await this.next;
    this.next = this.#read();
    return answer;
  }

  close(): void {
    this.call.cancel();
  }

  #read(): Promise<A | undefined> {
    const next = this.#answers.next().then(
      (item) => item.value,
      (error) => Promise.reject(this.member.failure(error)),
    );
    const arrive = () => {
      this.#arrived = true;
      this.#wake();
    };
    this.#arrived = false;
    next.then(arrive, arrive);
    return next;
  }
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
    if (value) metadata.set(name, value);
  }
  return metadata;
}
