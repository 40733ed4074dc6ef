import { useLoad, type v1 } from "../../api";
import { formatDuration } from "../../formats";
import { Chart, Columns, Loaded, memberColor, Panel, Skeleton, useTimeSpan } from "../../ui";

const p99 = (latency?: v1.Latency) => (latency?.count ? Number(latency.p99_micros) / 1000 : null);

/** The load and the latency of each member, over all keyspaces. */
export function MemberCharts() {
  const load = useLoad(useTimeSpan());
  const charts = (
    <Loaded query={load} skeleton={<Skeleton height={176} />}>
      {({ times, members }) => {
        const series = (value: (sample: v1.LoadSample) => number | null) =>
          members.map(({ id, name, samples }) => ({
            label: name,
            color: memberColor(id),
            values: samples.map((sample) => (sample ? value(sample) : null)),
          }));
        const requests = series((sample) => (Number(sample.requests) * 1000) / sample.duration_millis);
        return (
          <Columns minWidth={200}>
            <Chart title="Requests a second" times={times} series={requests} />
            <Chart
              title="Reads, p99"
              times={times}
              series={series(({ reads }) => p99(reads))}
              format={formatDuration}
            />
            <Chart
              title="Writes, p99"
              times={times}
              series={series(({ writes }) => p99(writes))}
              format={formatDuration}
            />
          </Columns>
        );
      }}
    </Loaded>
  );
  return load.data && (!load.error || load.error.transient) ? charts : <Panel flush>{charts}</Panel>;
}
