import { call, type etcd, type RequestOf } from "../../api";
import { compareBytes, prefixRange, toBase64 } from "../../formats";

export const POLL_MILLIS = 3000;

const MAX_LOCKS = 200;
const MAX_SEARCHED_PAGES = 20;
const LOCKS_PER_TRANSACTION = 16;
const SLASH = 0x2f;

/** The id in hexadecimal digits, as `formatId` writes it. */
export function parseLeaseId(text: string): bigint | undefined {
  return /^[0-9a-f]{1,16}$/i.test(text) ? BigInt.asIntN(64, BigInt(`0x${text}`)) || undefined : undefined;
}

/** The common prefix `NAME/` of all candidates for the lock that `key` belongs to. */
export function lockPrefix(key: Uint8Array): Uint8Array {
  return key.subarray(0, key.lastIndexOf(SLASH) + 1);
}

/** The name of a lock, or its slash if the name is empty. */
export function lockName(prefix: Uint8Array): Uint8Array {
  return prefix.length > 1 ? prefix.subarray(0, -1) : prefix;
}

/** The candidates in the order in which they get the lock, as etcd's clients read them. */
export function queueRequest(prefix: Uint8Array, limit: bigint): RequestOf<"KV/Range"> {
  return { ...prefixRange(prefix), sort_target: "CREATE", sort_order: "ASCEND", limit };
}

export interface Lock {
  prefix: Uint8Array;
  holder: etcd.KeyValue;
  waiting: bigint;
}

/** Finds the locks whose name contains a text. `complete` is false if a limit has ended the search. */
export async function findLocks(
  matches: (prefix: Uint8Array) => boolean,
  signal: AbortSignal,
): Promise<{ locks: Lock[]; complete: boolean }> {
  const found = new Map<string, Uint8Array>();
  let from = 0n;
  let pages = 0;
  do {
    const page = await call("Inspection/ListLeases", { from_id: from, only_locks: true }, { signal });
    for (const prefix of page.leases.flatMap((lease) => lease.lock_keys.map(lockPrefix))) {
      if (matches(prefix)) found.set(toBase64(prefix), prefix);
    }
    from = page.next_id;
  } while (from !== 0n && ++pages < MAX_SEARCHED_PAGES && found.size <= MAX_LOCKS);

  const prefixes = [...found.values()].sort(compareBytes).slice(0, MAX_LOCKS);
  const locks: Lock[] = [];
  for (let start = 0; start < prefixes.length; start += LOCKS_PER_TRANSACTION) {
    const part = prefixes.slice(start, start + LOCKS_PER_TRANSACTION);
    const { responses } = await call(
      "KV/Txn",
      { success: part.map((prefix) => ({ request_range: queueRequest(prefix, 1n) })) },
      { signal },
    );
    responses.forEach(({ response_range: range }, index) => {
      if (range?.kvs.length) locks.push({ prefix: part[index], holder: range.kvs[0], waiting: range.count - 1n });
    });
  }
  return { locks, complete: from === 0n && found.size <= MAX_LOCKS };
}
