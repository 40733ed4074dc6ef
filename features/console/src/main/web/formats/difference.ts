// The difference between two values, line by line.
import { diffArrays } from "diff";
import { equalBytes } from "./bytes";
import {
  asciiOfHex,
  canShow,
  detectFormat,
  HEX_LINE_BYTES,
  indentJson,
  jsonError,
  type ValueFormat,
  valueToText,
} from "./values";

export interface DiffLine {
  kind: "same" | "removed" | "added";
  text: string;
  /** The numbers of the line in the two values, from 1. */
  before?: number;
  after?: number;
  /** The part of `text` that differs from its counterpart. */
  changed?: [number, number];
}

/** A number stands for that many equal lines that are left out. */
export type DiffRow = DiffLine | number;

const CONTEXT_LINES = 3;

/** The time of the search grows with the square of the edits. Beyond this limit, all lines between the equal ends count as replaced. */
const MAX_EDITS = 1000;

/** Compares two values in their most readable format that shows a difference. */
export function diffValues(key: Uint8Array, before: Uint8Array, after: Uint8Array): DiffRow[] {
  if (equalBytes(before, after)) return [];
  const detected = [before, after].filter((value) => value.length > 0).map((value) => detectFormat(key, value));
  const shows = (format: ValueFormat) => [before, after].every((value) => value.length === 0 || canShow(format, value));
  const candidates: ((value: Uint8Array) => string)[] = [];
  if (detected.includes("kubernetes")) {
    if (shows("kubernetes")) candidates.push((value) => valueToText("kubernetes", value));
  } else if (!detected.includes("hex")) {
    const texts = [before, after].map((value) => valueToText("text", value));
    // JSON in one line is compared with indentation. Otherwise the change of a blank must be visible.
    if (
      detected.includes("json") &&
      texts.every((text) => text === "" || (!text.trimEnd().includes("\n") && !jsonError(text)))
    ) {
      candidates.push((value) => indentJson(valueToText("text", value)));
    }
    candidates.push((value) => valueToText("text", value));
  }
  const render = candidates.find((each) => each(before) !== each(after)) ?? hexDump;
  const linesOf = (value: Uint8Array) => (value.length === 0 ? [] : render(value).split("\n"));
  return fold(diffLines(linesOf(before), linesOf(after)));
}

function hexDump(value: Uint8Array): string {
  return valueToText("hex", value).replace(/.+/g, (line) => `${line.padEnd(3 * HEX_LINE_BYTES)} ${asciiOfHex(line)}`);
}

/** The lengths of the equal start and of the equal end of two sequences. They do not overlap. */
function equalEnds(a: ArrayLike<string>, b: ArrayLike<string>): [number, number] {
  const shorter = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < shorter && a[start] === b[start]) start++;
  while (start + end < shorter && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
  return [start, end];
}

export function diffLines(before: string[], after: string[]): DiffLine[] {
  const [start, end] = equalEnds(before, after);
  const [old, next] = [before, after].map((lines) => lines.slice(start, lines.length - end));
  const middle = diffArrays(old, next, { maxEditLength: MAX_EDITS }) ?? [
    { value: old, removed: true },
    { value: next, added: true },
  ];
  const lines: DiffLine[] = [];
  let [left, right] = [0, 0];
  let removed: DiffLine[] = [];
  for (const part of [{ value: before.slice(0, start) }, ...middle, { value: before.slice(before.length - end) }]) {
    const kind = "added" in part && part.added ? "added" : "removed" in part && part.removed ? "removed" : "same";
    const group = part.value.map(
      (text): DiffLine => ({
        kind,
        text,
        before: kind === "added" ? undefined : ++left,
        after: kind === "removed" ? undefined : ++right,
      }),
    );
    if (kind === "added" && group.length === removed.length)
      for (const [at, line] of group.entries()) markChange(removed[at], line);
    removed = kind === "removed" ? group : [];
    for (const line of group) lines.push(line);
  }
  return lines;
}

function markChange(removed: DiffLine, added: DiffLine): void {
  let [start, end] = equalEnds(removed.text, added.text);
  // Whole words are easier to read, and no character is cut in two.
  const inWord = /[\w\ud800-\udfff]/;
  while (start > 0 && inWord.test(added.text[start - 1])) start--;
  while (end > 0 && inWord.test(added.text[added.text.length - end])) end--;
  if (start + end > 0) for (const line of [removed, added]) line.changed = [start, line.text.length - end];
}

function fold(lines: DiffLine[]): DiffRow[] {
  const rows: DiffRow[] = [];
  lines.forEach((line, at) => {
    const last = rows.at(-1);
    if (lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some((near) => near.kind !== "same"))
      rows.push(line);
    else if (typeof last === "number") rows[rows.length - 1] = last + 1;
    else rows.push(1);
  });
  return rows;
}
