// The parts that the lists of watches and of connections share.
import { X } from "lucide-static";
import type { ReactNode } from "react";
import type { v1 } from "../../api";
import { equalBytes, escapeText, formatCount, formatId, plural, prefixRange } from "../../formats";
import { Badge, Button, KeyText, MemberName, Notice, UserText } from "../../ui";
import "./watchers.css";

/** The member of a watch or connection, whose id begins with that of the member. */
export function ServingMember({ row }: { row: { id: string; member: string } }) {
  return <MemberName id={BigInt(`0x${row.id.split("-")[0]}`)} name={row.member} />;
}

export function OptionalText({ text }: { text?: string }) {
  return text ? <UserText text={text} /> : <span className="faint">–</span>;
}

export function Address({ client, through }: { client?: v1.ClientIdentity; through?: string }) {
  return (
    <span className="truncate" title={escapeText(`${client?.address}${through ? ` through ${through}` : ""}`)}>
      <span className="mono">{escapeText(client?.address || "local")}</span>
      {through && <span className="muted"> through {escapeText(through)}</span>}
    </span>
  );
}

/** A key, a prefix, or the start and the end of a range. */
export function WatchedRange({ of, wrap }: { of: { key: Uint8Array; range_end: Uint8Array }; wrap?: boolean }) {
  const { key, range_end: end } = of;
  const open = equalBytes(end, Uint8Array.of(0));
  if (open && equalBytes(key, end)) return <Badge>all keys</Badge>;
  const prefix = end.length > 0 && equalBytes(prefixRange(key).range_end, end);
  return (
    <span className={wrap ? "watchers-range watchers-range-wrapped" : "watchers-range"}>
      <KeyText bytes={key} wrap={wrap} />
      {prefix && <Badge>prefix</Badge>}
      {!prefix && end.length > 0 && <span className="muted">{open ? "onwards" : "up to"}</span>}
      {!prefix && end.length > 0 && !open && <KeyText bytes={end} wrap={wrap} />}
    </span>
  );
}

export function Lag({ revisions }: { revisions: bigint }) {
  return revisions > 0n ? <Badge tone="warning">{formatCount(revisions)}</Badge> : <span className="faint">0</span>;
}

/** A filter that a link or a group has set. */
export function FilterChip({ name, onRemove, children }: { name: string; onRemove(): void; children: ReactNode }) {
  return (
    <span className="watchers-chip">
      <span className="muted">{name}</span>
      {children}
      <Button variant="ghost" small icon={X} label={`Remove the filter ${name}`} onClick={onRemove} />
    </span>
  );
}

export function Summary({
  shown,
  total,
  nouns,
  children,
}: {
  shown?: number;
  total: bigint;
  nouns: [string, string];
  children?: ReactNode;
}) {
  return (
    <p className="watchers-summary muted small">
      {shown !== undefined && shown < total && `The first ${formatCount(shown)} of `}
      {plural(total, ...nouns)}
      {children}
    </p>
  );
}

export function MissingMembers({ silent }: { silent: v1.SilentMember[] }) {
  if (silent.length === 0) return null;
  return (
    <div className="watchers-notice">
      <Notice tone="warning" title="The list is incomplete.">
        {silent
          .map((member) => escapeText(`${member.name || formatId(member.id)} did not respond: ${member.message}.`))
          .join(" ")}
      </Notice>
    </div>
  );
}
