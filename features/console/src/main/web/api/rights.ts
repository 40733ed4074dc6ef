// The keys that the user may read and write in the selected keyspace. The server checks each call itself.
import { useMemo } from "react";
import { type KeyRange, mergeRanges, NO_BYTES, prefixRange, rangesCover } from "../formats";
import { type Query, useCall } from "./hooks";

export interface KeyRights {
  readable: KeyRange[];
  sharded: boolean;
  /** Whether a commit may use several shards. */
  transactions: boolean;
  /** The reason why the user may not change `range`, as `disabledReason` takes it. */
  writeRefusal(range: KeyRange): string | false;
}

/** The shell loads all queries again when the permissions change, so this one needs no poll. */
export function useKeyRights(): Query<KeyRights> {
  const session = useCall("Inspection/DescribeSession", {});
  const data = useMemo(() => {
    if (!session.data) return undefined;
    const { root, permissions, shards, transactions } = session.data;
    const without = (type: string) =>
      mergeRanges(root ? [prefixRange(NO_BYTES)] : permissions.filter((each) => each.permType !== type));
    const writable = without("READ");
    const readable = without("WRITE");
    const writeRefusal = (range: KeyRange) =>
      (!rangesCover(writable, range) && "Your roles do not permit this change.") ||
      (!rangesCover(readable, range) &&
        "Your roles lack the read permission. The console needs it, because it checks a key before it changes it.");
    return { readable, sharded: shards > 0, transactions, writeRefusal };
  }, [session.data]);
  return { ...session, data };
}
