import { DatabaseBackup, Plus } from "lucide-static";
import { useState } from "react";
import { DEFAULT_KEYSPACE, useCall, type v1 } from "../../api";
import { escapeText, formatAge, formatDateTime, formatDuration, formatSize } from "../../formats";
import {
  Badge,
  Button,
  Command,
  describeError,
  Empty,
  Facts,
  Loaded,
  Notice,
  Page,
  Panel,
  registerPage,
  Stat,
  Stats,
  Table,
  UserText,
} from "../../ui";
import { EndDialog, RestoreDialog, ScheduleDialog, StartDialog } from "./dialogs";
import { formatPeriod } from "./periods";

registerPage({
  path: "backups",
  title: "Backups",
  group: "Cluster",
  order: 88,
  icon: DatabaseBackup,
  component: BackupsPage,
});

const DIALOGS = { change: ScheduleDialog, start: StartDialog, end: EndDialog };

function BackupsPage() {
  const query = useCall("Backups/Status", {}, { everyMillis: 2000 });
  const [creating, setCreating] = useState(false);
  const free = query.data?.targets.filter((name) => !query.data?.schedules.some((each) => each.name === name)) ?? [];
  const create = (
    <Button
      variant="primary"
      icon={Plus}
      onClick={() => setCreating(true)}
      disabledReason={
        (query.error && describeError(query.error)) ||
        (!query.data && "The targets are being loaded.") ||
        (free.length === 0 && "No target is free. Members get targets with --backup-target=NAME=URL.")
      }
    >
      Create schedule
    </Button>
  );
  return (
    <Page
      title="Backups"
      description="Copies of all keyspaces, with their users, leases and settings."
      actions={create}
    >
      <Loaded query={query}>
        {(status) => (
          <>
            {status.paused && <Notice>This cluster is no primary. Its schedules wait until it is one.</Notice>}
            {status.primary_lacks_schedule && (
              <Notice tone="danger">No backups are made: the primary cluster has no schedule.</Notice>
            )}
            <Summary status={status} />
            {status.schedules.map((each) => (
              <TargetPanel key={each.name} target={each} paused={status.paused} />
            ))}
            {status.manual && <TargetPanel target={status.manual} />}
            {status.schedules.length === 0 && (
              <Panel>
                <Empty title="No schedule">
                  {free.length === 0
                    ? "Start the members with --backup-target=NAME=URL, and create a schedule."
                    : "Create a schedule, and any time becomes restorable."}{" "}
                  This command saves a single backup:
                </Empty>
                <Command words={["backup", "save", "./backups"]} keyspace={DEFAULT_KEYSPACE} />
              </Panel>
            )}
            {creating && (
              <ScheduleDialog free={free} first={!status.format_in_use} onClose={() => setCreating(false)} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Summary({ status: { schedules, manual, time_millis } }: { status: v1.BackupStatusResponse }) {
  const now = Number(time_millis);
  const targets = manual ? [...schedules, manual] : schedules;
  const saved = Math.max(0, ...targets.map((each) => Number(each.saved_millis)));
  const next = Math.min(...schedules.map((each) => Number(each.next_millis)));
  const proven = Math.max(0, ...schedules.map((each) => Number(each.proof?.time_millis ?? 0)));
  const newest = targets.find((each) => Number(each.saved_millis) === saved)?.backups.at(-1);
  return (
    <Stats>
      <Stat
        label="Age of the newest saved state"
        value={saved ? formatAge(Math.max(0, now - saved)) : "None"}
        detail={saved > 0 && formatDateTime(saved)}
      />
      <Stat
        label="Next full backup"
        value={schedules.length === 0 ? undefined : next > now ? `in ${formatDuration(next - now)}` : "Now"}
        detail={schedules.length > 0 && formatDateTime(next)}
      />
      <Stat
        label="Size of the newest backup"
        value={newest && formatSize(newest.size_bytes)}
        detail={newest && "Compressed, with its changes"}
      />
      <Stat
        label="Last proven restore"
        value={proven ? `${formatAge(Math.max(0, now - proven))} ago` : "None"}
        detail={proven > 0 && formatDateTime(proven)}
      />
    </Stats>
  );
}

function StateBadge({ target }: { target: v1.BackupTargetStatus }) {
  if (target.error) return <Badge tone="danger">Failing</Badge>;
  if (target.overdue) return <Badge tone="warning">Overdue</Badge>;
  if (target.copied_bytes !== undefined)
    return <Badge tone="accent">Saving: {formatSize(target.copied_bytes)} read</Badge>;
  return target.saved_millis > 0n ? <Badge tone="ok">Up to date</Badge> : <Badge>Starting</Badge>;
}

function describeProof({ proof, prove_millis }: v1.BackupTargetStatus) {
  if (!proof) return prove_millis > 0n ? "Not yet" : "None. Change the schedule to turn it on.";
  return `${formatDateTime(proof.time_millis)}: ${proof.keys} keys, ${proof.compared_shards} of ${proof.shards} shards compared`;
}

function TargetPanel({ target, paused }: { target: v1.BackupTargetStatus; paused?: boolean }) {
  const [dialog, setDialog] = useState<keyof typeof DIALOGS>();
  const [restoring, setRestoring] = useState<bigint>();
  const Open = dialog && DIALOGS[dialog];
  const scheduled = target.name !== "";
  const uploads = target.upload_millis > 0n ? `, changes every ${formatPeriod(target.upload_millis)}` : "";
  const actions = scheduled && (
    <>
      <Button small onClick={() => setDialog("start")}>
        Back up now
      </Button>
      <Button small onClick={() => setDialog("change")}>
        Change
      </Button>
      <Button small onClick={() => setDialog("end")}>
        End
      </Button>
    </>
  );
  return (
    <Panel title={scheduled ? `Schedule ${target.name}` : "Last single backup"} actions={actions}>
      <div className="stack">
        {target.error && <Notice tone="danger">{escapeText(target.error)}</Notice>}
        {target.gaps.length > 0 && (
          <Notice tone="warning">
            A restore to a time within these gaps may lack writes:{" "}
            {target.gaps
              .map(
                (gap) =>
                  `${formatDuration(Number(gap.to_millis - gap.from_millis))} from ${formatDateTime(gap.from_millis)}`,
              )
              .join("; ")}
            .
          </Notice>
        )}
        <Facts
          items={[
            scheduled && [
              "State",
              paused ? <Badge key="state">Paused</Badge> : <StateBadge key="state" target={target} />,
            ],
            ["Repository", <UserText key="place" text={target.location} />],
            ["Encryption", target.encrypted ? "AES-256-GCM" : "None"],
            scheduled && [
              "Rules",
              `A full backup every ${formatPeriod(target.every_millis)}${uploads}, kept for ${formatPeriod(target.keep_millis)}`,
            ],
            target.saved_millis > 0n && ["Saved up to", formatDateTime(target.saved_millis)],
            scheduled && ["Proven restore", describeProof(target)],
          ]}
        />
        <Table
          label={`Backups ${target.name}`}
          rows={[...target.backups].reverse()}
          rowKey={(each) => each.id}
          maxRows={8}
          empty={<Empty title="No backup yet">The first one appears here when it is complete.</Empty>}
          columns={[
            {
              title: "Backup",
              grow: 1.4,
              cell: (each) => <span className="mono truncate">{escapeText(each.id)}</span>,
            },
            { title: "Restorable from", cell: (each) => formatDateTime(each.from_millis) },
            { title: "Saved up to", cell: (each) => formatDateTime(each.to_millis) },
            { title: "Size", numeric: true, width: 110, cell: (each) => formatSize(each.size_bytes) },
            {
              title: "Actions",
              hideTitle: true,
              width: 110,
              cell: (each) => (
                <Button small onClick={() => setRestoring(each.to_millis)}>
                  Restore
                </Button>
              ),
            },
          ]}
        />
      </div>
      {Open && <Open target={target} onClose={() => setDialog(undefined)} />}
      {restoring !== undefined && (
        <RestoreDialog target={target} millis={restoring} onClose={() => setRestoring(undefined)} />
      )}
    </Panel>
  );
}
