import { ArrowLeftRight, Bell, Crown, Database, History, Scissors, Server, Wrench } from "lucide-static";
import type { Query, v1 } from "../../api";
import { escapeText, formatDateTime } from "../../formats";
import { Badge, type Column, Empty, Loaded, MemberName, Panel, Table, UserText } from "../../ui";

const KINDS: Record<v1.ClusterEvent_Kind, [word: string, icon: string]> = {
  MEMBER: ["Member", Server],
  ELECTION: ["Election", Crown],
  MOVE: ["Move", ArrowLeftRight],
  COMPACTION: ["Compaction", Scissors],
  ALARM: ["Alarm", Bell],
  REPAIR: ["Repair", Wrench],
  KEYSPACE: ["Keyspace", Database],
};

const COLUMNS: Column<v1.ClusterEvent>[] = [
  {
    title: "Time",
    width: 160,
    cell: (event) => <span className="number muted">{formatDateTime(event.time_millis)}</span>,
  },
  {
    title: "Kind",
    width: 128,
    cell: ({ kind, warning }) =>
      warning ? <Badge tone="warning">{KINDS[kind][0]}</Badge> : <Badge icon={KINDS[kind][1]}>{KINDS[kind][0]}</Badge>,
  },
  { title: "Event", grow: 5, cell: (event) => escapeText(event.message) },
  { title: "Member", cell: (event) => event.member !== 0n && <MemberName id={event.member} /> },
  { title: "Keyspace", cell: (event) => <UserText text={event.keyspace} /> },
];

export function RecentEvents({ query }: { query: Query<v1.EventsResponse> }) {
  return (
    <Panel title="Recent events" detail="The charts mark them with dotted lines" flush>
      <Loaded query={query}>
        {({ events }) => (
          <Table
            label="Recent events"
            rows={events}
            columns={COLUMNS}
            rowKey={(event) => `${event.time_millis} ${event.shard} ${event.observer} ${event.message}`}
            maxRows={10}
            empty={
              <Empty icon={History} title="No events yet">
                Elections, moves, compactions and alarms appear here.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Panel>
  );
}
