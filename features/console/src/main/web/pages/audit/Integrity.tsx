import { ShieldCheck } from "lucide-static";
import { useEffect, useState } from "react";
import { useQuery, type v1 } from "../../api";
import { escapeText, formatCount, formatDateTime } from "../../formats";
import { Badge, Button, describeError, Loaded, MemberName, Notice, Panel, Skeleton } from "../../ui";
import { readAudit } from "./search";

const SCOPES: Record<string, string> = {
  writes: "Records changes and denials",
  all: "Records all requests",
  denied: "Records denials",
};

/** The result of the hash check of each member. A check reads all files, so only the button starts one. */
export function Integrity() {
  const [running, setRunning] = useState(false);
  const [failure, setFailure] = useState<unknown>();
  const query = useQuery(["audit integrity"], (signal) => readAudit({ limit: 1 }, signal), {
    everyMillis: running ? 1000 : undefined,
  });
  const { data } = query;
  useEffect(() => setRunning(!!data?.members.some((member) => member.checking)), [data]);
  const unkeyed = data?.members.some((member) => member.scope && !member.keyed);
  const start = () => {
    setFailure(undefined);
    readAudit({ limit: 1, verify: true }).then(query.reload, setFailure);
  };
  return (
    <Panel
      title="Hash check"
      detail={
        unkeyed
          ? "Without --audit-log-key-file, a person who can write the files can forge the hashes"
          : "Finds changed and missing lines"
      }
      actions={
        <Button small icon={ShieldCheck} disabledReason={running && "The check is running."} onClick={start}>
          Check now
        </Button>
      }
    >
      <Loaded query={query} skeleton={<Skeleton height={44} />}>
        {({ members }) => (
          <div className="stack">
            <ul className="audit-members">
              {[...members]
                .sort((a, b) => a.name.localeCompare(b.name))
                .map((member) => (
                  <li key={member.id}>
                    <div className="row">
                      <MemberName id={member.id} name={member.name} />
                      <State member={member} />
                    </div>
                    <span
                      className="faint small truncate"
                      title={member.check && `Last hash: ${member.check.last_hash}`}
                    >
                      {detail(member)}
                    </span>
                  </li>
                ))}
            </ul>
            {members.map((member) => {
              const problem = member.error || member.check?.problem;
              return (
                problem && (
                  <Notice key={member.id} tone="danger" title={`${escapeText(member.name)}:`}>
                    {escapeText(problem)}
                  </Notice>
                )
              );
            })}
          </div>
        )}
      </Loaded>
      {failure !== undefined && <Notice tone="danger">{describeError(failure)}</Notice>}
    </Panel>
  );
}

function State({ member }: { member: v1.MemberAudit }) {
  if (member.error) return <Badge tone="danger">Unreadable</Badge>;
  if (!member.scope) return <Badge tone="warning">No audit log</Badge>;
  if (member.checking) return <Badge tone="accent">Checking</Badge>;
  if (!member.check) return <Badge>Not checked</Badge>;
  return member.check.problem ? <Badge tone="danger">Broken</Badge> : <Badge tone="ok">Intact</Badge>;
}

function detail({ check, scope }: v1.MemberAudit): string {
  if (!check) return SCOPES[scope] ?? "Its requests are not recorded";
  const time = formatDateTime(check.time_millis);
  return check.problem
    ? `Checked at ${time}`
    : `Lines ${formatCount(check.first)} to ${formatCount(check.last)} at ${time}`;
}
