import { status } from "@grpc/grpc-js";

export const TOO_MANY_REQUESTS = "etcdserver: too many requests";

/** The base of all failures of calls. Only after {@link OutcomeUnknownError} can a failed write have been executed. */
export class ConcordError extends Error {
  override readonly name: string = this.constructor.name;
  /** Whether the cause can end by itself, as an election or an overload does. */
  readonly temporary: boolean = false;
}

/** A member refused the call, which has changed nothing. */
export class RejectedError extends ConcordError {
  override readonly temporary: boolean;

  constructor(
    /** The text of the server. */
    readonly reason: string,
    readonly code: status,
    readonly endpoint = "",
    /** The limit of the member behind `too many requests`. */
    readonly limit = "",
  ) {
    super(limit ? `${reason} (${limit})` : reason);
    this.temporary = code === status.UNAVAILABLE || code === status.ABORTED || reason === TOO_MANY_REQUESTS;
  }
}

/** No member could be asked. The message lists each endpoint with its reason. */
export class UnreachableError extends ConcordError {
  override readonly temporary = true;
}

/** A write was sent, and no clear answer came. It may have been executed: read before you repeat it. */
export class OutcomeUnknownError extends ConcordError {
  override readonly temporary = true;
}

/** A read got no answer in time. */
export class OverdueError extends ConcordError {
  override readonly temporary = true;
}

/** A read or a watch needs a revision that no longer exists. Read the present keys again. */
export class CompactedError extends ConcordError {}

/** Other clients changed the keys of a transaction, so it has written nothing. */
export class ConflictError extends ConcordError {
  override readonly temporary = true;
}

/** A lease has ended or may end, and with it each lock and leadership that it holds. */
export class LeaseLostError extends ConcordError {
  override readonly temporary = true;
}

/** The client is closed. */
export class ClosedError extends ConcordError {}

export function isTemporary(error: unknown): error is ConcordError {
  return error instanceof ConcordError && error.temporary;
}

export function says(error: unknown, ...starts: string[]): boolean {
  return error instanceof RejectedError && starts.some((start) => error.reason.startsWith(start));
}

/** Whether the status leaves open what the member has done. */
export function isUnclear(error: RejectedError): boolean {
  return [status.UNAVAILABLE, status.CANCELLED, status.UNKNOWN, status.INTERNAL].includes(error.code);
}

export function isNetworkFailure(error: RejectedError): boolean {
  return isUnclear(error) && !/(etcdserver|concordkv): /.test(error.reason);
}

/** For `catch` after a call whose failure is harmless. */
export function ignoreFailure(error: unknown): void {
  if (!(error instanceof ConcordError)) throw error;
}
