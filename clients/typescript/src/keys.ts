import { isUtf8 } from "node:buffer";
import { create } from "@bufbuild/protobuf";
import { KeyValueSchema } from "./proto/etcd/kv_pb.js";

/** A key or a value. Text is stored as UTF-8. */
export type Data = string | Uint8Array;

/** The result of {@link prefix} or {@link between}, or {@link ALL_KEYS}. */
export interface KeyRange {
  readonly key: Buffer;
  /** As in etcd. Empty: only `key`. A zero byte: no end. */
  readonly rangeEnd: Buffer;
}

/** A single key or a range. */
export type Keys = Data | KeyRange;

const EMPTY = Buffer.alloc(0);
export const ZERO = Buffer.of(0);
export const ALL_KEYS: KeyRange = { key: ZERO, rangeEnd: ZERO };

/** The keys that begin with `start`. It must not be empty, so that an unset variable deletes nothing. */
export function prefix(start: Data): KeyRange {
  const key = toBuffer(start);
  if (key.length === 0) throw new RangeError("the prefix is empty: use ALL_KEYS for all keys");
  const last = key.findLastIndex((byte) => byte < 0xff);
  return {
    key,
    rangeEnd: last < 0 ? ZERO : Buffer.concat([key.subarray(0, last), Buffer.of(key.readUInt8(last) + 1)]),
  };
}

/** The keys from `start` to before `end`; with `null`, all from `start` on. */
export function between(start: Data, end: Data | null): KeyRange {
  if (end !== null && toBuffer(end).compare(ZERO) <= 0) {
    throw new RangeError("no key lies before this end: use null for a range without an end");
  }
  return { key: start.length === 0 ? ZERO : toBuffer(start), rangeEnd: toBuffer(end ?? ZERO) };
}

export function contains({ key: start, rangeEnd: end }: KeyRange, key: Buffer): boolean {
  return end.length === 0 ? key.equals(start) : key.compare(start) >= 0 && (end.equals(ZERO) || key.compare(end) < 0);
}

/**
 * Checks a text, or all texts in a message. UTF-8 would replace half a surrogate pair by U+FFFD, and so address another
 * key or name.
 */
export function checkTexts(value: unknown): void {
  if (typeof value === "string" && !value.isWellFormed()) {
    throw new TypeError(
      "a text is not valid Unicode: it has half a surrogate pair. Cut texts only between code points",
    );
  }
  if (typeof value === "object" && value && !ArrayBuffer.isView(value)) Object.values(value).forEach(checkTexts);
}

export function toBuffer(data: Data): Buffer {
  if (typeof data === "string") {
    checkTexts(data);
    return Buffer.from(data);
  }
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  throw new TypeError(`keys and values are strings or Uint8Arrays, not ${typeof data}`);
}

export function toRange(keys: Keys): KeyRange {
  return typeof keys === "object" && "rangeEnd" in keys ? keys : { key: toBuffer(keys), rangeEnd: EMPTY };
}

/** Returns a key for maps, which compare buffers by identity. */
export function identify(keys: KeyRange, keyspace = ""): string {
  return `${keyspace} ${keys.key.toString("hex")} ${keys.rangeEnd.toString("hex")}`;
}

/** A key with its value. */
export class Entry {
  constructor(
    readonly key: Buffer,
    readonly value: Buffer,
  ) {}

  /** The value, decoded as UTF-8. */
  get text(): string {
    return this.value.toString();
  }

  json<T = unknown>(): T {
    return JSON.parse(this.text);
  }

  /** For `JSON.stringify`: all fields as strings. Bytes that are no UTF-8 become `keyBase64` or `valueBase64`. */
  toJSON(): Record<string, string> {
    const fields = Object.entries(this).map(([name, field]) =>
      Buffer.isBuffer(field) && !isUtf8(field) ? [`${name}Base64`, field.toString("base64")] : [name, String(field)],
    );
    return Object.fromEntries(fields);
  }
}

/** A stored pair. */
export class KeyValue extends Entry {
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  readonly version: bigint;
  readonly lease: bigint;

  constructor(message = create(KeyValueSchema)) {
    super(toBuffer(message.key), toBuffer(message.value));
    this.createRevision = message.createRevision;
    this.modRevision = message.modRevision;
    this.version = message.version;
    this.lease = message.lease;
  }
}
