// Small parts that show one fact.
import { Check, CircleCheck, CircleX, Copy, Info, TriangleAlert } from "lucide-static";
import { type ReactNode, useEffect, useState } from "react";
import { DEFAULT_KEYSPACE, knownMembers, loginFor, selectedKeyspace, useMembers } from "../api";
import { escapeBytes, escapeText, shellCommand, type Word } from "../formats";
import { Button } from "./controls";
import { Icon } from "./Icon";
import "./display.css";

export type Tone = "neutral" | "accent" | "ok" | "warning" | "danger";

export const HEALTH_TONES = { HEALTHY: "ok", DEGRADED: "warning", CRITICAL: "danger" } as const;

export const TONE_ICONS: Partial<Record<Tone, string>> = { ok: CircleCheck, warning: TriangleAlert, danger: CircleX };

/** A word in a pill. The tones of states bring their icon. */
export function Badge({
  tone = "neutral",
  icon = TONE_ICONS[tone],
  title,
  children,
}: {
  tone?: Tone;
  icon?: string;
  title?: string;
  children: ReactNode;
}) {
  return (
    <span className={`badge tone-${tone}`} title={title}>
      {icon && <Icon of={icon} size={12} />}
      {children}
    </span>
  );
}

/** A sentence in a box: a warning, a hint or a result. */
export function Notice({
  tone = "neutral",
  title,
  actions,
  children,
}: {
  tone?: Tone;
  title?: string;
  actions?: ReactNode;
  children?: ReactNode;
}) {
  return (
    <div className={`notice tone-${tone}`} role={tone === "danger" ? "alert" : undefined}>
      <Icon of={TONE_ICONS[tone] ?? Info} />
      <div className="grow wrap">
        {title && <strong>{title} </strong>}
        {children}
      </div>
      {actions}
    </div>
  );
}

const KEY_TAIL = 14;
const SHORT_KEY_TAIL = 4;
const KEY_HEAD = 300;

interface KeyTextProps {
  bytes: Uint8Array;
  wrap?: boolean;
  /** The number of leading bytes to leave out, because all keys of a list have them. */
  shared?: number;
}

/** A key or value on one line, with escapes. If it is too long, it is cut in the middle; `wrap` shows all of it. */
export function KeyText({ bytes, wrap, shared = 0 }: KeyTextProps) {
  const text = escapeBytes(bytes);
  if (wrap) return <span className="key-wrapped mono">{text}</span>;
  const characters = Array.from(shared > 0 ? `…${escapeBytes(bytes.subarray(shared))}` : text);
  const kept = characters.length > 2 * KEY_TAIL ? KEY_TAIL : shared > 0 ? SHORT_KEY_TAIL : 0;
  const tail = kept > 0 ? characters.splice(-kept).join("") : "";
  return (
    <span className="key-text mono" title={text.slice(0, 2000)}>
      <span>{characters.slice(0, KEY_HEAD).join("")}</span>
      {tail && <span>{tail}</span>}
    </span>
  );
}

/** A name, label or user agent on one line, with escapes for invisible characters. */
export function UserText({ text }: { text: string }) {
  const visible = escapeText(text);
  return (
    <bdi className="truncate" title={visible}>
      {visible}
    </bdi>
  );
}

const SERIES_COLORS = 8;

/** A CSS colour for the line or bar with this index. */
export function seriesColor(index: number): string {
  return `var(--series-${index % SERIES_COLORS})`;
}

/** The CSS colour of a member, the same on all pages. */
export function memberColor(id: bigint): string {
  const index = knownMembers.get().members.findIndex((member) => member.ID === id);
  return seriesColor(index < 0 ? Number(id % BigInt(SERIES_COLORS)) : index);
}

/** The name of a member behind a dot of its colour. */
export function MemberName({ id, name }: { id: bigint; name?: string }) {
  const { nameOf } = useMembers();
  return (
    <span className="member-name">
      <span className="swatch" style={{ background: memberColor(id) }} />
      <UserText text={name || nameOf(id)} />
    </span>
  );
}

/** Stat tiles side by side. */
export function Stats({ children }: { children: ReactNode }) {
  return <dl className="stats">{children}</dl>;
}

/** One figure. An undefined value shows a dash. The unit of a value such as `1.5 KiB` is set apart. */
export function Stat({
  label,
  value,
  unit,
  detail,
}: {
  label: string;
  value: ReactNode;
  unit?: string;
  detail?: ReactNode;
}) {
  const parts = typeof value === "string" && !unit ? /^([\d.,]+)( [^\d ]+)$/.exec(value) : null;
  return (
    <div className="stat">
      <dt>{label}</dt>
      <dd className="stat-value">
        {parts?.[1] ?? value ?? "–"}
        {parts && <span className="stat-unit">{parts[2]}</span>}
        {unit && value !== undefined && <span className="stat-unit">{unit}</span>}
      </dd>
      {detail && <dd className="stat-detail">{detail}</dd>}
    </div>
  );
}

/** A bar for a part of 1, such as a size against its quota. */
export function Meter({ part, label, tone = "accent" }: { part: number; label: string; tone?: Tone }) {
  const percent = Math.min(100, Math.max(0, part * 100));
  return (
    <span className={`meter tone-${tone}`} role="img" aria-label={`${label}: ${Math.round(percent)} %`}>
      <span style={{ width: `${percent}%`, minWidth: part > 0 ? 3 : 0 }} />
    </span>
  );
}

/** Names with their values, in two columns. False entries are left out. */
export function Facts({ items }: { items: ([name: string, value: ReactNode] | false | undefined)[] }) {
  return (
    <dl className="facts">
      {items.map(
        (item) =>
          item && (
            <div key={item[0]}>
              <dt>{item[0]}</dt>
              <dd>{item[1]}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

export function CopyButton({ text, label = "Copy" }: { text: string; label?: string }) {
  const [copied, setCopied] = useState(false);
  useEffect(() => {
    if (!copied) return;
    const timer = setTimeout(() => setCopied(false), 1500);
    return () => clearTimeout(timer);
  }, [copied]);
  const copy = () => {
    // `navigator.clipboard` needs TLS or localhost. The event of the older command works everywhere.
    const fill = (event: ClipboardEvent) => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", fill);
    setCopied(document.execCommand("copy"));
    document.removeEventListener("copy", fill);
  };
  return <Button variant="ghost" small icon={copied ? Check : Copy} label={copied ? "Copied" : label} onClick={copy} />;
}

/** A line for a terminal, with a button that copies it. */
export function CommandLine({ text }: { text: string }) {
  return (
    <div className="command">
      <code>{escapeText(text)}</code>
      <CopyButton text={escapeText(text)} label="Copy the command" />
    </div>
  );
}

/** The `concord` command with these arguments, safely quoted. It adds the address, the user and the keyspace. */
export function Command({
  words,
  input,
  keyspace = selectedKeyspace(),
}: {
  words: Word[] /** The lines of its standard input. */;
  input?: string[];
  keyspace?: string;
}) {
  const user = loginFor(keyspace)?.user;
  const usual = /^http:\/\/(127\.0\.0\.1|localhost):2379$/.test(location.origin);
  const text = shellCommand([
    "concord",
    ...(usual ? [] : [`--endpoints=${location.origin.replace("http://", "")}`]),
    ...(user ? [`--user=${user}`] : []),
    ...(keyspace === DEFAULT_KEYSPACE ? [] : [`--keyspace=${keyspace}`]),
    ...words,
  ]);
  if (text === undefined) return <p className="faint small">No equal command: a shell cannot pass a zero byte.</p>;
  return <CommandLine text={input ? `printf '%s\\n' ${shellCommand(input)} | ${text}` : text} />;
}
