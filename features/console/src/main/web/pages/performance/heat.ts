// The columns and rows of the heat map.
import type { v1 } from "proto-schema";
import { compareBytes, escapeBytes } from "../../formats";
import { POLL_MILLIS } from "./spots";

export const MAX_COLUMNS = 90;
const MAX_ROWS = 12;

/** A longer time between two answers is a gap, as after a hidden tab. */
const GAP_MILLIS = 3 * POLL_MILLIS;

export interface HeatColumn {
  time: number;
  /** Absent in a gap. */
  answer?: v1.HotKeysResponse;
}

export interface HeatRow {
  id: string;
  spot: v1.HotSpot;
  /** One for each column; null in a gap. */
  values: (number | null)[];
}

/** Appends an answer, and drops the oldest columns. */
export function withColumn(columns: HeatColumn[], time: number, answer: v1.HotKeysResponse): HeatColumn[] {
  const last = columns.at(-1)?.time ?? time;
  const missing = time - last > GAP_MILLIS ? Math.min(MAX_COLUMNS, Math.floor((time - last) / POLL_MILLIS) - 1) : 0;
  const gap = Array.from({ length: missing }, (_, index) => ({ time: time - (missing - index) * POLL_MILLIS }));
  return [...columns, ...gap, { time, answer }].slice(-MAX_COLUMNS);
}

/** The hottest spots of all columns, in the order of their keys or ids, so that the rows stand still. */
export function heatRows(
  columns: HeatColumn[],
  list: "prefixes" | "shards",
  heat: (spot: v1.HotSpot) => number,
): HeatRow[] {
  const rows = new Map<string, HeatRow & { sum: number }>();
  columns.forEach(({ answer }, index) => {
    for (const spot of answer?.[list] ?? []) {
      const id = `${spot.shard} ${escapeBytes(spot.key)}`;
      const row = rows.get(id) ?? { id, spot, sum: 0, values: columns.map((column) => (column.answer ? 0 : null)) };
      row.values[index] = heat(spot);
      row.sum += heat(spot);
      rows.set(id, row);
    }
  });
  return [...rows.values()]
    .filter(({ sum }) => sum > 0)
    .sort((a, b) => b.sum - a.sum)
    .slice(0, MAX_ROWS)
    .sort((a, b) => Number(a.spot.shard - b.spot.shard) || compareBytes(a.spot.key, b.spot.key));
}
