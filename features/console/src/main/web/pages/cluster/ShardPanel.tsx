// The replicas of one shard, and the changes of its leader and its placement.
import { ArrowRightLeft, Crown } from "lucide-static";
import { useState } from "react";
import { call, DEFAULT_KEYSPACE } from "../../api";
import { escapeText, formatCount, formatId, formatSize } from "../../formats";
import {
  ActionDialog,
  Button,
  Facts,
  Field,
  href,
  MemberName,
  Notice,
  Select,
  SidePanel,
  Table,
  useParam,
} from "../../ui";
import { RoleBadge, ShardBadge } from "./badges";
import {
  type Cluster,
  DEFAULT_SHARD,
  type Member,
  nameOf,
  replicaRole,
  runs,
  type Shard,
  shardState,
  shardTitle,
  whyFrozen,
} from "./model";

interface ShardProps {
  cluster: Cluster;
  shard: Shard;
  onClose(): void;
}

const successors = (cluster: Cluster, shard: Shard) =>
  cluster.members.filter((member) => ["follower", "silent"].includes(replicaRole(shard, member) ?? ""));

const destinations = (cluster: Cluster, shard: Shard) =>
  cluster.members.filter(
    (member) => member.type === "VOTER" && runs(member) && !member.draining && !shard.placement.includes(member.id),
  );

export function ShardPanel({ cluster, shard, onClose }: ShardProps) {
  const [action, setAction] = useParam("action");
  const close = () => setAction(undefined);
  const replicaOf = (member: Member) => shard.replicas.find((replica) => replica.member === member.id);
  const count = (value: bigint | undefined) => (value === undefined ? "–" : formatCount(value));
  const reported = shard.replicas.length > 0;
  return (
    <SidePanel
      title={
        <>
          <span className="truncate">{shard.sharded ? `Shard ${shard.id} of ${shard.keyspace}` : shard.keyspace}</span>
          <ShardBadge state={shardState(cluster, shard)} />
        </>
      }
      onClose={onClose}
      actions={
        <>
          <Button
            icon={Crown}
            disabledReason={
              (shard.leader === 0n && "The shard has no leader.") ||
              (successors(cluster, shard).length === 0 && "No other voter with a copy runs.")
            }
            onClick={() => setAction("lead")}
          >
            Transfer leadership
          </Button>
          <Button
            icon={ArrowRightLeft}
            disabledReason={
              (shard.id === DEFAULT_SHARD && "Each member has a replica of default.") ||
              whyFrozen(cluster) ||
              (destinations(cluster, shard).length === 0 &&
                "Each running member that accepts replicas has one already.")
            }
            onClick={() => setAction("move")}
          >
            Move a replica
          </Button>
        </>
      }
    >
      {shard.alarms.length > 0 && (
        <Notice tone="danger" title={`Alarm ${[...new Set(shard.alarms.map((alarm) => alarm.type))].join(", ")}.`}>
          The <a href={href("")}>overview</a> has the remedy.
        </Notice>
      )}
      {shard.replicas.flatMap((replica) =>
        replica.damages.map((damage) => (
          <Notice key={`${replica.member}${damage}`} tone="danger">
            <MemberName id={replica.member} />: {escapeText(damage)}
          </Notice>
        )),
      )}
      <Facts
        items={[
          [
            "Keyspace",
            <a key="keyspace" href={href("keyspaces", { name: shard.keyspace })}>
              {shard.keyspace}
            </a>,
          ],
          ["Shard", String(shard.id)],
          ["Copies", `${shard.copies} of ${shard.wanted_copies}`],
          reported && ["Keys", formatCount(shard.keys)],
          reported && [
            "Size",
            `${formatSize(shard.used_bytes)}${shard.quota_bytes > 0n ? ` of ${formatSize(shard.quota_bytes)}` : ", no quota"}`,
          ],
          reported && ["Revision", formatCount(shard.revision)],
          reported && [
            "Compacted",
            shard.compact_revision > 0n ? `up to revision ${formatCount(shard.compact_revision)}` : "never",
          ],
        ]}
      />
      <div className="panel">
        <Table
          label="Replicas"
          maxRows={12}
          rows={cluster.members.filter((member) => replicaRole(shard, member))}
          rowKey={(member) => formatId(member.id)}
          columns={[
            { title: "Member", cell: (member) => <MemberName id={member.id} name={member.name} /> },
            { title: "Role", width: 100, cell: (member) => <RoleBadge of={replicaRole(shard, member) ?? "missing"} /> },
            { title: "Term", width: 56, numeric: true, cell: (member) => count(replicaOf(member)?.term) },
            { title: "Lag", width: 68, numeric: true, cell: (member) => count(replicaOf(member)?.lag_entries) },
          ]}
        />
      </div>
      {action === "lead" && <TransferDialog cluster={cluster} shard={shard} onClose={close} />}
      {action === "move" && <MoveDialog cluster={cluster} shard={shard} onClose={close} />}
    </SidePanel>
  );
}

/** A choice among members, which begins with `first` or else with the first of them. */
function useMemberChoice(label: string, members: Member[], first?: Member) {
  const [id, setId] = useState(first ? formatId(first.id) : "");
  const chosen: Member | undefined = members.find((member) => formatId(member.id) === id) ?? members[0];
  const options = members.map((member) => ({ value: formatId(member.id), label: nameOf(member) }));
  const field = (
    <Field label={label}>
      <Select value={chosen ? formatId(chosen.id) : ""} options={options} onChange={setId} />
    </Field>
  );
  return { chosen, field };
}

export function TransferDialog({ cluster, shard, to, onClose }: ShardProps & { to?: Member }) {
  const { chosen, field } = useMemberChoice("New leader", successors(cluster, shard), to);
  const leader = cluster.members.find((member) => member.id === shard.leader);
  return (
    <ActionDialog
      title={`Transfer the leadership of ${shardTitle(shard)}`}
      action="Transfer leadership"
      // The command has no option for one of several shards, and must reach the leader.
      command={
        shard.sharded || !chosen || !leader?.client_urls[0]
          ? undefined
          : ["move-leader", formatId(chosen.id), `--endpoints=${leader.client_urls[0]}`]
      }
      keyspace={shard.keyspace}
      disabledReason={(!leader && "The shard has no leader.") || (!chosen && "No other voter with a copy runs.")}
      run={() =>
        call(
          "Inspection/TransferLeader",
          { shard: shard.id, from: shard.leader, to: chosen?.id },
          { keyspace: DEFAULT_KEYSPACE },
        )
      }
      done={chosen && `${nameOf(chosen)} leads ${shardTitle(shard)}`}
      onClose={onClose}
    >
      <p>
        {leader ? nameOf(leader) : "The leader"} hands over as soon as its successor has the whole log. Writes wait for
        a moment; none is lost.
        {shard.id !== DEFAULT_SHARD && " The balancer may move the leader again later."}
      </p>
      {field}
    </ActionDialog>
  );
}

function MoveDialog({ cluster, shard, onClose }: ShardProps) {
  const holders = cluster.members.filter((member) => member.type !== "WITNESS" && shard.placement.includes(member.id));
  const from = useMemberChoice(
    "From",
    holders,
    holders.find((member) => !runs(member)),
  );
  const to = useMemberChoice("To", destinations(cluster, shard));
  return (
    <ActionDialog
      title={`Move a replica of ${shardTitle(shard)}`}
      action="Move replica"
      command={
        from.chosen &&
        to.chosen && ["shard", "move", String(shard.id), formatId(from.chosen.id), formatId(to.chosen.id)]
      }
      keyspace={DEFAULT_KEYSPACE}
      disabledReason={!(from.chosen && to.chosen) && "No member can take the replica."}
      run={() => call("Placement/MoveReplica", { shard: shard.id, from: from.chosen?.id, to: to.chosen?.id })}
      done="The replica moves"
      onClose={onClose}
    >
      <p>
        The new member first copies {formatSize(shard.used_bytes)}. Then the old one deletes its replica. The shard
        serves all the time.
      </p>
      <div className="cluster-pair">
        {from.field}
        {to.field}
      </div>
    </ActionDialog>
  );
}
