// Requests of `Store/Commit`, which take effect once even if they are resent.

import { randomBytes } from "node:crypto";
import { create } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import type { Addition } from "./addition.js";
import type { Calls, RequestOptions } from "./calls.js";
import { ConflictError, isNamed, KeysUnsupportedError, OutcomeUnknownError, RejectedError } from "./errors.js";
import {
  type CommitRequest,
  CommitRequestSchema,
  type CommitResponse,
  Store,
  type Write as WriteMessage,
  WriteSchema,
} from "./proto/concord/store_pb.js";
import { asksAgain, commitKey } from "./resend.js";
import type { ScopedKey } from "./turns.js";

/** Members remember the key of a commit for 15 minutes. */
const RESEND_MILLIS = 120_000;
const MAX_ADD_COMMITS = 10;

export interface Write extends ScopedKey {
  /** Neither this nor `add`: a deletion. */
  value?: Buffer;
  lease?: bigint;
  /** Whether the key, which exists, keeps its lease. */
  ignoreLease?: boolean;
  /** The seconds of the lease that a sum still needs. */
  ttl?: bigint;
  add?: Addition;
}

/** Gives a commit new random bytes, and sends it. */
export async function sendCommit(
  calls: Calls,
  request: CommitRequest,
  options: RequestOptions,
): Promise<CommitResponse> {
  request.idempotencyKey = randomBytes(16);
  request.wantsEarlierResult = request.ofBlock;
  const resendMillis = request.writes.length + request.validate.length > 0 ? RESEND_MILLIS : 0;
  const response = await calls.send("write", Store.method.commit, request, { ...options, resendMillis });
  if (response.earlierResult.length === 0) return response;
  const reason = "concordkv: a transaction with this idempotency key was committed before";
  const result = Buffer.from(response.earlierResult);
  throw new RejectedError(reason, status.FAILED_PRECONDITION, "", "", "ALREADY_COMMITTED", result);
}

function toChange(add: Addition) {
  return { case: add.ttl || add.lease ? "expiringAdd" : "add", value: add } as const;
}

/** Commits one add, and returns its sum. */
export async function commitAdd(calls: Calls, add: Addition, options: RequestOptions): Promise<bigint> {
  const request = create(CommitRequestSchema, { writes: [{ change: toChange(add) }] });
  for (let count = 0; count < MAX_ADD_COMMITS; count++) {
    const { committed, sum } = await sendCommit(calls, request, options).catch((error) => {
      if (!(error instanceof RejectedError) || error.code !== status.UNIMPLEMENTED) throw error;
      if (error instanceof KeysUnsupportedError) throw error;
      const reason = `${error.reason}; with etcd, get and put the key in a transaction`;
      throw new RejectedError(`add is unavailable: ${reason}`, error.code, error.endpoint);
    });
    if (sum !== undefined) return sum;
    if (committed) {
      throw new OutcomeUnknownError("the add was applied, but its result is no longer known: do not repeat it", {
        idempotencyKey: options.idempotencyKey ?? commitKey(request.idempotencyKey),
      });
    }
    if (asksAgain(options.idempotencyKey)) {
      throw new ConflictError("the add was not applied, and never will be with this key: repeat it without the key");
    }
  }
  throw new ConflictError(`the add was not applied in ${MAX_ADD_COMMITS} commits: repeat it`);
}

export function toWrite({ keyspace, key, value, lease, ignoreLease, add }: Write): WriteMessage {
  if (add) return create(WriteSchema, { keyspace, change: toChange(add) });
  return create(WriteSchema, {
    keyspace,
    change: value
      ? { case: "put", value: { key, value, lease, ignoreLease } }
      : { case: "deleteRange", value: { key } },
  });
}

export function ignoreConflict(error: unknown): undefined {
  const aborted = error instanceof RejectedError && error.code === status.ABORTED;
  if (!aborted && !isNamed(error, "LOCK_TIMEOUT")) throw error;
}
