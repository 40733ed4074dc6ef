import { RotateCw, ScrollText } from "lucide-static";
import type { v1 } from "../../api";
import { escapeText, formatDateTime, plural } from "../../formats";
import {
  Button,
  CommandLine,
  Empty,
  Loaded,
  MemberName,
  Notice,
  Page,
  Panel,
  registerPage,
  Table,
  UserText,
  useParam,
} from "../../ui";
import { Decision, EntryDetails, EntryKeys } from "./Entry";
import { Filters, useFilter } from "./Filters";
import { Integrity } from "./Integrity";
import { type Found, formatPosition, parsePosition, useSearch } from "./search";
import "./audit.css";

function AuditPage() {
  const filter = useFilter();
  const search = useSearch(filter);
  const [entry, setEntry] = useParam("entry");
  const position = parsePosition(entry);
  const found = search.query.data;
  const off = found?.members.every((member) => !member.scope && !member.error) && found.silent.length === 0;
  const refresh = (
    <Button icon={RotateCw} onClick={search.query.reload}>
      Refresh
    </Button>
  );
  if (off) {
    return (
      <Page title="Audit" actions={refresh}>
        <Panel>
          <Empty
            icon={ScrollText}
            title="No member writes an audit log"
            action={<CommandLine text="concord server --audit-log-dir=DIR" />}
          >
            It records the user, the address and the keys of each change. Start each member with a directory for it:
          </Empty>
        </Panel>
      </Page>
    );
  }
  return (
    <Page
      fill
      title="Audit"
      description="The requests to all members and keyspaces, newest first. Values are never recorded."
      actions={refresh}
    >
      {found && <Integrity />}
      {found?.silent.map((member) => (
        <Notice key={member.id} tone="warning" title={`The entries of ${escapeText(member.name)} are missing:`}>
          {member.reason === "UNREACHABLE" ? "it cannot be reached" : escapeText(member.message)}.
        </Notice>
      ))}
      <Panel flush fill>
        <Filters />
        <Loaded query={search.query}>
          {(loaded) => (
            <>
              <Entries
                found={loaded}
                filtered={Object.values(filter).some(Boolean)}
                selected={entry}
                onSelect={setEntry}
              />
              <footer className="audit-footer">
                <span className="muted grow truncate" role="status">
                  {plural(loaded.entries.length, "entry", "entries")}
                  {loaded.next.length > 0 ? searchedText(loaded) : ". There are no older ones."}
                </span>
                {loaded.next.length > 0 && (
                  <Button small disabledReason={search.olderReason} onClick={search.loadOlder}>
                    Load older entries
                  </Button>
                )}
              </footer>
            </>
          )}
        </Loaded>
      </Panel>
      {position && <EntryDetails position={position} onClose={() => setEntry(undefined)} />}
    </Page>
  );
}

function searchedText({ searchedMillis }: Found): string {
  return searchedMillis === undefined ? "" : ` since ${formatDateTime(searchedMillis)}`;
}

function Entries({
  found,
  filtered,
  selected,
  onSelect,
}: {
  found: Found;
  filtered: boolean;
  selected: string;
  onSelect(entry: string): void;
}) {
  const key = (entry: v1.AuditEntry) => formatPosition(entry.position);
  const user = (entry: v1.AuditEntry) => entry.user || entry.certificate;
  return (
    <Table
      label="Audit entries"
      rows={found.entries}
      rowKey={key}
      selectedKey={selected}
      onSelect={(entry) => onSelect(key(entry))}
      empty={
        <Empty icon={ScrollText} title={filtered ? "No entry matches" : "The logs have no entries"}>
          {found.next.length > 0
            ? "Older entries have not been searched yet."
            : filtered && "Change the filters. A user must match exactly."}
        </Empty>
      }
      columns={[
        {
          title: "Time",
          width: 164,
          cell: (entry) => <span className="number muted">{formatDateTime(entry.time_millis)}</span>,
        },
        !selected && {
          title: "Member",
          width: 88,
          cell: (entry) => entry.position && <MemberName id={entry.position.member_id} />,
        },
        {
          title: "User",
          cell: (entry) =>
            user(entry) ? <UserText text={user(entry)} /> : !entry.event && <span className="faint">No user</span>,
        },
        !selected && { title: "Keyspace", cell: (entry) => <UserText text={entry.keyspace} /> },
        {
          title: "Call",
          grow: 1.7,
          cell: (entry) =>
            entry.event === "opened" ? (
              <span className="faint">New log file</span>
            ) : (
              <UserText text={entry.rpc.replace(/^v1\./, "")} />
            ),
        },
        !selected && { title: "Keys", grow: 2.5, cell: (entry) => <EntryKeys entry={entry} /> },
        { title: "Decision", width: 124, cell: (entry) => <Decision entry={entry} /> },
      ]}
    />
  );
}

registerPage({
  path: "audit",
  title: "Audit",
  group: "Security",
  order: 20,
  icon: ScrollText,
  component: AuditPage,
  actions: [{ title: "Show denied requests", params: { decision: "denied" } }],
});
