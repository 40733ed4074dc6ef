import { Hourglass } from "lucide-static";
import type { ReactNode } from "react";
import type { Query } from "../../api";
import { describeError, Empty, Loaded } from "../../ui";

/** As `Loaded`, but an index that is being built is no failure. The query repeats by itself. */
export function IndexResult<T>({ query, children }: { query: Query<T>; children(data: T): ReactNode }) {
  if (!query.error?.message.startsWith("the index is not ready")) return <Loaded query={query}>{children}</Loaded>;
  return (
    <Empty icon={Hourglass} title="The results appear when the index is ready">
      {describeError(query.error)}
    </Empty>
  );
}
