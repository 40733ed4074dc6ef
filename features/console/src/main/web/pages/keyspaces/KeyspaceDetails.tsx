import { Eraser, Settings2, Trash2 } from "lucide-static";
import { useState } from "react";
import { DEFAULT_KEYSPACE, useMembers, type v1 } from "../../api";
import { formatSize } from "../../formats";
import { Badge, Button, Facts, href, MemberName, Notice, Panel, SidePanel, Table, UserText } from "../../ui";
import { describePartitioning, QuotaUse, StateBadge } from "./facts";
import { CompactDialog, DisarmDialog, DropDialog } from "./maintenanceDialogs";
import { AlterDialog } from "./settingsDialogs";

const DIALOGS = { alter: AlterDialog, compact: CompactDialog, disarm: DisarmDialog, drop: DropDialog };

export function KeyspaceDetails({ keyspace, onClose }: { keyspace: v1.Keyspace; onClose(): void }) {
  const [dialog, setDialog] = useState<keyof typeof DIALOGS>();
  const Dialog = dialog && DIALOGS[dialog];
  const { name, settings, partitioning } = keyspace;
  const closing = keyspace.closing && "The keyspace is being dropped.";
  const actions = (
    <>
      <Button icon={Settings2} disabledReason={closing} onClick={() => setDialog("alter")}>
        Alter
      </Button>
      <Button icon={Eraser} disabledReason={closing} onClick={() => setDialog("compact")}>
        Compact
      </Button>
      <span className="grow" />
      <Button
        icon={Trash2}
        disabledReason={name === DEFAULT_KEYSPACE && "The default keyspace always exists."}
        onClick={() => setDialog("drop")}
      >
        Drop
      </Button>
    </>
  );
  return (
    <SidePanel
      title={
        <>
          <UserText text={name} /> <StateBadge keyspace={keyspace} />
        </>
      }
      actions={actions}
      onClose={onClose}
    >
      {keyspace.alarms.length > 0 && (
        <Notice
          tone="danger"
          actions={
            <Button small onClick={() => setDialog("disarm")}>
              Disarm
            </Button>
          }
        >
          {keyspace.alarms.includes("NOSPACE")
            ? "It is full and rejects new data. Delete keys and compact it, or raise its quota."
            : "The data of its members differs or is damaged. See their logs."}
        </Notice>
      )}
      {keyspace.leaderless && (
        <Notice tone="danger">A shard has no leader, so its calls fail. Start the members with its replicas.</Notice>
      )}
      <Facts
        items={[
          [
            "Kind",
            partitioning
              ? `Sharded by the hash of ${describePartitioning(partitioning)}`
              : "etcd: one shard with the whole API",
          ],
          ["Id", keyspace.id],
          ["Size", formatSize(keyspace.used_bytes)],
          ["Quota", <QuotaUse key="quota" keyspace={keyspace} />],
          ["Replicas", settings?.replicas || "One on each voting member"],
          ["Copies", `${keyspace.copies} of ${keyspace.wanted_copies} on connected members`],
          ["Transactions", settings?.transactions ? "On, also with other keyspaces" : "Only within one shard"],
          name !== DEFAULT_KEYSPACE && [
            "Access",
            partitioning ? "The users of default" : "Its own users, or else the cluster's root",
          ],
        ]}
      />
      {!closing && <a href={href("keys", { keyspace: name })}>Browse its keys</a>}
      <Shards shards={keyspace.shards} />
      {Dialog && <Dialog keyspace={keyspace} onClose={() => setDialog(undefined)} />}
    </SidePanel>
  );
}

function Shards({ shards }: { shards: v1.Shard[] }) {
  const { nameOf } = useMembers();
  return (
    <Panel title="Shards" detail={shards.length} flush>
      <Table
        label="Shards"
        rows={shards}
        maxRows={10}
        rowKey={(shard) => shard.id.toString()}
        columns={[
          { title: "Id", width: 56, cell: (shard) => shard.id.toString() },
          {
            title: "Leader",
            cell: (shard) => (shard.leader ? <MemberName id={shard.leader} /> : <Badge tone="danger">None</Badge>),
          },
          {
            title: "Replicas",
            grow: 1.5,
            cell: (shard) => <UserText text={shard.placement.map(nameOf).sort().join(", ") || "All members"} />,
          },
        ]}
      />
    </Panel>
  );
}
