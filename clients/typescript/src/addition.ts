// The arguments and the arithmetic of an atomic add. The errors equal those of a member.

import { status } from "@grpc/grpc-js";
import { RejectedError } from "./errors.js";
import { type Data, toBuffer } from "./keys.js";
import { positive } from "./waiting.js";

export const ADD_ERRORS = {
  NOT_AN_INTEGER: "cannot add to a value that is not a decimal 64-bit integer",
  INTEGER_OVERFLOW: "the sum does not fit into 64 bits",
  OUT_OF_BOUNDS: "the sum would be out of bounds",
};

const LOWEST = -(2n ** 63n);
const HIGHEST = 2n ** 63n - 1n;
const NAMED_KEY_BYTES = 100;
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cn}\p{Co}\p{Zl}\p{Zp}\ufffd]/u;

/** The inclusive bounds of a sum. */
export interface AddBounds {
  min?: bigint | number;
  max?: bigint | number;
}

/** The lease and the TTL apply only if the add creates its key. Give at most one of them. */
export interface AddOptions extends AddBounds {
  lease?: bigint;
  /** The time after which the cluster deletes the key. It is rounded up. */
  ttlSeconds?: number;
}

export const ADD_OPTIONS = ["min", "max", "lease", "ttlSeconds"] as const;

export interface Addition {
  key: Buffer;
  delta: bigint;
  min?: bigint;
  max?: bigint;
  lease?: bigint;
  ttl?: bigint;
}

export function toAddition(key: Data, delta: bigint | number, { min, max, lease, ttlSeconds }: AddOptions): Addition {
  if (lease && ttlSeconds !== undefined) throw new TypeError("give either a lease or ttlSeconds");
  return {
    key: Buffer.from(toBuffer(key)), // the caller may reuse its buffer
    delta: toInteger("delta", delta),
    min: min === undefined ? undefined : toInteger("min", min),
    max: max === undefined ? undefined : toInteger("max", max),
    lease,
    ttl: ttlSeconds === undefined ? undefined : BigInt(Math.ceil(positive("ttlSeconds", ttlSeconds))),
  };
}

/** Returns one add that succeeds exactly if both do, if there is one. `clients/contract/adds.tsv` has the rule. */
export function mergeAdditions(first: Addition, later: Addition): Addition | undefined {
  let { min = LOWEST, max = HIGHEST } = first;
  // A missing bound moves only if the later delta could undo an overflow of the first sum.
  if (min !== LOWEST || (first.delta < 0 && later.delta > 0)) min += later.delta;
  if (max !== HIGHEST || (first.delta > 0 && later.delta < 0)) max += later.delta;
  const delta = first.delta + later.delta;
  if (![delta, min, max].every(fits)) return undefined;
  if (later.min !== undefined && later.min > min) min = later.min;
  if (later.max !== undefined && later.max < max) max = later.max;
  return min <= max ? { ...first, delta, min, max } : undefined;
}

/** Returns the sum as decimal text. A missing value counts as 0. */
export function applyAddition({ key, delta, min = LOWEST, max = HIGHEST }: Addition, value?: Buffer): Buffer {
  const text = value?.toString() ?? "0";
  if (!/^-?[0-9]{1,19}$/.test(text) || !fits(BigInt(text))) throw addError("NOT_AN_INTEGER", key);
  const sum = BigInt(text) + delta;
  if (!fits(sum)) throw addError("INTEGER_OVERFLOW", key);
  if (sum < min || sum > max) {
    const bounds = (min === LOWEST ? "" : `, min ${min}`) + (max === HIGHEST ? "" : `, max ${max}`);
    throw addError("OUT_OF_BOUNDS", key, `, delta ${delta}${bounds}`);
  }
  return Buffer.from(String(sum));
}

function fits(number: bigint): boolean {
  return number >= LOWEST && number <= HIGHEST;
}

function toInteger(name: string, number: bigint | number): bigint {
  if (typeof number === "bigint" ? fits(number) : Number.isSafeInteger(number)) return BigInt(number);
  throw new RangeError(`${name} is the ${typeof number} ${number}: give a safe integer or a signed 64-bit bigint`);
}

function addError(name: keyof typeof ADD_ERRORS, key: Buffer, details = ""): RejectedError {
  const start = key.subarray(0, NAMED_KEY_BYTES);
  const text = UNPRINTABLE.test(start.toString()) ? `0x${start.toString("hex")}` : start.toString();
  const named = start.length < key.length ? `${text}...` : text;
  const reason = `concordkv: ${ADD_ERRORS[name]}: key ${named}${details}. Nothing was written`;
  const error = new RejectedError(reason, status.FAILED_PRECONDITION, "", "", name);
  if (name === "OUT_OF_BOUNDS") error.key = key;
  return error;
}
