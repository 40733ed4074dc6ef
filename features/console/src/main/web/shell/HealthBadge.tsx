import { unreachableSince, useDiagnosis, useObserved, useSession } from "../api";
import { escapeText } from "../formats";
import { Badge, HEALTH_TONES, href } from "../ui";

/** The first word of the verdict. A user who may not read it learns whether the keyspace has a leader. */
export function HealthBadge() {
  const unreachable = useObserved(unreachableSince) !== undefined;
  const { data, error } = useDiagnosis();
  const session = useSession();
  if (unreachable) return <Badge tone="danger">Unreachable</Badge>;
  if (error && session)
    return session.has_leader ? <Badge tone="ok">Available</Badge> : <Badge tone="danger">No leader</Badge>;
  if (error || !data) return null;
  const down = data.cluster?.members.filter(({ state }) => state === "DOWN") ?? [];
  return (
    <a className="top-health" href={href("overview")} title={escapeText(data.verdict)}>
      <Badge tone={HEALTH_TONES[data.health]}>
        {data.verdict.split(":")[0]}
        {down.length === 1 && `: ${escapeText(down[0].name)} is down`}
      </Badge>
    </a>
  );
}
