import type { v1 } from "proto-schema";
import { useLoad } from "../../api";
import { formatDuration } from "../../formats";
import { Chart, Columns, Loaded, memberColor, Panel, Segmented, Skeleton, useParam } from "../../ui";

const WINDOWS = [
  { value: "5m", label: "5 min", seconds: 300 },
  { value: "1h", label: "1 h", seconds: 3600 },
  { value: "6h", label: "6 h", seconds: 21_600 },
];

function useWindow() {
  const [chosen, choose] = useParam("window", WINDOWS[0].value);
  return [WINDOWS.find(({ value }) => value === chosen) ?? WINDOWS[0], choose] as const;
}

export function WindowChoice() {
  const [shown, choose] = useWindow();
  return <Segmented label="Time span of the charts" options={WINDOWS} value={shown.value} onChange={choose} />;
}

const p99 = (latency?: v1.Latency) => (latency?.count ? Number(latency.p99_micros) / 1000 : null);

/** The load and the latency of each member, over all keyspaces. */
export function MemberCharts() {
  const load = useLoad(useWindow()[0].seconds);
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
