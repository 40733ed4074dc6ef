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

export function useKeyRights(): Query<KeyRights> {
  const session = useCall("Inspection/DescribeSession", {});
  const data = useMemo(() => {
    if (!session.data) return undefined;
    const { root, permissions, shards, transactions } = session.data;
    const without = (type: string) =>
      mergeRanges(root ? [prefixRange(NO_BYTES)] : permissions.filter((each) => each.permType !== type));
    const writable = without("READ");
    const writeRefusal = (range: KeyRange) => !rangesCover(writable, range) && "Your roles do not permit this change.";
    return { readable: without("WRITE"), sharded: shards > 0, transactions, writeRefusal };
  }, [session.data]);
  return { ...session, data };
}
