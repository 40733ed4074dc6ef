// The orders of hot spots, and the names and links of their rows.
import type { v1 } from "proto-schema";
import { formatCompact, formatSize } from "../../formats";
import { href } from "../../ui";

export const POLL_MILLIS = 2000;

export interface Order {
  value: string;
  label: string;
  request: v1.HotKeysRequest_Order;
  heat(spot: v1.HotSpot): number;
  format(heat: number): string;
}

const rate = (noun: string) => (heat: number) => `${formatCompact(heat)} ${noun}/s`;

export const ORDERS: Order[] = [
  {
    value: "calls",
    label: "Calls",
    request: "CALLS",
    heat: (spot) => spot.reads_per_second + spot.writes_per_second,
    format: rate("calls"),
  },
  { value: "reads", label: "Reads", request: "READS", heat: (spot) => spot.reads_per_second, format: rate("reads") },
  {
    value: "writes",
    label: "Writes",
    request: "WRITES",
    heat: (spot) => spot.writes_per_second,
    format: rate("writes"),
  },
  {
    value: "bytes",
    label: "Bytes",
    request: "BYTES",
    heat: (spot) => spot.bytes_per_second,
    format: (heat) => `${formatSize(Math.round(heat))}/s`,
  },
];

/** The server shows only this many bytes of a key. */
const KEY_BYTES = 256;

/** The address of a key. The start of a range, and a key that may be cut, open as a prefix. */
export function keyHref(key: Uint8Array, range: boolean): string {
  if (range && key.length === 1 && key[0] === 0) return href("keys");
  return href("keys", range || key.length >= KEY_BYTES ? { prefix: key } : { key });
}

/** `KV/Put` for `etcdserverpb.KV/Put`. */
export function shortMethod(method: string): string {
  return method.slice(method.lastIndexOf(".") + 1);
}
