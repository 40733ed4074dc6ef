// The figures and the charts of the load.
import type { LoadHistory, Samples, v1 } from "../../api";
import {
  formatAge,
  formatCompact,
  formatCount,
  formatDuration,
  formatPercent,
  formatSize,
  plural,
} from "../../formats";
import { Chart, Meter, memberColor, type Series, Skeleton, Stat, Stats, seriesColor } from "../../ui";

/** Gets a sample, and those of the last seconds up to it. */
type Measure = (sample: v1.LoadSample, recent: v1.LoadSample[]) => number | null;
type Timed = "reads" | "writes" | "log_syncs";

/** The figures are those of this many samples, so that they do not flicker. */
const RECENT_SAMPLES = 10;

/** A smaller part of the quota would be a flat line below it. */
const QUOTA_SHOWN_FROM = 0.25;

/** Rates are means of this time, since the counts of single seconds jump. */
const RATE_MILLIS = 5000;

const total = (samples: v1.LoadSample[], count: (sample: v1.LoadSample) => bigint | number | undefined) =>
  samples.reduce((sum, sample) => sum + Number(count(sample) ?? 0), 0);

const rate =
  (count: (sample: v1.LoadSample) => bigint | undefined): Measure =>
  (_, recent) => {
    const millis = total(recent, (sample) => sample.duration_millis);
    return millis > 0 ? (total(recent, count) * 1000) / millis : null;
  };

const percentile =
  (timed: Timed, field: "p50_micros" | "p99_micros"): Measure =>
  (sample) =>
    sample[timed]?.count ? Number(sample[timed][field]) / 1000 : null;

function valuesOf(samples: Samples, measure: Measure): (number | null)[] {
  return samples.map((sample, index) => {
    if (!sample) return null;
    const near = samples.slice(Math.max(0, index - RATE_MILLIS / 1000), index + 1).filter((each) => each !== undefined);
    return measure(
      sample,
      near.filter((each) => sample.time_millis - each.time_millis < RATE_MILLIS),
    );
  });
}

export function LoadStats({ history }: { history: LoadHistory }) {
  const recent = history.cluster.slice(-RECENT_SAMPLES).filter((sample) => sample !== undefined);
  const last = recent.at(-1);
  const seconds = total(recent, (sample) => sample.duration_millis) / 1000;
  const requests = total(recent, (sample) => sample.requests);
  const errors = total(recent, (sample) => sample.errors);
  const perSecond = (count: number) => (seconds > 0 ? formatCompact(count / seconds) : undefined);
  const latency = (label: string, timed: Timed) => {
    // Percentiles have no average, so this is the newest sample with calls.
    const newest = recent.findLast((sample) => sample[timed]?.count)?.[timed];
    return (
      <Stat
        label={label}
        value={newest && formatDuration(Number(newest.p99_micros) / 1000)}
        detail={newest ? `p50 ${formatDuration(Number(newest.p50_micros) / 1000)}` : `no recent ${timed}`}
      />
    );
  };
  const quota = Number(last?.default_quota_bytes ?? 0);
  const used = Number(last?.default_used_bytes) / quota;
  return (
    <Stats>
      <Stat
        label="Requests"
        value={perSecond(requests)}
        unit="/s"
        detail={last ? `mean of ${formatAge(Math.round(seconds) * 1000)}` : "no samples yet"}
      />
      <Stat
        label="Errors"
        value={perSecond(errors)}
        unit="/s"
        detail={last && `${formatPercent(requests > 0 ? errors / requests : 0)} of requests`}
      />
      {latency("Read p99", "reads")}
      {latency("Write p99", "writes")}
      <Stat
        label="Keys"
        value={last && formatCount(last.keys)}
        detail={last && plural(last.watchers, "watch", "watches")}
      />
      <Stat
        label="Size of default"
        value={last && formatSize(last.default_used_bytes)}
        detail={
          quota > 0 ? (
            <>
              <Meter part={used} label="Used quota" />
              of {formatSize(quota)}
            </>
          ) : (
            last && "no quota"
          )
        }
      />
    </Stats>
  );
}

export function LoadCharts({ history, events }: { history: LoadHistory; events: v1.ClusterEvent[] }) {
  const marks = events.map((event) => ({ time: Number(event.time_millis), label: event.message }));
  const line = (label: string, measure: Measure, style: Partial<Series> = {}): Series => ({
    label,
    values: valuesOf(history.cluster, measure),
    ...style,
  });
  const byMember = (measure: Measure): Series[] =>
    history.members.map(({ id, name, samples }) => ({
      label: name,
      color: memberColor(id),
      values: valuesOf(samples, measure),
    }));
  const latency = (timed: Timed) => [
    line("p99", percentile(timed, "p99_micros")),
    line("p50", percentile(timed, "p50_micros"), { color: seriesColor(1) }),
  ];
  const last = history.cluster.findLast(Boolean);
  const nearQuota =
    last &&
    last.default_quota_bytes > 0n &&
    Number(last.default_used_bytes) > QUOTA_SHOWN_FROM * Number(last.default_quota_bytes);
  const sizes = [
    line("All data", (sample) => Number(sample.used_bytes)),
    line("default", (sample) => Number(sample.default_used_bytes)),
    ...(nearQuota
      ? [line("Its quota", (sample) => Number(sample.default_quota_bytes), { color: seriesColor(3), dashed: true })]
      : []),
  ];
  const requests = [
    line(
      "Reads",
      rate((sample) => sample.reads?.count),
    ),
    line(
      "Writes",
      rate((sample) => sample.writes?.count),
    ),
    line(
      "Errors",
      rate((sample) => sample.errors),
      { color: history.cluster.some((sample) => sample?.errors) ? "var(--danger-solid)" : seriesColor(3) },
    ),
  ];
  const common = { times: history.times, marks };
  return (
    <div className="overview-charts">
      <Chart {...common} title="Requests a second" series={requests} />
      <Chart {...common} title="Read latency" series={latency("reads")} format={formatDuration} />
      <Chart {...common} title="Write latency" series={latency("writes")} format={formatDuration} />
      <Chart {...common} title="Requests by member" series={byMember(rate((sample) => sample.requests))} />
      <Chart
        {...common}
        title="Log sync p99"
        series={byMember(percentile("log_syncs", "p99_micros"))}
        format={formatDuration}
      />
      <Chart {...common} title="Data size" series={sizes} format={formatSize} binary />
    </div>
  );
}

export function LoadSkeleton() {
  return (
    <>
      <div className="panel">
        <Skeleton height={64} />
      </div>
      <div className="overview-charts">
        {[0, 1, 2, 3, 4, 5].map((index) => (
          <div key={index} className="panel">
            <Skeleton height={170} />
          </div>
        ))}
      </div>
    </>
  );
}
