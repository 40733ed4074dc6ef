import { Timer } from "lucide-static";
import type { v1 } from "proto-schema";
import { useCall } from "../../api";
import { formatCompact, formatCount, formatDuration } from "../../formats";
import { type Column, Empty, Loaded, Panel, Table } from "../../ui";
import { POLL_MILLIS, shortMethod } from "./spots";

/** The bars reach from 10 µs to 10 s, in equal parts for each power of ten. */
const percentOfScale = (micros: number) => Math.min(100, Math.max(0, ((Math.log10(micros || 1) - 1) / 6) * 100));

const p50 = (method: v1.MethodLoad) => Number(method.latency?.p50_micros ?? 0);
const p99 = (method: v1.MethodLoad) => Number(method.latency?.p99_micros ?? 0);
const rate = (method: v1.MethodLoad) => (Number(method.latency?.count ?? 0) * 1000) / method.duration_millis;

const COLUMNS: Column<v1.MethodLoad>[] = [
  { title: "Method", cell: ({ method }) => shortMethod(method), sortBy: ({ method }) => shortMethod(method) },
  { title: "Calls/s", width: 96, numeric: true, cell: (method) => formatCompact(rate(method)), sortBy: rate },
  {
    title: "Errors",
    width: 88,
    numeric: true,
    cell: ({ errors }) => formatCount(errors),
    sortBy: ({ errors }) => errors,
  },
  { title: "p50", width: 96, numeric: true, cell: (method) => formatDuration(p50(method) / 1000), sortBy: p50 },
  { title: "p99", width: 96, numeric: true, cell: (method) => formatDuration(p99(method) / 1000), sortBy: p99 },
  {
    title: "p50 to p99, on a log scale from 10 µs to 10 s",
    grow: 1.6,
    cell: (method) => (
      <span className="performance-scale" aria-hidden>
        <span style={{ left: `${percentOfScale(p50(method))}%`, right: `${100 - percentOfScale(p99(method))}%` }} />
      </span>
    ),
  },
];

export function MethodLatency() {
  const load = useCall("Inspection/Metrics", { window_seconds: 1, methods: true }, { everyMillis: POLL_MILLIS });
  return (
    <Panel title="Latency by method" detail="All keyspaces, last minute" flush>
      <Loaded query={load}>
        {({ methods }) => (
          <Table
            label="Methods"
            rows={methods}
            rowKey={({ method }) => method}
            columns={COLUMNS}
            maxRows={12}
            empty={
              <Empty icon={Timer} title="No calls in the last minute">
                A method appears here after its first call.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Panel>
  );
}
