// Periods as `concord backup` takes them.
const UNITS: Record<string, number> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1, w: 604_800_000 };
const PART = /(\d{1,9}(?:\.\d+)?)(ms|[wdhms])/g;

/** The milliseconds of `90s`, `1h30m` or `7 d`; undefined for any other text. */
export function parsePeriod(typed: string): bigint | undefined {
  const text = typed.replace(/\s/g, "").toLowerCase();
  if (text === "" || text.replace(PART, "") !== "") return undefined;
  const millis = [...text.matchAll(PART)].reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (UNITS[unit] ?? 0),
    0,
  );
  return BigInt(Math.round(millis));
}

/** A period in its largest exact unit. */
export function formatPeriod(millis: bigint): string {
  const [unit, size] = Object.entries(UNITS).find(([, each]) => Number(millis) % each === 0) ?? ["ms", 1];
  return `${Number(millis) / size}${unit}`;
}
