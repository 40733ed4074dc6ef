// The datacenters of this cluster, the shards of a standby, and the lost changes of a former primary.
import { useCall, type v1 } from "../../api";
import { formatCount, formatDateTime, formatDuration, plural } from "../../formats";
import { Badge, Empty, Loaded, Panel, Table, UserText } from "../../ui";

export function Datacenters() {
  const query = useCall("Placement/ListDatacenters", {}, { everyMillis: 3000 });
  return (
    <Panel title="Datacenters" detail="as this member sees them" flush>
      <Loaded query={query}>
        {({ datacenters }) => (
          <Table
            label="Datacenters"
            rows={datacenters.some((site) => site.name) ? datacenters : []}
            rowKey={(site) => site.name}
            empty={
              <Empty title="No datacenters">
                Give the members the label <code>datacenter</code> on the page Cluster.
              </Empty>
            }
            columns={[
              { title: "Datacenter", cell: (site) => <UserText text={site.name || "(no label)"} /> },
              { title: "Members", cell: (site) => <UserText text={site.members.map(memberText).sort().join(", ")} /> },
              { title: "Round trip", cell: roundTrip },
              { title: "Leaders", cell: (site) => formatCount(site.leaders) },
              {
                title: "Its loss stops",
                cell: (site) =>
                  site.dependent_keyspaces.length === 0 ? (
                    <Badge tone="ok">Nothing</Badge>
                  ) : (
                    <UserText text={site.dependent_keyspaces.join(", ")} />
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

function memberText(member: v1.DatacenterMember): string {
  return `${member.name}${member.witness ? " (witness)" : ""}${member.round_trip_micros === undefined ? " (silent)" : ""}`;
}

function roundTrip(site: v1.Datacenter) {
  const micros = Math.min(...site.members.map((member) => Number(member.round_trip_micros ?? Infinity)));
  if (micros === Infinity) return <Badge tone="danger">No response</Badge>;
  return micros === 0 ? "local" : formatDuration(micros / 1000);
}

export function StandbyShards({ shards }: { shards: v1.StandbyShard[] }) {
  return (
    <Panel title="Shards" detail="a failover keeps at least these revisions" flush>
      <Table
        label="Shards"
        rows={shards}
        rowKey={(shard) => String(shard.id)}
        empty={null}
        columns={[
          { title: "Keyspace", cell: (shard) => <UserText text={shard.keyspace} />, sortBy: (shard) => shard.keyspace },
          { title: "Shard", cell: (shard) => String(shard.id) },
          {
            title: "Revision",
            cell: (shard) => (shard.revision === 0n ? <Badge tone="warning">No copy</Badge> : String(shard.revision)),
          },
          {
            title: "Missing changes",
            cell: (shard) => formatCount(shard.missing_changes),
            sortBy: (shard) => Number(shard.missing_changes),
          },
        ]}
      />
    </Panel>
  );
}

export function LostChanges() {
  const query = useCall("Standby/ListLost", {});
  const unknown = query.data?.unknown_keyspaces.join(", ");
  return (
    <Panel
      title="Lost changes"
      detail={
        query.data &&
        `${plural(Number(query.data.total), "change")}${unknown ? `, and unknown ones in ${unknown}` : ""}`
      }
      flush
    >
      <Loaded query={query}>
        {({ changes }) => (
          <Table
            label="Lost changes"
            rows={changes.map((change, index) => ({ ...change, index }))}
            rowKey={(change) => String(change.index)}
            empty={<Empty title="No change is listed">Choose Follow to make this cluster the standby.</Empty>}
            columns={[
              { title: "Time", cell: (change) => formatDateTime(change.time_millis) },
              { title: "Keyspace", cell: (change) => <UserText text={change.keyspace} /> },
              { title: "Revision", cell: (change) => String(change.revision) },
              { title: "Change", cell: (change) => <UserText text={change.summary} /> },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}
