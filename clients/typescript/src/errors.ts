import { status } from "@grpc/grpc-js";
import { isOfMember, nameOf, wasNotSent } from "./texts.js";

export const WRONG_ROLE = ["NOT_SUPPORTED_FOR_LEARNER", "NOT_SUPPORTED_FOR_WITNESS"];
export const ASK_ANOTHER = ["NO_LEADER", "NO_REPLICA_HERE", "NOT_PRIMARY"];
/** Refusals whose status would leave the outcome open. */
const NOT_EXECUTED = ["UNHEALTHY", "NOT_ENOUGH_STARTED", "MEMBERS_CHANGING", "VALIDATOR_FAILED"];

/** The base of all failures of calls. Only after {@link OutcomeUnknownError} can a single write have been executed. */
export class ConcordError extends Error {
  override readonly name: string = this.constructor.name;
  /** Whether the cause can end by itself, as an election or an overload does. */
  readonly temporary: boolean = false;
  /** The name that the member gave its error, such as `NO_SPACE`. Compare it instead of the message. */
  readonly errorName: string | undefined;

  constructor(message?: string, options?: { cause?: unknown; errorName?: string }) {
    super(message, options);
    this.errorName = options?.errorName;
  }
}

/** A member refused the call, which has changed nothing. */
export class RejectedError extends ConcordError {
  override readonly temporary: boolean;
  /** For `OUT_OF_BOUNDS`, the key of the add. Otherwise it is empty. */
  key: Buffer = Buffer.alloc(0);
  /** For `OUT_OF_BOUNDS`, the seconds until that key expires, if the member has reported them. */
  ttlSeconds: number | undefined;

  constructor(
    /** The text of the server. */
    readonly reason: string,
    readonly code: status,
    readonly endpoint = "",
    /** The limit of the member behind `too many requests`. */
    readonly limit = "",
    /** The trailer `concord-error`; empty from etcd. */
    readonly trailer = "",
    /** For `ALREADY_COMMITTED`, what the committed run has passed to `setResult`. Otherwise it is empty. */
    readonly earlierResult: Buffer = Buffer.alloc(0),
  ) {
    super(limit ? `${reason} (${limit})` : reason, { errorName: trailer || nameOf(reason) });
    this.temporary = code === status.UNAVAILABLE || code === status.ABORTED || this.errorName === "TOO_MANY_REQUESTS";
  }
}

/** The member is etcd, and has no idempotency keys. It still serves other requests. */
export class KeysUnsupportedError extends RejectedError {
  override readonly name = "RejectedError";
}

/** No member could be asked. The message lists each endpoint with its reason. */
export class UnreachableError extends ConcordError {
  override readonly temporary = true;
}

/** A write was sent, and resending it brought no result. It may have been executed. */
export class OutcomeUnknownError extends ConcordError {
  override readonly temporary = true;
  /** Repeat the call with this key to get its result. Without one, retry only with a condition. */
  readonly idempotencyKey: string | undefined;

  constructor(message?: string, options?: { cause?: unknown; errorName?: string; idempotencyKey?: string }) {
    const key = options?.idempotencyKey;
    super(key ? `${message}; its idempotency key is "${key}"` : message, options);
    this.idempotencyKey = key;
  }
}

/** A read got no response in time, or a wait or a transaction has reached its limit. */
export class OverdueError extends ConcordError {
  override readonly temporary = true;
}

/** A read or a watch needs a revision that no longer exists. Take a snapshot, and watch after it. */
export class CompactedError extends ConcordError {}

/** A member has rejected the cursor of a watch. It is also a {@link CompactedError}, since the watch must start over. */
export class ForeignCursorError extends RejectedError {
  override readonly name = "RejectedError";
}

Object.defineProperty(CompactedError, Symbol.hasInstance, {
  value(this: unknown, error: unknown) {
    const foreign = this === CompactedError && error instanceof ForeignCursorError;
    return foreign || Function.prototype[Symbol.hasInstance].call(this, error);
  },
});

/** Other clients changed the keys of a transaction, so it has written nothing. */
export class ConflictError extends ConcordError {
  override readonly temporary = true;
}

/** A lease has ended or may end, and with it each lock and leadership that it holds. */
export class LeaseLostError extends ConcordError {
  override readonly temporary = true;
}

/** Some puts of `putMany` have failed. The others are committed. */
export class PutManyError extends ConcordError {
  override readonly temporary: boolean;

  constructor(
    /** The revision or the error of each put, in their order. */
    readonly results: (bigint | Error)[],
  ) {
    const failures = results.filter((each) => each instanceof Error);
    const cause = failures.find((each) => each instanceof OutcomeUnknownError) ?? failures[0];
    const errorName = cause instanceof ConcordError ? cause.errorName : undefined;
    super(`${failures.length} of ${results.length} puts have failed: ${cause?.message}`, { cause, errorName });
    this.temporary = failures.every(isTemporary);
  }
}

/** The client or the local copy is closed. */
export class ClosedError extends ConcordError {}

export function isTemporary(error: unknown): error is ConcordError {
  return error instanceof ConcordError && error.temporary;
}

export function isNamed(error: unknown, ...names: string[]): boolean {
  return error instanceof RejectedError && names.includes(error.errorName ?? "");
}

/** Whether the status leaves open what the member has done. */
export function isUnclear(error: RejectedError): boolean {
  return [status.UNAVAILABLE, status.CANCELLED, status.UNKNOWN, status.INTERNAL].includes(error.code);
}

export function isNetworkFailure(error: RejectedError): boolean {
  return isUnclear(error) && !error.errorName && !isOfMember(error.reason);
}

export function isUnsent(error: RejectedError): boolean {
  return isNetworkFailure(error) && wasNotSent(error.reason);
}

/** Whether the request that has failed with this status can have taken effect, or still can. */
export function mayHaveExecuted(error: RejectedError): boolean {
  if (isUnsent(error) || isNamed(error, ...WRONG_ROLE, ...ASK_ANOTHER, ...NOT_EXECUTED)) return false;
  // A full etcd can apply a write and still report the lack of space.
  const fullEtcd = error.errorName === "NO_SPACE" && !error.trailer;
  return fullEtcd || isNamed(error, "PARTLY_DELETED") || error.code === status.DEADLINE_EXCEEDED || isUnclear(error);
}

/** For `catch` after a call whose failure is harmless. */
export function ignoreFailure(error: unknown): undefined {
  if (!(error instanceof ConcordError)) throw error;
}
