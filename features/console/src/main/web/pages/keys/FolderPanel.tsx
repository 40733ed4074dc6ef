import { Activity, FileDown, Folder, KeyRound, Plus, Trash2 } from "lucide-static";
import { useState } from "react";
import { call, type KeyRights, useQuery, type v1 } from "../../api";
import {
  formatCount,
  formatId,
  formatSize,
  type KeyRange,
  plural,
  prefixRange,
  rangesCover,
  rangesWithin,
  toHex,
} from "../../formats";
import {
  ActionDialog,
  Button,
  type Column,
  Empty,
  goTo,
  Icon,
  KeyText,
  Loaded,
  NoReadPermission,
  Panel,
  PartialReadNote,
  Table,
  toast,
  useSetParams,
} from "../../ui";
import { ExportDialog } from "./ExportDialog";
import type { Selection } from "./TreeView";

const SHOWN_KEYS = 500;

/** A deletion of more keys needs their count typed. */
const FEW_KEYS = 100;

/** The first keys of some ranges, and the number of all. */
export async function firstKeys(ranges: KeyRange[], revision: bigint, limit: number, signal?: AbortSignal) {
  const pages = await Promise.all(
    ranges.map((range) => call("Inspection/ListKeys", { ...range, revision, limit }, { signal })),
  );
  return {
    rows: pages.flatMap((page) => page.rows).slice(0, limit),
    count: pages.reduce((sum, page) => sum + Number(page.key_count), 0),
  };
}

interface FolderPanelProps {
  prefix: Uint8Array;
  revision: bigint;
  rights: KeyRights;
  onSelect(selection: Selection): void;
}

/** The keys with a prefix, and the actions for all of them. */
export function FolderPanel({ prefix, revision, rights, onSelect }: FolderPanelProps) {
  const ranges = rangesWithin(rights.readable, prefixRange(prefix));
  const keys = useQuery([ranges, revision], (signal) => firstKeys(ranges, revision, SHOWN_KEYS, signal), {
    everyMillis: revision > 0n ? undefined : 5000,
  });
  const [dialog, setDialog] = useState<"export" | "delete">();
  const setParams = useSetParams();
  const count = ranges.length > 0 && !keys.error ? keys.data?.count : undefined;
  const complete = rangesCover(rights.readable, prefixRange(prefix));
  const none =
    (ranges.length === 0 && "Your roles do not permit reading these keys.") ||
    (count === undefined && "The keys are not loaded.") ||
    (count === 0 && `There are no ${complete ? "" : "permitted "}keys.`);
  const refusal = revision > 0n ? "An old revision cannot be changed." : rights.writeRefusal(prefixRange(prefix));
  const columns: (Column<v1.KeyRow> | false)[] = [
    { title: "Key", cell: (row) => <KeyText bytes={row.name} /> },
    !!keys.data?.rows.some((row) => row.version?.lease) && {
      title: "Lease",
      width: 140,
      cell: ({ version }) => <span className="mono muted">{version?.lease ? formatId(version.lease) : ""}</span>,
    },
    { title: "Size", width: 84, numeric: true, cell: (row) => formatSize(row.version?.value_size ?? 0) },
    { title: "Version", width: 76, numeric: true, cell: (row) => formatCount(row.version?.version ?? 0) },
    { title: "Revision", width: 92, numeric: true, cell: (row) => String(row.version?.mod_revision) },
  ];
  const title = (
    <>
      <Icon of={Folder} />
      {prefix.length > 0 ? <KeyText bytes={prefix} /> : "All keys"}
    </>
  );
  const actions = (
    <>
      <Button small icon={Activity} onClick={() => goTo("watch", { prefix })}>
        Watch
      </Button>
      <Button small icon={FileDown} disabledReason={none} onClick={() => setDialog("export")}>
        Export
      </Button>
      <Button small icon={Trash2} disabledReason={refusal || none} onClick={() => setDialog("delete")}>
        Delete
      </Button>
    </>
  );
  const empty = (
    <Empty
      icon={KeyRound}
      title={`There are no ${complete ? "" : "permitted "}keys here`}
      action={
        revision === 0n && (
          <Button icon={Plus} onClick={() => setParams({ dialog: "create" }, { replace: true })}>
            Create a key
          </Button>
        )
      }
    >
      A key with slashes, such as <code>/app/config</code>, appears in folders.
    </Empty>
  );
  const shown = keys.data?.rows.length ?? 0;
  return (
    <Panel
      fill
      flush
      title={title}
      detail={
        count === undefined ? undefined : `${shown < count ? `the first ${shown} of ` : ""}${plural(count, "key")}`
      }
      actions={actions}
    >
      {ranges.length > 0 && <PartialReadNote rights={rights} prefix={prefix} />}
      <Loaded query={keys}>
        {({ rows }) => (
          <Table
            label="First keys"
            rows={rows}
            columns={columns}
            rowKey={(row) => toHex(row.name)}
            onSelect={({ name }) => onSelect({ name, isFolder: false })}
            empty={ranges.length === 0 ? <NoReadPermission rights={rights} page="keys" /> : empty}
          />
        )}
      </Loaded>
      {dialog === "export" && (
        <ExportDialog
          prefix={prefix}
          ranges={ranges}
          revision={revision}
          count={count ?? 0}
          rights={rights}
          onClose={() => setDialog(undefined)}
        />
      )}
      {dialog === "delete" && <DeleteFolderDialog prefix={prefix} onClose={() => setDialog(undefined)} />}
    </Panel>
  );
}

function DeleteFolderDialog({ prefix, onClose }: { prefix: Uint8Array; onClose(): void }) {
  const range = prefixRange(prefix);
  const keys = useQuery([range], (signal) => firstKeys([range], 0n, 5, signal));
  const setParams = useSetParams();
  const count = keys.data?.count;
  const run = async () => {
    const { deleted } = await call("KV/DeleteRange", range, { timeoutMillis: 60_000 });
    toast(`Deleted ${plural(deleted, "key")}`);
    setParams({ folder: undefined });
  };
  return (
    <ActionDialog
      title="Delete keys"
      action={count === undefined ? "Delete" : `Delete ${plural(count, "key")}`}
      danger
      command={["del", "--prefix", "--", prefix]}
      confirmName={count !== undefined && count > FEW_KEYS ? String(count) : undefined}
      disabledReason={count === undefined && "The keys are being counted."}
      run={run}
      onClose={onClose}
    >
      <Loaded query={keys}>
        {({ rows, count: all }) => (
          <>
            <p>
              This deletes <strong>{plural(all, "key")}</strong>
              {prefix.length > 0 ? (
                <>
                  {" "}
                  with the prefix <KeyText bytes={prefix} wrap />
                </>
              ) : (
                ", the whole keyspace"
              )}
              . Keys that arrive meanwhile are deleted, too.
            </p>
            <ul className="key-sample">
              {rows.map(({ name }) => (
                <li key={toHex(name)}>
                  <KeyText bytes={name} />
                </li>
              ))}
              {all > rows.length && <li className="faint small">and {formatCount(all - rows.length)} more</li>}
            </ul>
          </>
        )}
      </Loaded>
    </ActionDialog>
  );
}
