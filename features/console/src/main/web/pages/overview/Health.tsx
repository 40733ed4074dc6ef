import { ChevronRight, Crown, ShieldAlert, ShieldCheck, ShieldX } from "lucide-static";
import { useState } from "react";
import type { v1 } from "../../api";
import { escapeText, formatId, plural } from "../../formats";
import { Badge, CommandLine, HEALTH_TONES, href, Icon, MemberName } from "../../ui";

const SHIELDS = { HEALTHY: ShieldCheck, DEGRADED: ShieldAlert, CRITICAL: ShieldX };
const SEVERITIES = {
  SERIOUS: { tone: "danger", word: "Serious" },
  WARNING: { tone: "warning", word: "Warning" },
  NOTICE: { tone: "neutral", word: "Notice" },
} as const;
const MAX_MEMBERS = 7;

/** The verdict, the members, and the findings with their remedies. */
export function Health({ diagnosis, stale }: { diagnosis: v1.DiagnoseResponse; stale: boolean }) {
  const { health, verdict, findings, cluster } = diagnosis;
  const members = cluster?.members ?? [];
  const running = members.filter(isRunning);
  const shown =
    members.length > MAX_MEMBERS
      ? members.filter((member) => !isRunning(member) || member.id === cluster?.leader)
      : members;
  return (
    <>
      <div className={`overview-verdict tone-${HEALTH_TONES[health]}`}>
        <span className="overview-shield">
          <Icon of={SHIELDS[health]} size={20} />
        </span>
        <div className="grow">
          <h2 className="wrap" aria-live="polite">
            {stale && <span className="faint">Last known state · </span>}
            {escapeText(verdict)}
          </h2>
          <p className="muted">
            {running.length} of {plural(members.length, "member")} running ·{" "}
            {findings.length === 0 ? "no findings" : plural(findings.length, "finding")}
          </p>
        </div>
        <ul className="overview-members" aria-label="Members">
          {shown.slice(0, MAX_MEMBERS).map((member) => (
            <li key={member.id}>
              <a className="button" href={href("cluster", { member: formatId(member.id) })}>
                <MemberName id={member.id} name={member.name} />
                {!isRunning(member) && <Badge tone="danger">{member.state === "DOWN" ? "down" : "not started"}</Badge>}
                {isRunning(member) && member.id === cluster?.leader && (
                  <Badge tone="accent" icon={Crown}>
                    leader
                  </Badge>
                )}
                {member.type !== "VOTER" && <Badge>{member.type.toLowerCase()}</Badge>}
              </a>
            </li>
          ))}
        </ul>
      </div>
      {findings.length > 0 && (
        <ul className="overview-findings" aria-label="Findings">
          {findings.map((finding, index) => (
            <FindingRow
              key={`${finding.kind} ${finding.member} ${finding.keyspace} ${findings.slice(0, index).filter(({ kind }) => kind === finding.kind).length}`}
              finding={finding}
              first={index === 0}
            />
          ))}
        </ul>
      )}
    </>
  );
}

function isRunning(member: v1.MemberDescription): boolean {
  return member.state === "UP" || member.state === "CONNECTED";
}

function FindingRow({ finding, first }: { finding: v1.Finding; first: boolean }) {
  const [chosen, setOpen] = useState<boolean>();
  const open = chosen ?? (first && finding.severity !== "NOTICE");
  const { tone, word } = SEVERITIES[finding.severity];
  return (
    <li>
      <button type="button" className="overview-finding" aria-expanded={open} onClick={() => setOpen(!open)}>
        <span>
          <Badge tone={tone}>{word}</Badge>
        </span>
        <strong className={open ? "wrap" : "truncate"}>{escapeText(finding.summary)}</strong>
        <span className="muted truncate grow">{!open && escapeText(finding.cause)}</span>
        <Icon of={ChevronRight} />
      </button>
      {open && (
        <div className="overview-remedy wrap">
          <p className="muted">{escapeText(finding.cause)}</p>
          <p>{escapeText(finding.remedy)}</p>
          {finding.kind === "member-down" && <strong>Only if its data is lost, replace it with this command:</strong>}
          <div className="row">
            {finding.command && <CommandLine text={finding.command} />}
            {finding.member !== 0n && (
              <a className="button" href={href("cluster", { member: formatId(finding.member) })}>
                Show the member
              </a>
            )}
            {finding.keyspace && (
              <a className="button" href={href("keyspaces", { name: finding.keyspace })}>
                Show the keyspace
              </a>
            )}
          </div>
        </div>
      )}
    </li>
  );
}
