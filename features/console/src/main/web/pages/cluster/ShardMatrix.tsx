// One row for each shard, and one column for each member.
import { formatCount, formatId, formatSize, plural } from "../../formats";
import { Checkbox, type Column, Empty, FilterInput, Panel, Table, useParam } from "../../ui";
import { RoleBadge, ShardBadge } from "./badges";
import { type Cluster, nameOf, replicaRole, type Shard, shardState } from "./model";

const TITLES = ["Keyspace", "Shard", "State", "Copies", "Keys", "Size"];

export function ShardMatrix({
  cluster,
  selected,
  onSelect,
}: {
  cluster: Cluster;
  selected: string;
  onSelect(shard: Shard): void;
}) {
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const [problems, setProblems] = useParam("problems");
  const rows = cluster.shards.filter(
    (shard) =>
      shard.keyspace.includes(filter.trim().toLowerCase()) && (!problems || shardState(cluster, shard) !== "Healthy"),
  );
  const titles = [...TITLES, ...cluster.members.map(nameOf)];
  const members = cluster.members.map((member): Column<Shard> => {
    const name = nameOf(member);
    return {
      // Names of members need not be unique.
      title: titles.indexOf(name) === titles.lastIndexOf(name) ? name : `${name} ${formatId(member.id)}`,
      cell: (shard) => {
        const role = replicaRole(shard, member);
        return role ? (
          <RoleBadge of={role} />
        ) : (
          <span className="cluster-follower" title="No replica">
            –
          </span>
        );
      },
    };
  });
  const known = (shard: Shard, text: string) => (shard.replicas.length > 0 ? text : "–");
  return (
    <Panel
      flush
      title="Shards"
      detail={`${plural(cluster.shard_count, "shard")} of ${plural(cluster.keyspace_count, "keyspace")}${cluster.more ? `; the first ${formatCount(cluster.shards.length)} are listed` : ""}`}
      actions={
        <>
          <Checkbox label="Only problems" checked={!!problems} onChange={(on) => setProblems(on ? "1" : undefined)} />
          <FilterInput label="Filter by keyspace" value={filter} onChange={setFilter} />
        </>
      }
    >
      <Table
        label="Shards"
        rows={rows}
        maxRows={18}
        rowKey={(shard) => String(shard.id)}
        selectedKey={selected}
        onSelect={onSelect}
        empty={
          <Empty title={filter ? "No shard matches" : "No shard has a problem"}>
            {filter ? "Change the filter." : "All have a leader and their copies."}
          </Empty>
        }
        columns={[
          { title: "Keyspace", grow: 1.2, cell: (shard) => shard.keyspace, sortBy: (shard) => shard.keyspace },
          { title: "Shard", width: 60, numeric: true, cell: (shard) => String(shard.id), sortBy: (shard) => shard.id },
          { title: "State", width: 120, cell: (shard) => <ShardBadge state={shardState(cluster, shard)} /> },
          ...members,
          {
            title: "Copies",
            width: 72,
            numeric: true,
            cell: (shard) => `${shard.copies} of ${shard.wanted_copies}`,
            sortBy: (shard) => shard.copies,
          },
          {
            title: "Keys",
            width: 92,
            numeric: true,
            cell: (shard) => known(shard, formatCount(shard.keys)),
            sortBy: (shard) => shard.keys,
          },
          {
            title: "Size",
            width: 84,
            numeric: true,
            cell: (shard) => known(shard, formatSize(shard.used_bytes)),
            sortBy: (shard) => shard.used_bytes,
          },
        ]}
      />
    </Panel>
  );
}
