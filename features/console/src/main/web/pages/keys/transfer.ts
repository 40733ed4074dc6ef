// The export and import of many keys.
import { ApiError, asApiError, call, type etcd } from "../../api";
import { equalBytes, formatCount, formatSize, type KeyRange, keyAfter, type Pair, plural } from "../../formats";
import { putOver, unchanged } from "./changes";

/** The browser holds a whole file in its memory. */
export const MAX_TRANSFER_KEYS = 100_000;
export const MAX_FILE_BYTES = 256 << 20;

const PAGE_BYTES = 4 << 20;
const BATCH_BYTES = 512 << 10;
/** The default of `--max-txn-ops`. */
const BATCH_KEYS = 128;

export interface Progress {
  signal: AbortSignal;
  report(done: number): void;
}

/** Reads all pairs at one revision. In a sharded keyspace, each page has a time of its own. */
export async function readAll(
  ranges: KeyRange[],
  at: bigint,
  sharded: boolean,
  { signal, report }: Progress,
): Promise<Pair[]> {
  const pairs: Pair[] = [];
  let [revision, limit, bytes] = [at, 16, 0];
  for (const { key: first, range_end } of ranges) {
    for (let key: Uint8Array | undefined = first; key;) {
      let page: etcd.RangeResponse;
      try {
        page = await call("KV/Range", { key, range_end, revision, limit: BigInt(limit) }, { signal });
      } catch (error) {
        if (signal.aborted) throw new ApiError("CANCELLED", "No file was saved.");
        // Large values may follow small ones.
        if (limit === 1 || asApiError(error).code !== "RESOURCE_EXHAUSTED") throw error;
        limit = Math.ceil(limit / 16);
        continue;
      }
      const pageBytes = page.kvs.reduce((sum, pair) => sum + pair.key.length + pair.value.length, 0);
      if (!sharded && revision === 0n) revision = page.header?.revision ?? 0n;
      for (const pair of page.kvs) pairs.push(pair);
      bytes += pageBytes;
      if (bytes * 1.4 + pairs.length * 32 > MAX_FILE_BYTES)
        throw new Error(
          `The file would exceed ${formatSize(MAX_FILE_BYTES)}. Choose a longer prefix, or use the command.`,
        );
      limit = Math.max(1, Math.min(5000, limit * 4, Math.floor((limit * PAGE_BYTES) / (pageBytes + 1))));
      key = page.more ? keyAfter(pairs[pairs.length - 1].key) : undefined;
      report(pairs.length);
    }
  }
  return pairs;
}

/** A pair of a file, compared with the store. */
export interface PlannedPair extends Pair {
  effect: "new" | "changed" | "equal";
  /** The revision of the stored key; 0: none. */
  mod_revision: bigint;
}

/** Runs `send` for batches that fit into one transaction. The keys of a sharded keyspace go one by one. */
async function inBatches<T extends Pair>(
  pairs: T[],
  sharded: boolean,
  { signal, report }: Progress,
  send: (batch: T[]) => Promise<void>,
): Promise<void> {
  let most = sharded ? 1 : BATCH_KEYS;
  for (let done = 0; done < pairs.length;) {
    signal.throwIfAborted();
    let bytes = 0;
    const batch = pairs.slice(done, done + most).filter(({ key, value }, at) => {
      bytes += 2 * key.length + value.length;
      return at === 0 || bytes <= BATCH_BYTES;
    });
    try {
      await send(batch);
      done += batch.length;
      report(done);
    } catch (error) {
      // The server may have lower limits.
      if (batch.length === 1 || !/too many operations|too large|larger than max/.test(asApiError(error).message))
        throw error;
      most = Math.ceil(batch.length / 2);
    }
  }
}

export async function planImport(pairs: Pair[], sharded: boolean, progress: Progress): Promise<PlannedPair[]> {
  const plan: PlannedPair[] = [];
  await inBatches(pairs, sharded, progress, async (batch) => {
    const { responses } = await call(
      "KV/Txn",
      { success: batch.map(({ key }) => ({ request_range: { key } })) },
      progress,
    );
    batch.forEach((pair, at) => {
      const stored = responses[at].response_range?.kvs[0];
      plan.push({
        ...pair,
        mod_revision: stored?.mod_revision ?? 0n,
        effect: !stored ? "new" : equalBytes(stored.value, pair.value) ? "equal" : "changed",
      });
    });
  });
  return plan;
}

/**
 * Writes the pairs. It stops at the first batch with a key that has changed since the plan. The signal lets the running
 * batch finish, so each error can say how many keys were written.
 */
export async function runImport(plan: PlannedPair[], sharded: boolean, progress: Progress): Promise<void> {
  let written = 0;
  try {
    await inBatches(plan, sharded, progress, async (batch) => {
      const { succeeded } = await call("KV/Txn", {
        compare: batch.map((pair) => unchanged(pair.key, pair)),
        success: batch.map(({ key, value, effect }) => putOver(key, value, effect !== "new")),
      });
      if (!succeeded) throw new Error("A key has changed since the preview, so the import has stopped");
      written += batch.length;
    });
  } catch (cause) {
    const error = asApiError(cause);
    const count = `${error.transient ? "At least " : ""}${formatCount(written)} of ${plural(plan.length, "key")}`;
    const result = `${count} were written, and stay. The preview shows the remaining changes.`;
    if (cause === progress.signal.reason) throw new ApiError("CANCELLED", result);
    throw new ApiError(error.code, `${error.message.replace(/\.$/, "")}. ${result}`, error.keyspace);
  }
}
