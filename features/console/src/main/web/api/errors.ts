const CODES = [
  "OK",
  "CANCELLED",
  "UNKNOWN",
  "INVALID_ARGUMENT",
  "DEADLINE_EXCEEDED",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "UNAUTHENTICATED",
] as const;

/** A status of gRPC, or `UNREACHABLE` if the member gave no answer. */
export type ErrorCode = (typeof CODES)[number] | "UNREACHABLE";

export class ApiError extends Error {
  readonly code: ErrorCode;
  readonly keyspace: string;

  constructor(code: ErrorCode | number, message: string, keyspace = "default") {
    super(message.replace(/^((etcdserver|concordkv|mvcc|auth): )+/, ""));
    this.code = typeof code === "number" ? (CODES[code] ?? "UNKNOWN") : code;
    this.keyspace = keyspace;
  }

  /** Whether the call had no valid token. */
  get needsLogin(): boolean {
    return this.code === "UNAUTHENTICATED" || /^(user name is empty|revision of auth store is old)/.test(this.message);
  }

  /** Whether the same call may succeed later. A write with such an error may have been applied. */
  get transient(): boolean {
    return this.code === "UNREACHABLE" || this.code === "UNAVAILABLE" || this.code === "DEADLINE_EXCEEDED";
  }
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError("UNKNOWN", error instanceof Error ? error.message : String(error));
}
