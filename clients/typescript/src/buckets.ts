// The buckets of keys in a sharded keyspace, as docs/formats/routing.md defines them.

import { type KeyRange, prefix, ZERO } from "./keys.js";
import { Partitioning_Input as Input, type Partitioning } from "./proto/concord/keyspaces_pb.js";

const CRC32C = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** The part of a key that selects its shard: all of it, its `{tag}`, or a number of leading path segments. */
export type PartitionBy = "key" | "tag" | number;

export function toPartitioning(by: PartitionBy, shards = 0): { input: Input; pathParts?: number } | undefined {
  if (by === "key") return undefined;
  if (by !== "tag" && !(Number.isInteger(by) && by >= 1 && by <= 127)) {
    throw new RangeError(`partitioning is ${by}: give "key", "tag", or 1 to 127 path segments`);
  }
  if (!shards) throw new RangeError("only a sharded keyspace has a partitioning: also give shards");
  return by === "tag" ? { input: Input.TAG } : { input: Input.PATH, pathParts: by };
}

/** Returns the bucket of a key or a range; `undefined` if the keys of the range can have different ones. */
export function bucketOf(partitioning: Partitioning, { key, rangeEnd }: KeyRange): number | undefined {
  const part = hashedPart(partitioning, key);
  if (rangeEnd.length > 0) {
    if (!part || rangeEnd.equals(ZERO)) return undefined;
    if (rangeEnd.compare(prefix(key.subarray(0, part.end + 1)).rangeEnd) > 0) return undefined;
  }
  let crc = ~0;
  for (const byte of key.subarray(part?.start, part?.end)) crc = (CRC32C[(crc ^ byte) & 0xff] ?? 0) ^ (crc >>> 8);
  return ~crc >>> 16;
}

/** Returns the tag or the path of a key; `undefined` if it has no complete one. */
function hashedPart({ input, pathParts }: Partitioning, key: Buffer): { start: number; end: number } | undefined {
  if (input === Input.TAG) {
    const start = key.indexOf("{") + 1;
    const end = key.indexOf("}", start);
    return start > 0 && end > start ? { start, end } : undefined;
  }
  let end = 0;
  for (let part = 0; part < pathParts && end >= 0; part++) end = key.indexOf("/", end + 1);
  return input === Input.PATH && end >= 0 ? { start: 0, end } : undefined;
}

/** Suggests another name unless all keys under `name/` share a bucket, which no split divides. */
export function lockNameAdvice(partitioning: Partitioning, name: string): string | undefined {
  const works = (each: string) => hashedPart(partitioning, Buffer.from(`${each}/`));
  if (works(name)) return undefined;
  if (partitioning.input === Input.PATH) {
    let longer = name;
    while (!works(longer)) longer += "/lock";
    return `use a name such as "${longer}"`;
  }
  const where = partitioning.input === Input.TAG ? "" : ' in a keyspace with partitioning: "tag" (--by=hash:tag)';
  return `use a name such as "{${name.replace(/[{}]/g, "") || "lock"}}"${where}`;
}
