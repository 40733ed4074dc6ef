// What the list and the details say about a keyspace.
import type { v1 } from "../../api";
import { formatPercent, formatSize } from "../../formats";
import { Badge, Meter, type Tone } from "../../ui";

const NEARLY_FULL_PERCENT = 90;

/** The worst problem of a keyspace, or "Healthy". */
export function stateOf(keyspace: v1.Keyspace): { tone: Tone; text: string } {
  if (keyspace.closing) return { tone: "warning", text: "Being dropped" };
  if (keyspace.leaderless) return { tone: "danger", text: "No leader" };
  if (keyspace.alarms.length > 0) return { tone: "danger", text: `Alarm ${keyspace.alarms.join(", ")}` };
  if (keyspace.copies < keyspace.wanted_copies) return { tone: "warning", text: "Too few copies" };
  if (keyspace.used_percent >= NEARLY_FULL_PERCENT) return { tone: "warning", text: "Nearly full" };
  return { tone: "ok", text: "Healthy" };
}

export function StateBadge({ keyspace }: { keyspace: v1.Keyspace }) {
  const { tone, text } = stateOf(keyspace);
  return <Badge tone={tone}>{text}</Badge>;
}

/** The used part of the quota. A sharded keyspace is full when one of its shards is. */
export function usedPart({ limit_bytes, used_bytes, used_percent }: v1.Keyspace): number {
  return limit_bytes > 0n ? Math.max(used_percent / 100, Number(used_bytes) / Number(limit_bytes)) : 0;
}

export function QuotaUse({ keyspace }: { keyspace: v1.Keyspace }) {
  if (keyspace.limit_bytes === 0n) return <span className="faint">No quota</span>;
  const part = usedPart(keyspace);
  return (
    <span className="row grow">
      <Meter part={part} label={`Quota of ${keyspace.name}`} />
      <span className="keyspace-quota number muted">
        {formatPercent(part)} of {formatSize(keyspace.limit_bytes)}
      </span>
    </span>
  );
}

export function describePartitioning({ input, path_parts }: v1.Partitioning): string {
  return {
    KEY: "the whole key",
    TAG: "the {tag} of a key",
    PATH: `the first ${path_parts === 1 ? "part" : `${path_parts} parts`} of a path`,
  }[input];
}
