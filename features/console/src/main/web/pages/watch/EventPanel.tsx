import { Activity, Eraser, KeyRound, Minus, Pause, PencilLine, Play, Plus, SearchX } from "lucide-static";
import { useMemo, useState } from "react";
import { type StreamState, useNow, useStream } from "../../api";
import { formatCompact, formatCount, formatId, formatSize, formatTime, type KeyRange } from "../../formats";
import {
  Badge,
  Button,
  type Column,
  describeError,
  Empty,
  Facts,
  FilterInput,
  goTo,
  Icon,
  KeyText,
  Notice,
  Panel,
  Segmented,
  SidePanel,
  Stat,
  Stats,
  Table,
  Tabs,
  Toolbar,
  useParam,
  ValueDiff,
  ValueView,
} from "../../ui";
import { EventLog, type LoggedEvent, MAX_EVENTS } from "./EventLog";

/** The page shows new events at this interval, however many arrive. */
const RENDER_MILLIS = 250;
const ICONS = { Created: Plus, Changed: PencilLine, Deleted: Minus };
const TYPES = [
  { value: "all", label: "All" },
  { value: "put", label: "Puts" },
  { value: "delete", label: "Deletions" },
];

/** One watch. It continues behind its last event after a pause, a hidden tab and a lost connection. */
export function EventPanel({ range, start }: { range: KeyRange; start?: bigint }) {
  const [log] = useState(() => new EventLog(start));
  const [paused, setPaused] = useState(false);
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const [type, setType] = useParam("type", "all", { replace: true });
  const [selected, setSelected] = useState<LoggedEvent>();
  const now = useNow(RENDER_MILLIS);
  const stream = useStream(
    [range, log.probing],
    "Store/Watch",
    () => ({ range, cursor: log.connect(), prev_kv: true }),
    (response) => log.add(response, Date.now()),
    { enabled: !paused },
  );

  const { received, events } = log;
  const rows = useMemo(() => {
    const text = filter.toLowerCase();
    return events
      .filter(
        (event) =>
          (type === "all" || (type === "delete") === (event.change === "Deleted")) && event.searched.includes(text),
      )
      .reverse();
  }, [events, received, filter, type]);
  const columns: (Column<LoggedEvent> | false)[] = [
    !selected && {
      title: "Received",
      width: 84,
      cell: (event) => <span className="muted number">{formatTime(event.receivedAt)}</span>,
    },
    { title: "Revision", width: 84, numeric: true, cell: (event) => String(event.pair.mod_revision) },
    {
      title: "Change",
      width: 104,
      cell: ({ change }) => (
        <>
          <span className={`watch-change watch-${change.toLowerCase()}`}>
            <Icon of={ICONS[change]} size={12} />
          </span>
          {change}
        </>
      ),
    },
    { title: "Key", cell: (event) => <KeyText bytes={event.pair.key} /> },
    !selected && { title: "Value", cell: (event) => <bdi className="mono muted truncate">{event.preview}</bdi> },
    !selected && {
      title: "Size",
      width: 84,
      numeric: true,
      cell: (event) => (event.change === "Deleted" ? "" : formatSize(event.pair.value.length)),
    },
  ];
  const empty =
    events.length > 0 ? (
      <Empty icon={SearchX} title="No event matches the filter" />
    ) : (
      <Empty icon={Activity} title={paused ? "The watch is paused" : "No change yet"}>
        {paused
          ? "It continues without a gap when you resume it."
          : `Each put and deletion of these keys appears here. The list keeps the last ${formatCount(MAX_EVENTS)}.`}
      </Empty>
    );
  const { cursor } = log;
  return (
    <>
      <StreamProblem stream={stream} log={log} />
      <div className="watch-stats">
        <Stats>
          <Stat label="Events" value={formatCount(received)} />
          <Stat label="Rate" value={stream.live ? formatCompact(log.rate(now)) : undefined} unit="/s" />
          <Stat label="Dropped" value={formatCount(log.dropped)} />
          {cursor.length > 1 ? (
            <Stat label="Shards" value={cursor.length} />
          ) : (
            <Stat label="Revision" value={cursor[0] && String(cursor[0].revision)} />
          )}
        </Stats>
      </div>
      <Panel fill flush>
        <Toolbar>
          <FilterInput
            label="Filter by key or value"
            className="watch-filter"
            placeholder={selected ? "Filter" : "Filter by key or value"}
            value={filter}
            onChange={setFilter}
          />
          <Segmented label="Type" options={TYPES} value={type} onChange={setType} />
          <span className="grow" />
          <span role="status">
            {paused ? (
              <Badge icon={Pause}>Paused</Badge>
            ) : stream.live ? (
              <Badge tone="ok">Live</Badge>
            ) : (
              <Badge tone="warning">{stream.error && !stream.error.transient ? "Stopped" : "Connecting"}</Badge>
            )}
          </span>
          <Button icon={paused ? Play : Pause} onClick={() => setPaused(!paused)}>
            {paused ? "Resume" : "Pause"}
          </Button>
          <Button icon={Eraser} label="Clear the list" onClick={() => log.clear()} />
        </Toolbar>
        <Table
          label="Events"
          rows={rows}
          columns={columns}
          rowKey={(event) => String(event.number)}
          selectedKey={selected && String(selected.number)}
          onSelect={(row) => setSelected(row)}
          empty={empty}
        />
      </Panel>
      {selected && <EventDetails event={selected} onClose={() => setSelected(undefined)} />}
    </>
  );
}

function StreamProblem({ stream: { error, reload }, log }: { stream: StreamState; log: EventLog }) {
  const [skipped, setSkipped] = useState<string>();
  if (!error)
    return (
      skipped && (
        <Notice tone="warning" title="The list has a gap.">
          The changes after {skipped} could not be read.
        </Notice>
      )
    );
  if (error.transient)
    return <Notice tone="warning">{describeError(error)} The watch will continue behind its last event.</Notice>;
  const skip = () => {
    setSkipped(log.cursor.length === 1 ? `revision ${log.cursor[0].revision}` : `event ${log.received}`);
    log.skipToNow();
    reload();
  };
  const actions = (
    <>
      {error.code !== "OUT_OF_RANGE" && (
        <Button small onClick={reload}>
          Retry
        </Button>
      )}
      {log.cursor.length > 0 && (
        <Button small onClick={skip}>
          Continue from now
        </Button>
      )}
    </>
  );
  return (
    <Notice tone="danger" title="The watch has stopped." actions={actions}>
      {error.code === "OUT_OF_RANGE" ? "A compaction has removed its next events." : describeError(error)}
    </Notice>
  );
}

const TABS = [
  { value: "changes", label: "Changes" },
  { value: "value", label: "Value" },
];

function EventDetails({
  event: { number, change, pair, previous, receivedAt },
  onClose,
}: {
  event: LoggedEvent;
  onClose(): void;
}) {
  const [tab, setTab] = useState("changes");
  const deleted = change === "Deleted";
  const open = (
    <Button icon={KeyRound} onClick={() => goTo("keys", { key: pair.key, tab: "history", to: pair.mod_revision })}>
      Open the history of the key
    </Button>
  );
  return (
    <SidePanel wide title={`${change} in revision ${pair.mod_revision}`} actions={open} onClose={onClose}>
      <Facts
        items={[
          ["Key", <KeyText key="key" bytes={pair.key} wrap />],
          ["Received", formatTime(receivedAt)],
          !deleted && ["Version", formatCount(pair.version)],
          !deleted && [
            "Size",
            `${previous ? `${formatSize(previous.value.length)} → ` : ""}${formatSize(pair.value.length)}`,
          ],
          pair.lease !== 0n && [
            "Lease",
            <span key="lease" className="mono">
              {formatId(pair.lease)}
            </span>,
          ],
        ]}
      />
      {change !== "Created" && !previous && <Notice>A compaction has removed the previous value.</Notice>}
      <Tabs
        label="Event"
        options={deleted ? TABS.slice(0, 1) : TABS}
        value={deleted ? "changes" : tab}
        onChange={setTab}
      >
        {tab === "value" && !deleted ? (
          <ValueView key={number} keyBytes={pair.key} value={pair.value} />
        ) : (
          <ValueDiff key={number} label="Changes" keyBytes={pair.key} before={previous?.value} after={pair.value} />
        )}
      </Tabs>
    </SidePanel>
  );
}
