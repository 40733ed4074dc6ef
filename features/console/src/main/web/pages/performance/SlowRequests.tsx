import { Timer } from "lucide-static";
import type { v1 } from "proto-schema";
import { useCall } from "../../api";
import { escapeText, formatDateTime, formatDuration, formatId, formatTime, plural } from "../../formats";
import {
  Badge,
  Button,
  type Column,
  Empty,
  Facts,
  goTo,
  KeyText,
  Loaded,
  MemberName,
  Panel,
  SidePanel,
  seriesColor,
  Table,
  UserText,
  useParam,
} from "../../ui";
import { keyHref, POLL_MILLIS, shortMethod } from "./spots";

const STEPS = [
  { name: "leader", color: seriesColor(4), cause: "A leader that accepts the command. Look for elections." },
  { name: "disk", color: seriesColor(6), cause: "The disk of this member: a sync of the log, or a read." },
  { name: "quorum", color: seriesColor(5), cause: "The other members: their disks, or the network." },
  { name: "apply", color: seriesColor(7), cause: "The commands before it, and its own execution." },
  {
    name: "other",
    color: "var(--border-strong)",
    cause: "A step that never ended, as without a quorum, or time between the steps.",
  },
];

/** The steps in which a request has waited, in milliseconds. */
function stepsOf(request: v1.SlowRequest) {
  const known = [request.leader_micros, request.disk_micros, request.quorum_micros, request.apply_micros].map(Number);
  const micros = [...known, Number(request.took_micros) - known.reduce((sum, part) => sum + part)];
  return STEPS.map((step, index) => ({ ...step, millis: micros[index] / 1000 })).filter(({ millis }) => millis > 0);
}

const took = (request: v1.SlowRequest) => Number(request.took_micros) / 1000;

const idOf = (request: v1.SlowRequest) =>
  [formatId(request.member), request.time_millis, request.took_micros, request.shard, request.client].join("-");

function StepBar({ request }: { request: v1.SlowRequest }) {
  const steps = stepsOf(request);
  const text = steps.map(({ name, millis }) => `${name} ${formatDuration(millis)}`).join(", ");
  return (
    <span className="performance-steps" role="img" aria-label={text} title={text}>
      {steps.map(({ name, color, millis }) => (
        <span key={name} style={{ width: `${(millis / took(request)) * 100}%`, background: color }} />
      ))}
    </span>
  );
}

function StepName({ step }: { step: (typeof STEPS)[number] }) {
  return (
    <span className="performance-step-name">
      <span style={{ background: step.color }} />
      {step.name}
    </span>
  );
}

const COLUMNS: Column<v1.SlowRequest>[] = [
  { title: "Time", width: 84, cell: ({ time_millis }) => formatTime(time_millis), sortBy: (row) => row.time_millis },
  { title: "Method", width: 156, cell: ({ method }) => shortMethod(method), sortBy: ({ method }) => method },
  {
    title: "Key",
    grow: 2,
    cell: ({ key, shard, status }) => (
      <span className="performance-spot">
        <KeyText bytes={key} />
        {shard > 0n && <Badge>shard {shard.toString()}</Badge>}
        {status !== "OK" && <Badge tone="warning">{status}</Badge>}
      </span>
    ),
  },
  { title: "Client", width: 140, cell: ({ client }) => <UserText text={client} />, sortBy: ({ client }) => client },
  {
    title: "Member",
    width: 96,
    cell: ({ member, member_name }) => <MemberName id={member} name={member_name} />,
    sortBy: ({ member_name }) => member_name,
  },
  { title: "Took", width: 84, numeric: true, cell: (request) => formatDuration(took(request)), sortBy: took },
  { title: "Waited for", cell: (request) => <StepBar request={request} /> },
];

export function SlowRequests() {
  const slow = useCall("Inspection/SlowRequests", { limit: 256 }, { everyMillis: POLL_MILLIS });
  const [selected, select] = useParam("slow");
  const limit = slow.data && formatDuration(Number(slow.data.threshold_micros) / 1000);
  // The rows of a table need different keys.
  const rows = [...new Map(slow.data?.requests.map((request) => [idOf(request), request])).values()];
  const shown = rows.find((request) => idOf(request) === selected);
  return (
    <Panel
      title="Slow requests"
      detail={limit && `Longer than ${limit}`}
      flush
      actions={
        <span className="performance-legend small muted">
          {rows.length > 0 && STEPS.map((step) => <StepName key={step.name} step={step} />)}
        </span>
      }
    >
      <Loaded query={slow}>
        {() => (
          <Table
            label="Slow requests"
            rows={rows}
            rowKey={idOf}
            columns={COLUMNS}
            maxRows={10}
            selectedKey={selected}
            onSelect={(request) => select(idOf(request))}
            empty={
              <Empty icon={Timer} title="No slow requests">
                A lower <code>--warning-unary-request-duration</code> records faster ones, too.
              </Empty>
            }
          />
        )}
      </Loaded>
      {selected && slow.data && <SlowDetails request={shown} onClose={() => select(undefined)} />}
    </Panel>
  );
}

function SlowDetails({ request, onClose }: { request?: v1.SlowRequest; onClose(): void }) {
  if (!request)
    return (
      <SidePanel title="Slow request" onClose={onClose}>
        <Empty icon={Timer} title="This request is no longer listed">
          Newer ones have replaced it, or its member has stopped.
        </Empty>
      </SidePanel>
    );
  const { key, range_end, key_count, client, member, shard } = request;
  return (
    <SidePanel
      title={`${shortMethod(request.method)} took ${formatDuration(took(request))}`}
      onClose={onClose}
      actions={
        <>
          {key_count > 0 && (
            <Button onClick={() => location.assign(keyHref(key, range_end.length > 0))}>Open key</Button>
          )}
          {client && (
            <Button onClick={() => goTo("watchers", { tab: "connections", filter: client })}>Open client</Button>
          )}
          <Button onClick={() => goTo("cluster", { member: formatId(member) })}>Open member</Button>
        </>
      }
    >
      <Facts
        items={[
          ["Ended", formatDateTime(request.time_millis)],
          ["Status", request.status],
          key_count > 0 && [range_end.length > 0 ? "From" : "Key", <KeyText key="key" bytes={key} wrap />],
          range_end.length > 0 && ["To", <KeyText key="end" bytes={range_end} wrap />],
          key_count > 1 && ["Also", plural(key_count - 1, "further key")],
          shard > 0n && ["Shard", shard.toString()],
          ["Client", escapeText(client) || "unknown"],
          ["Member", <MemberName key="member" id={member} name={request.member_name} />],
        ]}
      />
      <h3>Waited for</h3>
      <StepBar request={request} />
      {stepsOf(request).map((step) => (
        <div key={step.name}>
          <div className="row">
            <StepName step={step} />
            <span className="grow" />
            <span className="number">{formatDuration(step.millis)}</span>
          </div>
          <p className="muted small">{step.cause}</p>
        </div>
      ))}
    </SidePanel>
  );
}
