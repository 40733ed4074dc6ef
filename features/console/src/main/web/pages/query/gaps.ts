/** A distance of at least this many usual ones is a gap in a line. */
const GAP_FACTOR = 2;

/**
 * The value of a series at each of `times`. A series can have fewer points than the chart has steps. So a step without a
 * point is undefined, which the line crosses, unless it lies in an unusually long pause. Then it is null, a gap.
 */
export function valuesAt(times: number[], points: Map<number, number>): (number | null | undefined)[] {
  const values: (number | null | undefined)[] = times.map((time) => points.get(time) ?? null);
  const rows = values.flatMap((value, row) => (value === null ? [] : [row]));
  const distances = rows.slice(1).map((row, at) => row - rows[at]);
  const usual = distances.toSorted((a, b) => a - b)[Math.floor((distances.length - 1) / 2)];
  distances.forEach((distance, at) => {
    if (distance < GAP_FACTOR * usual) values.fill(undefined, rows[at] + 1, rows[at + 1]);
  });
  return values;
}
