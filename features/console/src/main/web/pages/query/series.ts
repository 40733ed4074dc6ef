import { call, type v1 } from "../../api";
import { valuesAt } from "./gaps";

/** More lines make a chart unreadable. */
export const MAX_LINES = 20;

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

export const SPANS = [
  { value: "1h", label: "1 hour", millis: HOUR, step: MINUTE, stepText: "1m" },
  { value: "6h", label: "6 hours", millis: 6 * HOUR, step: MINUTE, stepText: "1m" },
  { value: "1d", label: "1 day", millis: DAY, step: 5 * MINUTE, stepText: "5m" },
  { value: "7d", label: "7 days", millis: 7 * DAY, step: HOUR, stepText: "1h" },
  { value: "30d", label: "30 days", millis: 30 * DAY, step: 3 * HOUR, stepText: "3h" },
  { value: "1y", label: "1 year", millis: 365 * DAY, step: DAY, stepText: "1d" },
];

export type Span = (typeof SPANS)[number];

export const MEASURES = [
  { value: "AVG", label: "Average" },
  { value: "MIN", label: "Minimum" },
  { value: "MAX", label: "Maximum" },
  { value: "SUM", label: "Sum" },
  { value: "COUNT", label: "Count" },
  { value: "FIRST", label: "First" },
  { value: "LAST", label: "Last" },
] as const;

const WORD = /^[\p{L}\p{N}_:./-]+$/u;

const quoted = (text: string) => `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;

/** The selector of a series, as `concord series list` prints it. */
export function selectorOf(name: string, labels: Record<string, string> = {}): string {
  const inner = Object.entries(labels).map(
    ([label, value]) => `${WORD.test(label) ? label : quoted(label)}=${quoted(value)}`,
  );
  if (!WORD.test(name)) return `{${[quoted(name), ...inner].join(",")}}`;
  return inner.length > 0 ? `${name}{${inner.join(",")}}` : name;
}

/** Reads one value for each step, of the first series that match. The last step contains `end`. */
export async function readLines(
  selector: string,
  span: Span,
  end: number,
  measure: v1.SeriesColumn_Measure,
  signal: AbortSignal,
) {
  const to = (Math.floor(end / span.step) + 1) * span.step;
  const from = to - span.millis;
  const request = {
    selector,
    from_millis: BigInt(from),
    to_millis: BigInt(to),
    step_millis: BigInt(span.step),
    measures: [measure],
  };
  const lines = new Map<string, Map<number, number>>();
  let after: Uint8Array | undefined;
  do {
    const page = await call("Series/Range", { ...request, after }, { signal });
    for (const part of page.series) {
      const label = selectorOf(part.name, part.labels);
      const points = part.times.map((time, row) => [Number(time), part.columns[0].values[row]] as const);
      lines.set(label, new Map([...(lines.get(label) ?? []), ...points.filter(([, value]) => Number.isFinite(value))]));
    }
    after = page.next;
  } while (after.length > 0 && lines.size <= MAX_LINES);
  const shown = [...lines].slice(0, MAX_LINES).sort(([one], [other]) => one.localeCompare(other));
  const last = Math.max(from, ...shown.flatMap(([, points]) => [...points.keys()]));
  const times = Array.from({ length: (last - from) / span.step + 1 }, (_, row) => from + row * span.step);
  const series = shown.map(([label, points]) => ({ label, values: valuesAt(times, points) }));
  return { times, series, range: [from, to] as [number, number], more: lines.size > MAX_LINES };
}
