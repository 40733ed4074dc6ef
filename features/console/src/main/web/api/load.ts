// The load of the cluster over time, for charts.
import type { v1 } from "proto-schema";
import { useRef } from "react";
import { call } from "./calls";
import { type Query, useQuery } from "./hooks";

/** One entry for each time of the history. A missing sample is undefined. */
export type Samples = (v1.LoadSample | undefined)[];

export interface LoadHistory {
  /** Each step from the oldest sample on, in Unix milliseconds. The last one has a sample, if any has. */
  times: number[];
  cluster: Samples;
  /** A dead member keeps the samples that it has sent before. */
  members: { id: bigint; name: string; samples: Samples }[];
  silent: v1.SilentMember[];
}

const POLL_MILLIS = 2000;

/** Adds the new samples of `answer` to `previous`, and drops those that have left the window. */
function extendHistory(
  previous: LoadHistory | undefined,
  answer: v1.MetricsResponse,
  windowSeconds: number,
): LoadHistory {
  const step = answer.step_seconds * 1000;
  const newest = answer.cluster.at(-1)?.time_millis ?? previous?.times.at(-1) ?? Math.floor(Date.now() / step) * step;
  const count = Math.floor((windowSeconds * 1000) / step);
  const oldest = Math.min(
    ...[previous?.cluster.find(Boolean), answer.cluster.at(0)].map((sample) => Number(sample?.time_millis ?? newest)),
  );
  // A young cluster fills the charts with the samples that it has, from a fifth of the window on.
  const length = Math.min(count, Math.max(Math.ceil(count / 5), Math.floor((Number(newest) - oldest) / step) + 1));
  const times = Array.from({ length }, (_, index) => Number(newest) - (length - 1 - index) * step);
  const merge = (old: Samples = [], fresh: v1.LoadSample[] = []) => {
    const byTime = new Map([...old, ...fresh].map((sample) => [Number(sample?.time_millis), sample]));
    return times.map((time) => byTime.get(time));
  };
  const names = new Map([...(previous?.members ?? []), ...answer.members].map(({ id, name }) => [id, name]));
  const samplesOf = <T>(members: { id: bigint; samples: T }[] | undefined, id: bigint) =>
    members?.find((member) => member.id === id)?.samples;
  const members = [...names]
    .map(([id, name]) => ({
      id,
      name,
      samples: merge(samplesOf(previous?.members, id), samplesOf(answer.members, id)),
    }))
    .filter(({ samples }) => samples.some(Boolean))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  return { times, cluster: merge(previous?.cluster, answer.cluster), members, silent: answer.silent };
}

/** Follows the load of the last `windowSeconds`. After the first call, it asks for new samples only. */
export function useLoad(windowSeconds: number): Query<LoadHistory> {
  const last = useRef<{ windowSeconds: number; history: LoadHistory; after_millis?: bigint }>(undefined);
  return useQuery(
    [windowSeconds],
    async (signal) => {
      const previous = last.current?.windowSeconds === windowSeconds ? last.current : undefined;
      const request = { window_seconds: windowSeconds, after_millis: previous?.after_millis };
      const answer = await call("Inspection/Metrics", request, { signal });
      // The samples of a late member are missing in the sums, so the next call asks for these times again.
      const late = answer.silent.some(({ reason }) => reason === "TIMEOUT");
      const after_millis = (late ? undefined : answer.cluster.at(-3)?.time_millis) ?? request.after_millis;
      last.current = { windowSeconds, history: extendHistory(previous?.history, answer, windowSeconds), after_millis };
      return last.current.history;
    },
    { everyMillis: POLL_MILLIS, keepPrevious: true },
  );
}
