// Idempotency keys, and the rule for resending a write. `clients/contract/resends.tsv` has it as a table.

import { randomBytes } from "node:crypto";
import { create, type DescMethod, isMessage, type Message, toBinary } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { ADD_ERRORS } from "./addition.js";
import { backoff } from "./backoff.js";
import {
  ConcordError,
  isNamed,
  KeysUnsupportedError,
  mayHaveExecuted,
  OutcomeUnknownError,
  RejectedError,
  WRONG_ROLE,
} from "./errors.js";
import { type Headers, pathOf, type Request } from "./member.js";
import { CommitRequestSchema, KeyedKV, Store } from "./proto/concord/store_pb.js";
import { DeleteRangeRequestSchema, KV, PutRequestSchema, TxnRequestSchema } from "./proto/etcd/rpc_pb.js";
import { type Limits, sleep } from "./waiting.js";

export const GENERATED_PREFIX = "concord.";

const MAX_KEY_BYTES = 255;
const MAX_FREE_SLOTS = 1024;
const KEYED = new Map([
  [pathOf(KV.method.put), pathOf(KeyedKV.method.put)],
  [pathOf(KV.method.deleteRange), pathOf(KeyedKV.method.deleteRange)],
  [pathOf(KV.method.txn), pathOf(KeyedKV.method.txn)],
  [pathOf(Store.method.commit), pathOf(Store.method.keyedCommit)],
]);
/** These rejections are the outcome of all requests with the key. */
const DEFINITE = ["IDEMPOTENCY_KEY_REUSED", "ALREADY_COMMITTED", ...Object.keys(ADD_ERRORS)];
/** A further request would fail in the same way. */
const FINAL = ["ANSWER_LEFT_OUT", "RESPONSE_LOST", "OUTCOME_FORGOTTEN", "NO_SPACE"];
/** A further request can succeed, although the status says otherwise. */
const TRANSIENT = ["MEMORY_LIMIT", ...WRONG_ROLE];

export interface KeyOptions {
  idempotencyKey?: string;
  /** Whether the caller can repeat the write with a generated key. Only then does an error report such a key. */
  canAsk?: boolean;
}

interface Slot {
  name: string;
  sequence: number;
}

/** The free slots of a client, each with its last sequence number. */
export class KeySlots {
  readonly #free: Slot[] = [];

  acquire(): Slot {
    const { name, sequence } = this.#free.pop() ?? { name: randomBytes(16).toString("hex"), sequence: 0 };
    return { name, sequence: Math.max(sequence + 1, epochMicros()) };
  }

  release(slot: Slot): void {
    if (this.#free.length < MAX_FREE_SLOTS) this.#free.push(slot);
  }
}

/**
 * All requests of one write.
 *
 * A request is *open* from its start until a member rejects it. While no request is open, the next one is a first
 * request, and a failure is definite. Otherwise the next one is marked as resent, and goes to a method that only members
 * with idempotency keys implement. A failure then leaves the outcome unknown.
 */
export class KeyedWrite {
  openRequests = 0;
  readonly #isCommit: boolean;
  readonly #slot?: Slot;
  readonly #headers?: Headers;
  readonly #chosen?: string;
  readonly #reported?: string;
  #firstSent = 0;
  #firstFailure?: RejectedError;

  constructor(
    private readonly name: string,
    message: Message,
    private readonly slots: KeySlots,
    { idempotencyKey: chosen, canAsk }: KeyOptions,
  ) {
    this.#isCommit = isMessage(message, CommitRequestSchema);
    this.#chosen = chosen;
    let key = chosen;
    if (chosen) {
      this.#headers = { "idempotency-key-bin": chosen };
    } else if (isMessage(message, CommitRequestSchema)) {
      key = commitKey(message.idempotencyKey, epochMicros());
    } else {
      this.#slot = slots.acquire();
      key = `${GENERATED_PREFIX}${this.#slot.name}.${this.#slot.sequence}`;
      this.#headers = { "idempotency-key": key };
    }
    this.#reported = canAsk ? key : chosen;
  }

  /** Repeats `attempt`, which calls `send` for one or more members, until the outcome is known. */
  async run<T>(attempt: () => Promise<T>, { deadline, signal }: Limits): Promise<T> {
    for (let retries = 0; ; retries++) {
      try {
        const result = await attempt();
        if (this.#slot) this.slots.release(this.#slot);
        return result;
      } catch (error) {
        if (this.openRequests === 0 || isDefinite(error)) {
          if (this.#slot) this.slots.release(this.#slot);
          throw error;
        }
        const remaining = deadline - performance.now();
        const pause = backoff(retries, remaining);
        const resends = pause < remaining && isWorthResending(error);
        if (resends) await sleep(pause, signal).catch(() => {});
        if (!resends || signal.aborted) throw this.#unknown(error, signal.aborted ? signal.reason : error);
      }
    }
  }

  async send<A>(request: Request<A>, unary: (request: Request<A>) => Promise<A>): Promise<A> {
    let path: string | undefined;
    const atStart = () => {
      const sent = this.#open(request);
      path = sent.path;
      return sent;
    };
    try {
      return await unary({ ...request, atStart });
    } catch (error) {
      if (!path || !(error instanceof RejectedError)) throw error;
      if (mayHaveExecuted(error)) this.#firstFailure ??= error;
      else this.openRequests--;
      if (path === request.path || error.code !== status.UNIMPLEMENTED) throw error;
      const reason = `an idempotency key needs ConcordKV 1.2 or later, but ${error.endpoint} responds: ${error.message}`;
      throw new KeysUnsupportedError(reason, error.code, error.endpoint);
    }
  }

  #open<A>(request: Request<A>): Request<A> {
    const resent = this.openRequests++ > 0;
    if (!resent) this.#firstSent = performance.now();
    const sent = { ...request, headers: { ...request.headers, ...this.#headers } };
    if (this.#headers && (resent || !this.#slot)) sent.path = KEYED.get(request.path) as string;
    if (!resent) return sent;
    const ageMillis = Math.max(1, Math.ceil(performance.now() - this.#firstSent));
    // The key of an error is older than this call, and a member takes the age from that key.
    if (this.#headers && !asksAgain(this.#chosen)) sent.headers["concord-resent-after"] = String(ageMillis);
    if (this.#isCommit) {
      const fields = create(CommitRequestSchema, { resent, ageMillis });
      sent.body = Buffer.concat([request.body, toBinary(CommitRequestSchema, fields)]); // Protobuf merges the two
    }
    return sent;
  }

  #unknown(last: unknown, cause: unknown): OutcomeUnknownError {
    const [first, reason] = [this.#firstFailure, messageOf(last)];
    const reasons = first && first.message !== reason ? `${first.message}. The last attempt failed: ${reason}` : reason;
    const text = `${this.name}${first ? ` at ${first.endpoint}` : ""} may or may not have been applied: ${reasons}`;
    const errorName = (isNamed(last, ...FINAL) ? (last as RejectedError) : first)?.errorName;
    return new OutcomeUnknownError(text, { cause, errorName, idempotencyKey: this.#reported });
  }
}

/** Whether the application has passed the key of an error, which proves an earlier request. */
export function asksAgain(key: string | undefined): boolean {
  return key?.startsWith(GENERATED_PREFIX) ?? false;
}

/** Turns the failure of a call that asks again into an unknown outcome, unless it holds for all requests with the key. */
export function keepUnknown(error: unknown, key: string | undefined): unknown {
  const known = isDefinite(error) || isNamed(error, "INVALID_IDEMPOTENCY_KEY");
  if (!asksAgain(key) || known || (error instanceof OutcomeUnknownError && error.idempotencyKey === key)) return error;
  const text = `an earlier request may have been applied, and asking again failed: ${messageOf(error)}`;
  return new OutcomeUnknownError(text, { errorName: errorNameOf(error), cause: error, idempotencyKey: key });
}

export function errorNameOf(error: unknown): string | undefined {
  return error instanceof ConcordError ? error.errorName : undefined;
}

/** Returns the key that names the random bytes of a commit. With the default, it only looks the result up. */
export function commitKey(bytes: Uint8Array, sequence = 1): string {
  return `${GENERATED_PREFIX}${Buffer.from(bytes).toString("hex")}.${sequence}`;
}

/** Returns the lowest sequence number for a new key. By it, a member knows whether a result may have expired. */
function epochMicros(): number {
  return Date.now() * 1000;
}

export function checkKey({ idempotencyKey: key }: KeyOptions): void {
  if (key === undefined) return;
  if (typeof key !== "string" || /\p{Surrogate}/u.test(key)) throw new TypeError("idempotencyKey is no Unicode string");
  const size = Buffer.byteLength(key);
  if (size < 1 || size > MAX_KEY_BYTES) {
    throw new RangeError(`idempotencyKey has ${size} bytes: give 1 to ${MAX_KEY_BYTES}`);
  }
}

/** Whether the request is a write of `KV`. */
export function needsKey(method: DescMethod, message: Message): boolean {
  return KEYED.has(pathOf(method)) && changesKeys(message);
}

function changesKeys(message: unknown): boolean {
  if (!isMessage(message, TxnRequestSchema)) {
    return isMessage(message, PutRequestSchema) || isMessage(message, DeleteRangeRequestSchema);
  }
  return [...message.success, ...message.failure].some((each) => changesKeys(each.request.value));
}

export function isDefinite(error: unknown): boolean {
  return isNamed(error, ...DEFINITE);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function isWorthResending(error: unknown): boolean {
  if (!(error instanceof ConcordError) || isNamed(error, ...FINAL)) return false;
  return error.temporary || isNamed(error, ...TRANSIENT) || (error instanceof RejectedError && mayHaveExecuted(error));
}
