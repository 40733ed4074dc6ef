import { useMemo } from "react";
import { type DiffLine, diffValues, escapeText, NO_BYTES, plural } from "../formats";
import { SecretGuard } from "./ValueView";

const MAX_ROWS = 2000;
const MAX_PART = 2000;
const SIGNS = { same: " ", removed: "−", added: "+" };

/** Long parts are cut in the middle. */
function visible(text: string): string {
  const cut = text.length > MAX_PART ? `${text.slice(0, MAX_PART / 2)} … ${text.slice(-MAX_PART / 2)}` : text;
  return cut.split("\t").map(escapeText).join("\t");
}

function Line({ line: { kind, text, before, after, changed } }: { line: DiffLine }) {
  const Text = kind === "added" ? "ins" : kind === "removed" ? "del" : "span";
  const [from, to] = changed ?? [0, 0];
  return (
    <div className={`diff-line diff-${kind}`}>
      <span>{before}</span>
      <span>{after}</span>
      <span>{SIGNS[kind]}</span>
      <Text>
        {visible(text.slice(0, from))}
        {to > from && <mark>{visible(text.slice(from, to))}</mark>}
        {visible(text.slice(to))}
      </Text>
    </div>
  );
}

/** The changed lines between two values of a key. An absent value counts as empty. */
export function ValueDiff({
  label,
  keyBytes,
  before = NO_BYTES,
  after = NO_BYTES,
}: {
  label: string;
  keyBytes: Uint8Array;
  before?: Uint8Array;
  after?: Uint8Array;
}) {
  const rows = useMemo(() => diffValues(keyBytes, before, after), [keyBytes, before, after]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <figure className="diff" aria-label={label} tabIndex={0}>
      <SecretGuard keyBytes={keyBytes} values={[before, after]}>
        {rows.slice(0, MAX_ROWS).map((row, at) =>
          typeof row === "number" ? (
            <div key={at} className="diff-gap">
              {plural(row, "equal line")}
            </div>
          ) : (
            <Line key={at} line={row} />
          ),
        )}
        {rows.length > MAX_ROWS && <div className="diff-gap">{plural(rows.length - MAX_ROWS, "more line")}</div>}
        {rows.length === 0 && (
          <div className="diff-gap">{after.length === 0 ? "The value is empty." : "The values are equal."}</div>
        )}
      </SecretGuard>
    </figure>
  );
}
