import { ScrollText } from "lucide-static";
import { useQuery, type v1 } from "../../api";
import { escapeText, formatCount, formatDateTime, plural, toBase64 } from "../../formats";
import { Badge, CopyButton, Empty, Facts, href, KeyText, Loaded, MemberName, SidePanel, UserText } from "../../ui";
import { formatPosition, readAudit } from "./search";

export function Decision({ entry }: { entry: v1.AuditEntry }) {
  if (entry.event === "opened") return null;
  if (entry.event) return <Badge tone="danger">{entry.event === "unreadable" ? "Unreadable" : "Entries lost"}</Badge>;
  if (entry.decision === "permitted") return <Badge tone="ok">Permitted</Badge>;
  return entry.decision === "denied" ? <Badge tone="danger">Denied</Badge> : <Badge tone="warning">Failed</Badge>;
}

function Range({ range, wrap }: { range: v1.KeyRange; wrap?: boolean }) {
  const endless = range.range_end.length === 1 && range.range_end[0] === 0;
  return (
    <>
      <KeyText bytes={range.key} wrap={wrap} />
      {range.range_end.length > 0 && <span className="faint"> {endless ? "and all later keys" : "to"} </span>}
      {range.range_end.length > 0 && !endless && <KeyText bytes={range.range_end} wrap={wrap} />}
    </>
  );
}

export function EntryKeys({ entry }: { entry: v1.AuditEntry }) {
  const more = BigInt(entry.keys.length) + entry.more_keys - 1n;
  return (
    <>
      {entry.keys.length > 0 && <Range range={entry.keys[0]} />}
      {more > 0n && <span className="faint">+{formatCount(more)}</span>}
    </>
  );
}

export function EntryDetails({ position, onClose }: { position: v1.AuditPosition; onClose(): void }) {
  const query = useQuery(["audit entry", position], (signal) => readAudit({ from: [position], limit: 1 }, signal));
  const entry = query.data?.entries.find((each) => formatPosition(each.position) === formatPosition(position));
  return (
    <SidePanel title={entry?.number ? `Entry ${formatCount(entry.number)}` : "Entry"} onClose={onClose}>
      <Loaded query={query}>
        {() =>
          entry ? (
            <Fields entry={entry} member={position.member_id} />
          ) : (
            <Empty icon={ScrollText} title="This entry cannot be read">
              Its file was deleted, or its member does not respond.
            </Empty>
          )
        }
      </Loaded>
    </SidePanel>
  );
}

function Fields({ entry, member }: { entry: v1.AuditEntry; member: bigint }) {
  const text = (name: string, value: string): [string, React.ReactNode] | false =>
    value !== "" && [name, <UserText key={name} text={value} />];
  const keyspace = entry.keyspace.split("/")[0];
  return (
    <div className="stack">
      <Facts
        items={[
          entry.event !== "opened" && ["Decision", <Decision key="decision" entry={entry} />],
          text("Error", entry.error),
          ["Time", `${formatDateTime(entry.time_millis)}.${String(entry.time_millis % 1000n).padStart(3, "0")}`],
          ["Member", <MemberName key="member" id={member} />],
          text("Call", entry.rpc),
          text("User", entry.user),
          text("Certificate", entry.certificate),
          text("Client", entry.address),
          text("Keyspace", entry.keyspace),
          entry.revision > 0n && ["Revision", formatCount(entry.revision)],
        ]}
      />
      {entry.keys.length > 0 && (
        <>
          <h3>Keys</h3>
          <ul className="audit-keys">
            {entry.keys.map((range) => (
              <li key={`${toBase64(range.key)} ${toBase64(range.range_end)}`}>
                {range.range_end.length > 0 || range.key.length === 0 ? (
                  <Range range={range} wrap />
                ) : (
                  <a href={href("keys", { keyspace, key: range.key })}>
                    <KeyText bytes={range.key} wrap />
                  </a>
                )}
              </li>
            ))}
          </ul>
          {entry.more_keys > 0n && <p className="muted">And {plural(entry.more_keys, "more key")}.</p>}
        </>
      )}
      <div className="row">
        <h3 className="grow">Line in the file</h3>
        <CopyButton text={escapeText(entry.line)} label="Copy the line" />
      </div>
      <pre className="audit-line">{escapeText(entry.line)}</pre>
    </div>
  );
}
