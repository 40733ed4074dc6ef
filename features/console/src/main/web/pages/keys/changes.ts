// Guarded changes of keys. Each one fails if a key is no longer as the user saw it.
import { call, type etcd, type Input } from "../../api";

/** The key is as in `seen`. Undefined: it does not exist. */
export function unchanged(key: Uint8Array, seen: Pick<etcd.KeyValue, "mod_revision"> | undefined): Input<etcd.Compare> {
  return { key, target: "MOD", result: "EQUAL", mod_revision: seen?.mod_revision ?? 0n };
}

/** A put that keeps the lease of an existing key. */
export function putOver(key: Uint8Array, value: Uint8Array, exists: boolean): Input<etcd.RequestOp> {
  return { request_put: { key, value, ignore_lease: exists } };
}

/** Writes a value if the key is still `seen`. `current` is the key after the attempt. */
export async function save(
  key: Uint8Array,
  value: Uint8Array,
  seen: etcd.KeyValue | undefined,
): Promise<{ saved: boolean; current?: etcd.KeyValue }> {
  const { succeeded, responses } = await call("KV/Txn", {
    compare: [unchanged(key, seen)],
    success: [putOver(key, value, !!seen), { request_range: { key } }],
    failure: [{ request_range: { key } }],
  });
  return { saved: succeeded, current: responses.at(-1)?.response_range?.kvs[0] };
}

export async function remove(seen: etcd.KeyValue): Promise<void> {
  const { succeeded } = await call("KV/Txn", {
    compare: [unchanged(seen.key, seen)],
    success: [{ request_delete_range: { key: seen.key } }],
  });
  if (!succeeded)
    throw new Error("The key has changed meanwhile, so it was not deleted. Close this dialog to see the change.");
}

/** Moves a value and its lease to a new key in one step. `overShards` permits keys of two shards. */
export async function rename(seen: etcd.KeyValue, key: Uint8Array, overShards: boolean): Promise<void> {
  const compare = [unchanged(seen.key, seen), unchanged(key, undefined)];
  const put = { key, value: seen.value, lease: seen.lease };
  const old = { key: seen.key };
  const idempotency_key = crypto.getRandomValues(new Uint8Array(16));
  const done = overShards
    ? (
        await call("Store/Commit", {
          conditions: compare.map((each) => ({ compare: each })),
          writes: [{ put }, { delete_range: old }],
          idempotency_key,
        })
      ).committed
    : (await call("KV/Txn", { compare, success: [{ request_put: put }, { request_delete_range: old }] })).succeeded;
  if (done) return;
  const { count } = await call("KV/Range", { key, count_only: true });
  throw new Error(
    count > 0n
      ? "A key with this name exists. Choose another name."
      : "The key has changed meanwhile, so it was not renamed. Close this dialog to see the change.",
  );
}
