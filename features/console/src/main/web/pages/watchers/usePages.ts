import { useState } from "react";
import { type Query, useQuery, type v1 } from "../../api";

const POLL_MILLIS = 2000;
const GROWTH = 4;
const MAX_PAGES = 64;

interface Paged {
  more: boolean;
  silent: v1.SilentMember[];
}

export interface Listing<Answer, Row> {
  /** The last page, with the totals. */
  answer: Answer;
  rows: Row[];
  silent: v1.SilentMember[];
}

/** Keeps the first pages of a list current. `loadMore` extends it; a longer list is renewed less often. */
export function usePages<Answer extends Paged, Row extends { id: string }>(
  filter: Record<string, unknown>,
  load: (after: Row | undefined, signal: AbortSignal) => Promise<Answer>,
  rowsOf: (answer: Answer) => Row[],
): Query<Listing<Answer, Row>> & { loadMore(): void } {
  const key = JSON.stringify(filter);
  const [extent, setExtent] = useState({ key, pages: 1 });
  const pages = extent.key === key ? extent.pages : 1;
  const query = useQuery(
    [key, pages],
    async (signal) => {
      // A row that moves between two pages arrives twice.
      const rows = new Map<string, Row>();
      const silent = new Map<bigint, v1.SilentMember>();
      let after: Row | undefined;
      for (let page = 1; ; page++) {
        const answer = await load(after, signal);
        for (const row of rowsOf(answer)) rows.set(row.id, row);
        for (const member of answer.silent) silent.set(member.id, member);
        after = rowsOf(answer).at(-1);
        if (page === pages || !answer.more || !after)
          return { answer, rows: [...rows.values()], silent: [...silent.values()], pages };
      }
    },
    { everyMillis: POLL_MILLIS * Math.min(pages, 5), keepPrevious: true },
  );
  const loadMore = () => {
    if (query.data?.answer.more && query.data.pages === pages)
      setExtent({ key, pages: Math.min(MAX_PAGES, pages * GROWTH) });
  };
  return { ...query, loadMore };
}
