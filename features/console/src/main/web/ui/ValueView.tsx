import { Eye, EyeOff, IndentIncrease } from "lucide-static";
import { lazy, type ReactNode, Suspense, useMemo, useState } from "react";
import {
  canShow,
  compactJson,
  detectFormat,
  equalBytes,
  FORMAT_NAMES,
  indentJson,
  isEncryptedByKubernetes,
  isSecret,
  jsonError,
  textToValue,
  utf8,
  type ValueFormat,
  valueToText,
} from "../formats";
import { Button, Segmented } from "./controls";
import { Badge, CopyButton } from "./display";
import { Empty, Skeleton } from "./states";
import "./values.css";

const CodeEditor = lazy(() => import("./CodeEditor"));

/** JSON in one line is indented from this length on. */
const SHORT_JSON = 60;

/** Shows `children` only after a click if one of `values` is a Secret of Kubernetes. */
export function SecretGuard({
  keyBytes,
  values,
  children,
}: {
  keyBytes: Uint8Array;
  values: Uint8Array[];
  children: ReactNode;
}) {
  const [shown, setShown] = useState(false);
  if (shown || !values.some((value) => isSecret(keyBytes, value))) return children;
  return (
    <Empty
      icon={EyeOff}
      title="This is a Secret of Kubernetes"
      action={
        <Button icon={Eye} onClick={() => setShown(true)}>
          Show the value
        </Button>
      }
    />
  );
}

/** The text with which the editor begins. */
interface Source {
  text: string;
  format: ValueFormat;
  indented: boolean;
  /** For indented JSON that had no blanks: the end of its text. An edit is stored without blanks, too. */
  compactEnd?: string;
}

function sourceOf(key: Uint8Array, value: Uint8Array, chosen?: ValueFormat, indent?: boolean): Source {
  const format = chosen && canShow(chosen, value) ? chosen : detectFormat(key, value);
  const text = valueToText(format, value);
  if (format !== "json" || jsonError(text)) return { text, format, indented: false };
  const body = text.trimEnd();
  const compact = compactJson(body) === body;
  if (!(indent ?? (compact && body.length > SHORT_JSON))) return { text, format, indented: false };
  return { text: indentJson(body), format, indented: true, compactEnd: compact ? text.slice(body.length) : undefined };
}

/** Typed text that is no valid value yet. */
export interface UnfinishedText {
  problem: string;
  source: Source;
}

interface ValueViewProps {
  keyBytes: Uint8Array;
  value: Uint8Array;
  /** The last change, if it was unfinished. The editor shows it in place of `value`. */
  unfinished?: UnfinishedText;
  /** Receives each edit. Without it, the value is read-only. */
  onChange?(value: Uint8Array | UnfinishedText): void;
  /** Further buttons of the toolbar. */
  actions?: ReactNode;
}

/** Shows or edits a value in a format that the user can switch. An edit changes no other byte. Give it a `key` for each key. */
export function ValueView({ keyBytes, value, unfinished, onChange, actions }: ValueViewProps) {
  const [choice, setChoice] = useState<{ format?: ValueFormat; indent?: boolean }>({});
  const [state, setState] = useState(() => ({
    value,
    source: unfinished?.source ?? sourceOf(keyBytes, value),
    invalid: !!unfinished,
    edited: !!unfinished,
  }));
  if (!equalBytes(value, state.value) || (state.invalid && !unfinished))
    setState({ value, source: sourceOf(keyBytes, value, choice.format, choice.indent), invalid: false, edited: false });
  const { source } = state;
  const { format, indented, compactEnd } = source;

  const choose = (next: typeof choice) => {
    const bytes = unfinished ? utf8(unfinished.source.text) : value;
    setChoice(next);
    setState({ ...state, value: bytes, source: sourceOf(keyBytes, bytes, next.format, next.indent), invalid: false });
    if (unfinished) onChange?.(bytes);
  };
  const edit = (text: string) => {
    const syntax = format === "json" && (indented || text !== "") && jsonError(text);
    const next = syntax
      ? `This is no JSON: ${syntax.replace(/\.$/, "")}. Correct it, or choose Text to save it as it is.`
      : textToValue(format, indented ? compactJson(text) + compactEnd : text);
    const invalid = typeof next === "string";
    setState({ source, value: invalid ? state.value : next, invalid, edited: true });
    onChange?.(invalid ? { problem: next, source: { ...source, text } } : next);
  };
  const fixed =
    format === "kubernetes"
      ? "Objects of Kubernetes are read-only."
      : indented && compactEnd === undefined && "Turn the indentation off to edit.";
  const uncorrected = !!unfinished && "Correct the text first.";
  const formats = (Object.keys(FORMAT_NAMES) as ValueFormat[])
    .filter((each) => each !== "kubernetes" || canShow(each, value))
    .map((each) => ({
      value: each,
      label: FORMAT_NAMES[each],
      disabledReason: unfinished
        ? !(format === "json" && each === "text") && uncorrected
        : !canShow(each, value) && "The value is no UTF-8 text.",
    }));
  const text = useMemo(() => valueToText(format, value), [format, value]);
  const syntax = useMemo(() => (format === "json" && text !== "" ? jsonError(text) : undefined), [format, text]);
  return (
    <div className="value-view">
      <div className="toolbar">
        <Segmented label="Format" options={formats} value={format} onChange={(next) => choose({ format: next })} />
        {format === "json" && (
          <Button
            variant="ghost"
            icon={IndentIncrease}
            label="Indent"
            aria-pressed={indented}
            disabledReason={uncorrected || (!!syntax && "The value is no JSON.")}
            onClick={() => choose({ format, indent: !indented })}
          />
        )}
        {isEncryptedByKubernetes(value) && <Badge>Encrypted by Kubernetes</Badge>}
        <span className="grow" />
        <CopyButton text={unfinished?.source.text ?? text} label="Copy the value" />
        {actions}
      </div>
      <div className="value-frame">
        <SecretGuard keyBytes={keyBytes} values={state.edited || value.length === 0 ? [] : [value]}>
          <Suspense fallback={<Skeleton />}>
            <CodeEditor label="Value" source={source} onChange={onChange && !fixed ? edit : undefined} />
          </Suspense>
        </SecretGuard>
      </div>
      {unfinished ? (
        <p className="field-error" role="alert">
          {unfinished.problem}
        </p>
      ) : syntax ? (
        <p className="field-hint">This is no JSON: {syntax}</p>
      ) : (
        onChange && fixed && <p className="field-hint">{fixed}</p>
      )}
    </div>
  );
}
