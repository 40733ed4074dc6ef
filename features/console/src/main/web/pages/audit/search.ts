import { useState } from "react";
import {
  type ApiError,
  asApiError,
  call,
  DEFAULT_KEYSPACE,
  type Query,
  type RequestOf,
  useQuery,
  type v1,
} from "../../api";
import { formatCount, formatId } from "../../formats";

export type Filter = RequestOf<"Inspection/ReadAudit">;

const PAGE_ENTRIES = 200;

/** A member searches at most 16 MiB for a call. After this many calls, the user decides whether to go on. */
const MAX_CALLS = 8;

const MAX_KEPT_ENTRIES = 10_000;

/** The time of a member that has read no entry. */
const NOT_SEARCHED = 2n ** 63n - 1n;

export interface Found extends v1.ReadAuditResponse {
  /** All matching entries from this time on are in the list. */
  searchedMillis?: bigint;
}

export function readAudit(request: Filter, signal?: AbortSignal): Promise<v1.ReadAuditResponse> {
  return call("Inspection/ReadAudit", request, { keyspace: DEFAULT_KEYSPACE, signal });
}

/** Adds a page of entries to `before`. */
async function searchOn(filter: Filter, before: Found | undefined, signal?: AbortSignal): Promise<Found> {
  const goal = (before?.entries.length ?? 0) + PAGE_ENTRIES;
  let found = before;
  let calls = 0;
  do {
    const limit = goal - (found?.entries.length ?? 0);
    const page = await readAudit({ ...filter, limit, from: found?.next }, signal);
    const unfinished = page.members.filter(
      (member) => member.searched_millis !== NOT_SEARCHED && page.next.some((next) => next.member_id === member.id),
    );
    const horizon = BigInt(Math.max(0, ...unfinished.map((member) => Number(member.searched_millis))));
    found = {
      ...page,
      entries: [...(found?.entries ?? []), ...page.entries],
      silent: [...new Map([...(found?.silent ?? []), ...page.silent].map((member) => [member.id, member])).values()],
      searchedMillis: page.entries.at(-1)?.time_millis ?? (horizon || undefined),
    };
  } while (found.next.length > 0 && found.entries.length < goal && ++calls < MAX_CALLS);
  return found;
}

/** The entries that match, without polling: with `--audit-log=all`, each search is an entry itself. */
export function useSearch(filter: Filter): { query: Query<Found>; loadOlder(): void; olderReason: string | false } {
  const first = useQuery(["audit", filter], (signal) => searchOn(filter, undefined, signal), { keepPrevious: true });
  const [state, setState] = useState<{ after?: Found; found?: Found; error?: ApiError; busy?: boolean }>({});
  const older = state.after === first.data ? state : {};
  const found = older.found ?? first.data;
  const loadOlder = () => {
    const after = first.data;
    setState({ after, found, busy: true });
    searchOn(filter, found).then(
      (more) => setState({ after, found: more }),
      (error) => setState({ after, found, error: asApiError(error) }),
    );
  };
  const full =
    (found?.entries.length ?? 0) >= MAX_KEPT_ENTRIES &&
    `The page keeps ${formatCount(MAX_KEPT_ENTRIES)} entries. Choose an earlier time.`;
  return {
    query: { ...first, data: found, error: first.error ?? older.error },
    loadOlder,
    olderReason: older.busy ? "The search is running." : full,
  };
}

export function formatPosition(position?: v1.AuditPosition): string {
  return position ? `${formatId(position.member_id)}-${position.file}-${position.offset}` : "";
}

export function parsePosition(text: string): v1.AuditPosition | undefined {
  const parts = /^([0-9a-f]{1,16})-(\d{1,18})-(\d{1,18})$/.exec(text);
  return parts ? { member_id: BigInt(`0x${parts[1]}`), file: BigInt(parts[2]), offset: BigInt(parts[3]) } : undefined;
}
