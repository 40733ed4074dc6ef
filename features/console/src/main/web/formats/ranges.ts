// Ranges of keys in etcd's notation, as roles grant them.
import { compareBytes, concatBytes, equalBytes, prefixRange } from "./bytes";

export interface KeyRange {
  key: Uint8Array;
  /** Empty: only `key`. A zero byte: all keys from `key` on. */
  range_end: Uint8Array;
}

const ZERO = Uint8Array.of(0);

/** The least key above `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concatBytes(key, ZERO);
}

function explicit({ key, range_end }: KeyRange): KeyRange {
  return { key: key.length === 0 ? ZERO : key, range_end: range_end.length === 0 ? keyAfter(key) : range_end };
}

function compareEnds(a: Uint8Array, b: Uint8Array): number {
  return equalBytes(a, ZERO) || equalBytes(b, ZERO)
    ? Number(equalBytes(a, ZERO)) - Number(equalBytes(b, ZERO))
    : compareBytes(a, b);
}

function isBelow(key: Uint8Array, end: Uint8Array): boolean {
  return equalBytes(end, ZERO) || compareBytes(key, end) < 0;
}

/** The same keys as few ranges as possible, in order. Each has an end. */
export function mergeRanges(ranges: KeyRange[]): KeyRange[] {
  const merged: KeyRange[] = [];
  for (const range of ranges.map(explicit).sort((a, b) => compareBytes(a.key, b.key))) {
    const last = merged.at(-1);
    if (!isBelow(range.key, range.range_end)) continue;
    if (!last || !(isBelow(range.key, last.range_end) || equalBytes(range.key, last.range_end))) merged.push(range);
    else if (compareEnds(range.range_end, last.range_end) > 0) last.range_end = range.range_end;
  }
  return merged;
}

/** The parts of merged ranges that lie within `bounds`. */
export function rangesWithin(merged: KeyRange[], bounds: KeyRange): KeyRange[] {
  const { key, range_end } = explicit(bounds);
  return merged
    .map((range) => ({
      key: compareBytes(range.key, key) > 0 ? range.key : key,
      range_end: compareEnds(range.range_end, range_end) < 0 ? range.range_end : range_end,
    }))
    .filter((range) => isBelow(range.key, range.range_end));
}

/** Whether merged ranges contain all keys of `wanted`. */
export function rangesCover(merged: KeyRange[], wanted: KeyRange): boolean {
  const whole = explicit(wanted);
  return rangesWithin(merged, whole).some(
    (part) => equalBytes(part.key, whole.key) && equalBytes(part.range_end, whole.range_end),
  );
}

/** The longest prefix that all keys of a range with an end have. */
export function commonPrefix({ key, range_end }: KeyRange): Uint8Array {
  let length = equalBytes(key, ZERO) && equalBytes(range_end, ZERO) ? 0 : key.length;
  while (length > 0 && compareEnds(prefixRange(key.subarray(0, length)).range_end, range_end) < 0) length--;
  return key.subarray(0, length);
}
