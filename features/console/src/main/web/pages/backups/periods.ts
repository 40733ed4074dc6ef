// Periods as `concord` takes them. Both parsers are tested with lib/base/src/test/resources/periods.txt.
const SHOWN = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000 };
const UNITS: [name: RegExp, millis: number][] = [
  [/^ns$/i, 1e-6],
  [/^[uµμ]s$/i, 1e-3],
  [/^ms$/i, 1],
  [/^(s|secs?|seconds?)$/i, SHOWN.s],
  // A capital M can mean minutes or months.
  [/^m$/, SHOWN.m],
  [/^(mins?|minutes?)$/i, SHOWN.m],
  [/^(h|hours?)$/i, SHOWN.h],
  [/^(d|days?)$/i, SHOWN.d],
  [/^(w|weeks?)$/i, 7 * SHOWN.d],
  [/^(y|years?)$/i, 365 * SHOWN.d],
];
const PART = /(\d+\.?\d*|\.\d+)([a-zµμ]+)/gi;

/** The milliseconds of `90s`, `1h30m` or `7 days`; undefined for any other text. */
export function parsePeriod(typed: string): bigint | undefined {
  const text = typed.replace(/\s/g, "");
  if (text === "0") return 0n;
  if (text === "" || text.replace(PART, "") !== "") return undefined;
  const millis = [...text.matchAll(PART)].reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (UNITS.find(([name]) => name.test(unit))?.[1] ?? Infinity),
    0,
  );
  return millis < 2 ** 63 ? BigInt(Math.round(millis)) : undefined;
}

/** A period in its largest exact unit. */
export function formatPeriod(millis: bigint): string {
  const [unit, size] = Object.entries(SHOWN).find(([, each]) => Number(millis) % each === 0) ?? ["ms", 1];
  return `${Number(millis) / size}${unit}`;
}
