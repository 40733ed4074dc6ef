// Numbers with units. All pages use one notation, whatever the language of the browser is.

type Amount = number | bigint;

const grouped = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const threeDigits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });

/** An exact count: `1,234,567`. */
export function formatCount(count: Amount): string {
  return grouped.format(count);
}

/** A rate or an estimate with three digits: `0.25`, `12.3`, `1.23K`. */
export function formatCompact(amount: Amount): string {
  return compact.format(amount >= 0.01 && amount < 1 ? Math.round(Number(amount) * 100) / 100 : amount);
}

/** A count with its noun: `1 key`, `2,000 keys`. */
export function plural(count: Amount, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${Number(count) === 1 ? one : many}`;
}

/** `512 B`, `1.5 KiB`, `2 GiB`. */
export function formatSize(bytes: Amount): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
  let amount = Number(bytes);
  let unit = 0;
  for (; Math.abs(amount) >= 1023.5 && unit < units.length - 1; unit++) amount /= 1024;
  return `${(amount >= 1000 ? grouped : threeDigits).format(amount)} ${units[unit]}`;
}

/** The bytes of `1000`, `1.5 GiB`, `512Mi` or `2 GB`, in any letter case; otherwise undefined. */
export function parseSize(text: string): bigint | undefined {
  const parts = /^(\d{1,18})(?:\.(\d{1,6}))?\s*(?:([kmgtp])(i?))?b?$/i.exec(text.trim());
  if (!parts) return undefined;
  const [, whole, fraction = "", letter, binary] = parts;
  const unit = letter ? (binary ? 1024n : 1000n) ** BigInt("kmgtp".indexOf(letter.toLowerCase()) + 1) : 1n;
  const bytes = (BigInt(whole + fraction) * unit) / 10n ** BigInt(fraction.length);
  return bytes < 2n ** 63n && (letter || !fraction) ? bytes : undefined;
}

/** `250 µs`, `1.5 ms`, `12 s`, `3 min 5 s`, `2 h 10 min`, `4 d 1 h`. */
export function formatDuration(millis: Amount): string {
  const amount = Number(millis);
  if (amount === 0) return "0 ms";
  if (amount < 0.9995) return `${threeDigits.format(amount * 1000)} µs`;
  if (amount < 999.5) return `${threeDigits.format(amount)} ms`;
  if (amount < 59_950) return `${threeDigits.format(amount / 1000)} s`;
  const seconds = Math.round(amount / 1000);
  const pair = (large: number, largeUnit: string, small: number, smallUnit: string) =>
    `${Math.floor(large)} ${largeUnit}${small >= 1 ? ` ${Math.floor(small)} ${smallUnit}` : ""}`;
  if (seconds < 3600) return pair(seconds / 60, "min", seconds % 60, "s");
  if (seconds < 86_400) return pair(seconds / 3600, "h", (seconds % 3600) / 60, "min");
  return pair(seconds / 86_400, "d", (seconds % 86_400) / 3600, "h");
}

/** An age or a remaining time, in whole seconds: `0 s`, `42 s`, `3 min 5 s`. */
export function formatAge(millis: Amount): string {
  const seconds = Math.max(0, Math.floor(Number(millis) / 1000));
  return seconds === 0 ? "0 s" : formatDuration(seconds * 1000);
}

/** A part of 1: `12.5 %`. */
export function formatPercent(part: number): string {
  return part > 0 && part < 0.001 ? "< 0.1 %" : `${threeDigits.format(Math.round(part * 1000) / 10)} %`;
}

/** The id of a member or lease in hex, as `concord` prints it. */
export function formatId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

const twoDigits = (value: number) => String(value).padStart(2, "0");

/** Local time of day: `14:03:59`. */
export function formatTime(unixMillis: Amount): string {
  const time = new Date(Number(unixMillis));
  return [time.getHours(), time.getMinutes(), time.getSeconds()].map(twoDigits).join(":");
}

/** Local date and time: `2026-03-01 14:03:59`. */
export function formatDateTime(unixMillis: Amount): string {
  const time = new Date(Number(unixMillis));
  return `${[time.getFullYear(), time.getMonth() + 1, time.getDate()].map(twoDigits).join("-")} ${formatTime(unixMillis)}`;
}
