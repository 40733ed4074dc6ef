import { GitCompareArrows } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { formatCount, formatDateTime, formatDuration, formatSize, plural } from "../../formats";
import { Command, Empty, Loaded, Notice, Page, Panel, registerPage, Stat, Stats, Table, UserText } from "../../ui";
import "./shadow.css";

registerPage({
  path: "shadow",
  title: "Shadow",
  group: "Cluster",
  order: 16,
  icon: GitCompareArrows,
  component: ShadowPage,
});

/** The names of each phase: for a keyspace that follows etcd, and for reverse replication. */
const PHASES: Record<v1.ShadowReport["phase"], [string, string]> = {
  LOADING: ["Loading", "Loading"],
  FOLLOWING: ["Following", "Reverse replication"],
  COMPARING: ["Comparing", "Comparing"],
  FENCING: ["Switching", "Returning"],
  ABORTING: ["Aborting", "Aborting"],
  SWITCHED: ["Switched", "Returned"],
  STOPPING: ["Stopping", "Stopping"],
};

function ShadowPage() {
  const query = useCall("Shadows/Status", {}, { everyMillis: 1000 });
  return (
    <Page title="Shadow" description="How this keyspace follows an etcd, and whether both give the same responses.">
      <Loaded query={query}>
        {(status) =>
          status.version === 0n || !status.report ? <NoShadow /> : <Report status={status} report={status.report} />
        }
      </Loaded>
    </Page>
  );
}

function NoShadow() {
  return (
    <Panel>
      <Empty title="This keyspace has no shadow">
        An empty keyspace can follow a running etcd with equal revisions. This command only reads etcd:
      </Empty>
      <Command words={["shadow", "start", "--etcd=http://etcd1:2379"]} />
    </Panel>
  );
}

function Report({ status, report }: { status: v1.ShadowStatus; report: v1.ShadowReport }) {
  const switched = report.phase === "SWITCHED";
  const loading = report.phase === "LOADING";
  const end = switched ? report.switched_millis : BigInt(Date.now()) - status.age_millis;
  const followed = end > report.following_since_millis ? end - report.following_since_millis : 0n;
  const older = report.differences - report.open_differences;
  return (
    <div className="stack">
      {status.problem && (
        <Notice tone="warning" title="The shadow has a problem">
          <UserText text={status.problem} />
        </Notice>
      )}
      {report.warnings.map((warning) => (
        <Notice key={warning} tone="warning" title="Before you switch">
          <UserText text={warning} />
        </Notice>
      ))}
      <Stats>
        <Stat
          label="State"
          value={PHASES[report.phase][report.reversed ? 1 : 0]}
          detail={switched === report.reversed ? "the clients use etcd" : "the clients use this keyspace"}
        />
        {switched ? (
          <Stat
            label="Write pause"
            value={report.forced ? undefined : formatDuration(report.pause_millis)}
            detail={`at revision ${formatCount(report.switched_revision)}`}
          />
        ) : (
          <Stat label="Lag" value={loading ? undefined : formatDuration(status.lag_millis)} />
        )}
        <Stat
          label="Followed for"
          value={loading ? undefined : formatDuration(followed)}
          detail={
            loading
              ? `${formatSize(report.received_bytes)} of ${formatSize(report.snapshot_bytes)} received`
              : `after ${plural(report.bases, "snapshot")}`
          }
        />
        <Stat
          label="Compared responses"
          value={formatCount(report.compared_responses)}
          detail={`and ${plural(report.checked_revisions, "revision")}`}
        />
        <Stat
          label="Differences"
          value={formatCount(report.open_differences)}
          detail={older > 0n ? `and ${formatCount(older)} before the last snapshot` : undefined}
        />
      </Stats>
      <Sides status={status} report={report} />
      <Notes title="Lost changes" notes={report.losses} />
      <Notes title="Differences" notes={report.difference_notes} />
      <Notes title="Events" notes={report.events} />
      {report.phase === "FOLLOWING" && !status.problem && (
        <Panel title={report.reversed ? "Return to etcd" : "Switch to this keyspace"}>
          <Command words={["shadow", report.reversed ? "rollback" : "switch"]} />
        </Panel>
      )}
    </div>
  );
}

function Sides({ status, report }: { status: v1.ShadowStatus; report: v1.ShadowReport }) {
  const sides = [
    {
      name: `etcd ${report.etcd_version} at ${report.etcd_endpoints.join(", ")}`,
      revision: report.etcd_revision,
      size: report.etcd_size_bytes,
      latency: report.etcd_latency,
    },
    { name: "This keyspace", revision: status.revision, size: status.size_bytes, latency: report.keyspace_latency },
  ];
  const millis = (micros: bigint | undefined) => (micros ? `${(Number(micros) / 1000).toFixed(1)} ms` : "–");
  return (
    <Panel title="Both stores" flush>
      <Table
        label="Both stores"
        rows={sides}
        rowKey={(side) => side.name}
        columns={[
          { title: "Store", grow: 3, cell: (side) => <UserText text={side.name} /> },
          { title: "Revision", numeric: true, cell: (side) => formatCount(side.revision) },
          { title: "Size", numeric: true, cell: (side) => formatSize(side.size) },
          { title: "Read median", numeric: true, cell: (side) => millis(side.latency?.median_micros) },
          { title: "Read p99", numeric: true, cell: (side) => millis(side.latency?.p99_micros) },
        ]}
      />
    </Panel>
  );
}

function Notes({ title, notes }: { title: string; notes: v1.ShadowNote[] }) {
  if (notes.length === 0) return null;
  return (
    <Panel title={title}>
      <ul className="shadow-notes">
        {[...notes].reverse().map((note) => (
          <li key={`${note.time_millis} ${note.text}`}>
            <span className="muted">{formatDateTime(note.time_millis)}</span>
            <UserText text={note.text} />
          </li>
        ))}
      </ul>
    </Panel>
  );
}
