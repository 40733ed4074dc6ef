// The file of an export: JSON with keys and values in Base64, as `etcdctl get --prefix -w json` prints it.
import { compareBytes, equalBytes, escapeBytes, fromBase64, toBase64 } from "./bytes";

export interface Pair {
  key: Uint8Array;
  value: Uint8Array;
}

/** The parts of the file, with one pair in each line. */
export function writePairs(pairs: (Pair & { lease?: bigint })[]): string[] {
  const lines = pairs.map(
    ({ key, value, lease }, at) =>
      `${at > 0 ? "," : ""}\n{"key":"${toBase64(key)}","value":"${toBase64(value)}"${lease ? `,"lease":${lease}` : ""}}`,
  );
  return ['{"kvs":[', ...lines, "\n]}\n"];
}

/** The pairs of a file in the order of their keys. Throws an error that names the first fault. */
export function readPairs(text: string): Pair[] {
  let entries: unknown;
  try {
    entries = JSON.parse(text.replace(/^\ufeff/, ""))?.kvs;
  } catch {
    entries = undefined;
  }
  if (!Array.isArray(entries))
    throw new Error(
      "The file has no JSON list “kvs”. Choose an export, or the output of etcdctl get --prefix -w json.",
    );
  const pairs = entries.map((entry, at) => {
    const decode = (name: string) => {
      const field = entry?.[name] ?? "";
      try {
        if (typeof field === "string") return fromBase64(field);
      } catch {
        // The error below names the entry.
      }
      throw new Error(`Entry ${at + 1}: “${name}” is not in Base64.`);
    };
    const pair = { key: decode("key"), value: decode("value") };
    if (pair.key.length === 0) throw new Error(`Entry ${at + 1} has no key.`);
    if (String(entry.lease ?? 0) !== "0")
      throw new Error(
        `The key ${escapeBytes(pair.key)} had a lease, and would never expire. Use concord import with --leased.`,
      );
    return pair;
  });
  pairs.sort((a, b) => compareBytes(a.key, b.key));
  const twice = pairs.find((pair, at) => at > 0 && equalBytes(pair.key, pairs[at - 1].key));
  if (twice) throw new Error(`The file has the key ${escapeBytes(twice.key)} twice.`);
  return pairs;
}
