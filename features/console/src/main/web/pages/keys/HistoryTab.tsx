import { History, Undo2 } from "lucide-static";
import { useState } from "react";
import { call, type etcd, useQuery, type v1 } from "../../api";
import { equalBytes, formatCount, formatId, formatSize } from "../../formats";
import {
  Badge,
  Button,
  type Column,
  Empty,
  Loaded,
  Segmented,
  Select,
  Table,
  useParam,
  useSetParams,
  ValueDiff,
  ValueView,
} from "../../ui";
import { SaveDialog } from "./SaveDialog";

const PAGE_VERSIONS = 200;
const VIEWS = [
  { value: "changes", label: "Changes" },
  { value: "value", label: "Value" },
];

interface Versions {
  versions: v1.KeyVersion[];
  more: boolean;
  compact_revision: bigint;
}

/** Loads the newest `pages` pages of versions, without values. */
async function loadVersions(key: Uint8Array, pages: number, signal: AbortSignal): Promise<Versions> {
  let all: Versions = { versions: [], more: true, compact_revision: 0n };
  while (all.more && all.versions.length < pages * PAGE_VERSIONS) {
    const revision = (all.versions.at(-1)?.mod_revision ?? 1n) - 1n;
    const page = await call(
      "Inspection/KeyHistory",
      { key, revision, limit: pages * PAGE_VERSIONS - all.versions.length, keys_only: true },
      { signal },
    );
    all = { ...page, versions: [...all.versions, ...page.versions] };
  }
  return all;
}

/** Undefined for a deletion. */
async function loadValue(
  key: Uint8Array,
  version: v1.KeyVersion | undefined,
  compacted: bigint,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  if (!version || version.deleted) return undefined;
  // The oldest version may be older than the oldest readable revision.
  const revision = version.mod_revision > compacted ? version.mod_revision : compacted;
  return (await call("KV/Range", { key, revision }, { signal })).kvs[0]?.value;
}

interface HistoryTabProps {
  keyBytes: Uint8Array;
  current?: etcd.KeyValue;
  forbidden: string | false;
}

/** The versions of a key, and the difference between any two. */
export function HistoryTab(props: HistoryTabProps) {
  const { keyBytes, current } = props;
  const [pages, setPages] = useState(1);
  const history = useQuery(
    [keyBytes, current?.mod_revision, pages],
    (signal) => loadVersions(keyBytes, pages, signal),
    { keepPrevious: true },
  );
  const [to] = useParam("to");
  const setParams = useSetParams();
  const columns: (Column<v1.KeyVersion> | false)[] = [
    { title: "Revision", width: 92, numeric: true, cell: (row) => String(row.mod_revision) },
    {
      title: "Change",
      cell: (row) => (
        <>
          {row.deleted ? "Deleted" : row.version === 1n ? "Created" : "Changed"}
          {row.mod_revision === current?.mod_revision && <Badge tone="accent">current</Badge>}
        </>
      ),
    },
    !!history.data?.versions.some((row) => row.lease) && {
      title: "Lease",
      width: 140,
      cell: (row) => <span className="mono muted">{row.lease === 0n ? "" : formatId(row.lease)}</span>,
    },
    { title: "Version", width: 76, numeric: true, cell: (row) => (row.deleted ? "" : formatCount(row.version)) },
    { title: "Size", width: 84, numeric: true, cell: (row) => (row.deleted ? "" : formatSize(row.value_size)) },
  ];
  return (
    <Loaded query={history}>
      {(all) => {
        const { versions, more, compact_revision } = all;
        if (versions.length === 0)
          return (
            <Empty icon={History} title="This key has no history">
              {compact_revision > 0n
                ? `A compaction removed the revisions before ${compact_revision}.`
                : "It never existed."}
            </Empty>
          );
        const selected = versions.find((version) => String(version.mod_revision) === to) ?? versions[0];
        return (
          <>
            <div className="version-list">
              <Table
                label="Versions"
                rows={versions}
                columns={columns}
                maxRows={6}
                rowKey={(row) => String(row.mod_revision)}
                selectedKey={String(selected.mod_revision)}
                onSelect={(row) => setParams({ to: row.mod_revision, from: undefined }, { replace: true })}
                onEnd={() => more && setPages(Math.floor(versions.length / PAGE_VERSIONS) + 1)}
              />
              {!more && compact_revision > 0n && (
                <p className="faint small">
                  A compaction removed the versions that ended before revision {String(compact_revision)}.
                </p>
              )}
            </div>
            <Comparison {...props} all={all} selected={selected} />
          </>
        );
      }}
    </Loaded>
  );
}

function Comparison({
  keyBytes,
  current,
  forbidden,
  all,
  selected,
}: HistoryTabProps & { all: Versions; selected: v1.KeyVersion }) {
  const [from, setFrom] = useParam("from", "", { replace: true });
  const [view, setView] = useParam("show", "changes", { replace: true });
  const [restored, setRestored] = useState<Uint8Array>();
  const setParams = useSetParams();
  const others = all.versions.filter((version) => version !== selected);
  const other =
    from === "none"
      ? undefined
      : (others.find((version) => String(version.mod_revision) === from) ??
        others.find((version) => version.mod_revision < selected.mod_revision));
  const values = useQuery([keyBytes, other?.mod_revision, selected.mod_revision], (signal) =>
    Promise.all([other, selected].map((version) => loadValue(keyBytes, version, all.compact_revision, signal))),
  );
  const value = values.data?.[1];
  const options = [
    ...others.map(({ mod_revision, deleted }) => ({
      value: String(mod_revision),
      label: `revision ${mod_revision}${deleted ? " (deleted)" : ""}`,
    })),
    { value: "none", label: "nothing" },
  ];
  const refusal =
    forbidden ||
    (selected.deleted && "A deletion has no value. Select an older version.") ||
    (!value && "The value is being loaded.") ||
    (!!current && !!value && equalBytes(current.value, value) && "The key has this value.");
  return (
    <>
      <div className="toolbar">
        <Segmented label="Show" options={VIEWS} value={view} onChange={setView} />
        <span className="muted">{view === "value" ? "of" : "from"}</span>
        {view !== "value" && (
          <>
            <Select
              aria-label="Compare with"
              options={options}
              value={String(other?.mod_revision ?? "none")}
              onChange={setFrom}
            />
            <span className="muted">to</span>
          </>
        )}
        <strong className="version-shown number">revision {String(selected.mod_revision)}</strong>
        <Button icon={Undo2} disabledReason={refusal} onClick={() => setRestored(value)}>
          Restore
        </Button>
      </div>
      <Loaded query={values}>
        {([before, after]) =>
          view !== "value" ? (
            <ValueDiff label="Changes" keyBytes={keyBytes} before={before} after={after} />
          ) : after ? (
            <ValueView keyBytes={keyBytes} value={after} />
          ) : (
            <Empty icon={History} title="This revision deleted the key" />
          )
        }
      </Loaded>
      {restored && (
        <SaveDialog
          title="Restore an old value"
          action="Restore"
          keyBytes={keyBytes}
          base={current}
          value={restored}
          onSaved={() => setParams({ to: undefined, from: undefined }, { replace: true })}
          onClose={() => setRestored(undefined)}
        />
      )}
    </>
  );
}
