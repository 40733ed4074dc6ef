// The details, the charts and the settings of one member.
import { ArrowDownToLine, ArrowUpFromLine, Crown, GraduationCap, Replace, Tags, Trash2 } from "lucide-static";
import { useCall, useDiagnosis, useLoad, type v1 } from "../../api";
import {
  escapeText,
  formatAge,
  formatCount,
  formatDateTime,
  formatDuration,
  formatId,
  formatSize,
  plural,
} from "../../formats";
import {
  Badge,
  Button,
  Chart,
  Checkbox,
  CopyButton,
  Empty,
  Facts,
  FilterInput,
  Loaded,
  MemberName,
  memberColor,
  Notice,
  SidePanel,
  Skeleton,
  Tabs,
  Toolbar,
  UserText,
  useParam,
} from "../../ui";
import { MemberRole, MemberState } from "./badges";
import { whyNoReport } from "./MemberCards";
import { PromoteDialog, RemoveDialog } from "./membership";
import { type Cluster, type Member, runs, whyFrozen } from "./model";
import { DrainDialog, LabelsDialog } from "./placement";
import { TransferDialog } from "./ShardPanel";

interface MemberProps {
  cluster: Cluster;
  member: Member;
}

const TABS = [
  { value: "details", label: "Details" },
  { value: "charts", label: "Charts" },
  { value: "settings", label: "Settings" },
] as const;

const CHART_SECONDS = 300;
const SEVERITY_TONES = { NOTICE: "neutral", WARNING: "warning", SERIOUS: "danger" } as const;

export function MemberPanel({ cluster, member, onClose }: MemberProps & { onClose(): void }) {
  const [named, setTab] = useParam("tab", "details", { replace: true });
  const [action, setAction] = useParam("action");
  const tab = TABS.find((each) => each.value === named)?.value ?? "details";
  const dialog = { cluster, member, onClose: () => setAction(undefined) };
  const frozen = whyFrozen(cluster);
  const noReplicas = member.type !== "VOTER" && "Only voters with data have replicas of keyspaces.";
  const button = (name: string, text: string, icon: string, disabledReason: string | false) => (
    <Button icon={icon} disabledReason={frozen || disabledReason} onClick={() => setAction(name)}>
      {text}
    </Button>
  );
  return (
    <SidePanel
      title={
        <>
          <MemberName id={member.id} name={member.name} />
          <MemberRole cluster={cluster} member={member} />
          <MemberState member={member} />
        </>
      }
      onClose={onClose}
      actions={
        <div className="cluster-actions">
          {member.type === "LEARNER"
            ? button("promote", "Promote", GraduationCap, !runs(member) && "The learner does not run.")
            : member.state === "DOWN"
              ? button("replace", "Replace", Replace, false)
              : button(
                  "lead",
                  "Make leader",
                  Crown,
                  (member.id === cluster.leader && "It leads already.") ||
                    (member.type === "WITNESS" && "A witness never leads.") ||
                    (!runs(member) && "The member does not run."),
                )}
          {button("labels", "Labels", Tags, member.type !== "WITNESS" && noReplicas)}
          {member.draining
            ? button("drain", "End the drain", ArrowDownToLine, false)
            : button("drain", "Drain", ArrowUpFromLine, noReplicas)}
          {button("remove", "Remove", Trash2, cluster.members.length === 1 && "It is the only member.")}
        </div>
      }
    >
      <Tabs label="Views of the member" options={TABS} value={tab} onChange={setTab}>
        <div className="stack cluster-tab">
          {tab === "details" && <Details cluster={cluster} member={member} />}
          {tab !== "details" && !member.report && <Empty title={`No ${tab}`}>{whyNoReport(cluster, member)}</Empty>}
          {tab === "charts" && member.report && <Charts id={member.id} />}
          {tab === "settings" && member.report && <Settings id={member.id} />}
        </div>
      </Tabs>
      {action === "lead" && <TransferDialog {...dialog} shard={cluster.shards[0]} to={member} />}
      {action === "promote" && <PromoteDialog {...dialog} />}
      {action === "labels" && <LabelsDialog {...dialog} />}
      {action === "drain" && <DrainDialog {...dialog} />}
      {action === "remove" && <RemoveDialog {...dialog} />}
    </SidePanel>
  );
}

function Details({ cluster, member }: MemberProps) {
  const { report } = member;
  const findings = useDiagnosis().data?.findings.filter((finding) => finding.member === member.id) ?? [];
  const urls = (list: string[]) => <span className="mono">{escapeText(list.join(", ")) || "none"}</span>;
  const id = (
    <span className="row mono cluster-id">
      {formatId(member.id)}
      <CopyButton text={formatId(member.id)} label="Copy the id" />
    </span>
  );
  const labels = (
    <span className="cluster-labels">
      {member.labels.map((label) => (
        <Badge key={label.name}>
          <UserText text={`${label.name}=${label.value}`} />
        </Badge>
      ))}
    </span>
  );
  return (
    <>
      {findings.map((finding) => (
        <Notice key={finding.summary} tone={SEVERITY_TONES[finding.severity]} title={`${escapeText(finding.summary)}.`}>
          {escapeText(finding.remedy)}
        </Notice>
      ))}
      {!report && findings.length === 0 && <Notice>{whyNoReport(cluster, member)}</Notice>}
      <Facts
        items={[
          ["ID", id],
          ["Client URLs", urls(member.client_urls)],
          ["Peer URLs", urls(member.peer_urls)],
          ["Labels", member.labels.length > 0 ? labels : "none"],
          ["Replicas", `${formatCount(member.replicas)}${member.draining ? ", draining" : ""}`],
          ["Leads", plural(member.leaders, "shard")],
          member.lag_entries !== undefined && ["Lag", plural(member.lag_entries, "log entry", "log entries")],
          ...(report ? reportFacts(report) : []),
        ]}
      />
    </>
  );
}

function reportFacts(report: v1.MemberReport): [string, string][] {
  const free = report.disk_free_bytes < 0n ? "" : `, ${formatSize(report.disk_free_bytes)} free`;
  return [
    ["Version", escapeText(report.version)],
    ["Uptime", formatAge(report.uptime_seconds * 1000n)],
    ["Disk", `${formatSize(report.disk_used_bytes)} of data${free}`],
    [
      "Log sync p99",
      report.log_syncs > 0n ? formatDuration(Number(report.log_sync_p99_micros) / 1000) : "no recent sync",
    ],
    ["Heap", `${formatSize(report.heap_used_bytes)} of ${formatSize(report.heap_limit_bytes)}`],
    [
      "Watchers",
      `${formatCount(report.watchers)}${report.lagging_watchers > 0 ? ` (${formatCount(report.lagging_watchers)} lagging)` : ""}`,
    ],
    ...report.certificates.map((each): [string, string] => [
      `--${each.setting}`,
      `valid until ${formatDateTime(each.expiry_millis)}`,
    ]),
  ];
}

function Charts({ id }: { id: bigint }) {
  const load = useLoad(CHART_SECONDS);
  return (
    <Loaded query={load} skeleton={<Skeleton height={400} />}>
      {(history) => {
        const all = history.members.find((member) => member.id === id)?.samples ?? [];
        // A young member fills the charts with the samples that it has, from one minute on.
        const start = Math.max(0, Math.min(all.findIndex(Boolean), all.length - 60));
        const chart = (
          title: string,
          label: string,
          measure: (sample: v1.LoadSample) => number | null,
          format?: (value: number) => string,
        ) => (
          <Chart
            title={title}
            height={88}
            times={history.times.slice(start)}
            format={format}
            binary={format === formatSize}
            series={[
              {
                label,
                color: memberColor(id),
                values: history.times.slice(start).map((_, index) => {
                  const sample = all[start + index];
                  return sample?.duration_millis ? measure(sample) : null;
                }),
              },
            ]}
          />
        );
        const p99 = (latency?: v1.Latency) => (latency?.count ? Number(latency.p99_micros) / 1000 : null);
        return (
          <div className="stack">
            {chart(
              "Requests per second",
              "Requests",
              (sample) => (Number(sample.requests) * 1000) / sample.duration_millis,
            )}
            {chart("Write latency", "p99", (sample) => p99(sample.writes), formatDuration)}
            {chart("Log sync", "p99", (sample) => p99(sample.log_syncs), formatDuration)}
            {chart("Busy processors", "Processors", (sample) => Number(sample.cpu_millis) / sample.duration_millis)}
            {chart("Heap", "Used", (sample) => Number(sample.heap_used_bytes), formatSize)}
          </div>
        );
      }}
    </Loaded>
  );
}

function Settings({ id }: { id: bigint }) {
  const [filter, setFilter] = useParam("setting", "", { replace: true });
  const [defaults, setDefaults] = useParam("defaults", "", { replace: true });
  // The pause also repeats a call that the member has missed.
  const query = useCall("Inspection/Describe", { settings_of: id, limit: 1 }, { everyMillis: 10_000 });
  const wanted = filter.trim().toLowerCase().replace(/^-+/, "").replaceAll("_", "-");
  return (
    <>
      <Toolbar>
        <FilterInput className="grow" label="Find a setting" value={filter} onChange={setFilter} />
        <Checkbox label="With defaults" checked={!!defaults} onChange={(on) => setDefaults(on ? "1" : undefined)} />
      </Toolbar>
      <Loaded query={query}>
        {({ members }) => {
          const report = members.find((member) => member.id === id)?.report;
          if (!report)
            return <Empty title="The member did not respond" action={<Button onClick={query.reload}>Retry</Button>} />;
          const shown = report.settings.filter((each) =>
            wanted ? each.name.includes(wanted) : defaults || each.origin !== "default",
          );
          if (shown.length === 0)
            return <Empty title={wanted ? "No setting matches" : "All settings have their default"} />;
          return (
            <ul className="cluster-settings" aria-label="Settings">
              {shown.map((setting) => (
                <li key={setting.name}>
                  <span className="row">
                    <span className="grow truncate mono muted">--{setting.name}</span>
                    <Badge tone={setting.origin === "default" ? "neutral" : "accent"}>{setting.origin}</Badge>
                  </span>
                  {setting.value ? (
                    <span className="mono wrap">{escapeText(setting.value)}</span>
                  ) : (
                    <span className="faint">empty</span>
                  )}
                  {setting.origin !== "flag" && setting.source && (
                    <span className="small faint wrap">from {escapeText(setting.source)}</span>
                  )}
                </li>
              ))}
            </ul>
          );
        }}
      </Loaded>
    </>
  );
}
