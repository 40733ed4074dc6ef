import { FileUp } from "lucide-static";
import { useEffect, useMemo, useRef, useState } from "react";
import { ApiError, type KeyRights, selectedKeyspace, useCall, useQuery } from "../../api";
import {
  commonPrefix,
  concatBytes,
  escapeBytes,
  formatCount,
  formatSize,
  keyAfter,
  NO_BYTES,
  type Pair,
  parseEscaped,
  plural,
  rangesCover,
  readPairs,
  toHex,
} from "../../formats";
import {
  ActionDialog,
  Badge,
  Checkbox,
  type Column,
  Field,
  KeyText,
  Loaded,
  Notice,
  Table,
  TextInput,
  UserText,
  ValueDiff,
} from "../../ui";
import { FileButton } from "./files";
import { MAX_FILE_BYTES, MAX_TRANSFER_KEYS, type PlannedPair, planImport, runImport } from "./transfer";
import { useProgress } from "./useProgress";

const TYPING_PAUSE_MILLIS = 300;
const EFFECTS = { new: "new", changed: "other value", equal: "equal" };

interface ChosenFile {
  /** Tells files with the same name apart. */
  number: number;
  name: string;
  pairs: Pair[];
  /** The folder that has all keys. */
  folder: Uint8Array;
}

function parseFile(content: Uint8Array, name: string, number: number): ChosenFile {
  const pairs = readPairs(new TextDecoder().decode(content));
  if (pairs.length === 0 || pairs.length > MAX_TRANSFER_KEYS)
    throw new Error(
      `The file has ${plural(pairs.length, "key")}. The console imports 1 to ${formatCount(MAX_TRANSFER_KEYS)}.`,
    );
  const common = commonPrefix({ key: pairs[0].key.subarray(0, -1), range_end: keyAfter(pairs[pairs.length - 1].key) });
  return { number, name, pairs, folder: common.subarray(0, common.lastIndexOf(0x2f) + 1) };
}

/** Imports a file of an export, after a preview of its effect on each key. */
export function ImportDialog({ rights, onClose }: { rights: KeyRights; onClose(): void }) {
  const [file, setFile] = useState<ChosenFile>();
  const [problem, setProblem] = useState("");
  const [typed, setTyped] = useState("");
  const [target, setTarget] = useState("");
  const [overwrite, setOverwrite] = useState(false);
  const [writing, setWriting] = useState(false);
  // Each attempt makes the preview obsolete.
  const [attempts, setAttempts] = useState(0);
  const [bar, withProgress] = useProgress();
  useEffect(() => {
    const timer = setTimeout(() => setTarget(typed), TYPING_PAUSE_MILLIS);
    return () => clearTimeout(timer);
  }, [typed]);

  const chosenFiles = useRef(0);
  const reject = (reason: string) => {
    setFile(undefined);
    setProblem(reason);
  };
  const choose = (content: Uint8Array, name: string) => {
    try {
      const next = parseFile(content, name, ++chosenFiles.current);
      for (const set of [setTyped, setTarget]) set(escapeBytes(next.folder));
      setFile(next);
      setProblem("");
    } catch (error) {
      reject((error as Error).message);
    }
  };
  const plan = useQuery(
    [file?.number, target, attempts],
    (signal) => {
      const { pairs, folder } = file as ChosenFile;
      const prefix = parseEscaped(target);
      const moved = pairs.map(({ key, value }) => ({ key: concatBytes(prefix, key.subarray(folder.length)), value }));
      const unreadable = moved.find(({ key }) => !rangesCover(rights.readable, { key, range_end: NO_BYTES }));
      if (unreadable)
        throw new ApiError(
          "PERMISSION_DENIED",
          `The preview needs the read permission for ${escapeBytes(unreadable.key)}, which your roles lack.`,
          selectedKeyspace(),
        );
      return withProgress("Comparing", moved.length, signal, (progress) => planImport(moved, rights.sharded, progress));
    },
    { enabled: !!file && !writing },
  );
  const writes = useMemo(
    () => plan.data?.filter(({ effect }) => effect === "new" || (overwrite && effect === "changed")) ?? [],
    [plan.data, overwrite],
  );
  const forbidden = useMemo(
    () => writes.find(({ key }) => rights.writeRefusal({ key, range_end: NO_BYTES })),
    [writes, rights],
  );
  const run = async (stop: AbortSignal) => {
    setWriting(true);
    try {
      await withProgress("Writing", writes.length, stop, (progress) => runImport(writes, rights.sharded, progress));
    } finally {
      setWriting(false);
      setAttempts(attempts + 1);
    }
  };
  const refusal =
    (!file && "Choose a file first.") ||
    ((!plan.data || !!plan.error || !!bar || typed !== target) && "The preview is not ready.") ||
    (writes.length === 0 && "There is nothing to write.") ||
    (!!forbidden && "Your roles do not permit all changes.");
  return (
    <ActionDialog
      title="Import keys"
      wide
      action={writes.length > 0 ? `Write ${plural(writes.length, "key")}` : "Import"}
      done={`Imported ${plural(writes.length, "key")}`}
      disabledReason={refusal}
      stoppable
      run={run}
      onClose={onClose}
    >
      <div className="row">
        <FileButton
          icon={FileUp}
          maxBytes={MAX_FILE_BYTES}
          disabledReason={writing && "The import is running."}
          onFile={choose}
          onError={reject}
        >
          Choose a file
        </FileButton>
        {file ? (
          <UserText text={file.name} />
        ) : (
          <span className="muted">
            An export of the console, or the output of <code>etcdctl get --prefix -w json</code>
          </span>
        )}
      </div>
      {problem && <Notice tone="danger">{problem}</Notice>}
      {file && (
        <Field
          label="Prefix"
          hint={
            file.folder.length > 0
              ? `It replaces ${escapeBytes(file.folder)} in all keys of the file.`
              : "It is put before all keys of the file."
          }
        >
          <TextInput mono value={typed} onChange={setTyped} disabled={writing} />
        </Field>
      )}
      {bar}
      {file && !bar && (
        <Loaded query={plan}>
          {(pairs) => <Preview plan={pairs} overwrite={overwrite} onOverwrite={setOverwrite} />}
        </Loaded>
      )}
      {forbidden && (
        <Notice tone="warning">
          Your roles do not permit a change of <KeyText bytes={forbidden.key} wrap />.
        </Notice>
      )}
    </ActionDialog>
  );
}

function Preview({
  plan,
  overwrite,
  onOverwrite,
}: {
  plan: PlannedPair[];
  overwrite: boolean;
  onOverwrite(overwrite: boolean): void;
}) {
  const [selected, setSelected] = useState<PlannedPair>();
  const stored = useCall("KV/Range", { key: selected?.key }, { enabled: !!selected });
  const count = (effect: PlannedPair["effect"]) => plan.filter((pair) => pair.effect === effect).length;
  const columns: Column<PlannedPair>[] = [
    { title: "Key", cell: (row) => <KeyText bytes={row.key} /> },
    { title: "Size", width: 84, numeric: true, cell: (row) => formatSize(row.value.length) },
    {
      title: "Effect",
      width: 130,
      sortBy: (row) => row.effect,
      cell: ({ effect }) => (
        <Badge tone={effect === "new" ? "accent" : effect === "changed" && overwrite ? "warning" : "neutral"}>
          {EFFECTS[effect]}
        </Badge>
      ),
    },
  ];
  return (
    <>
      <p>
        <strong>{formatCount(count("new"))} new</strong>,{" "}
        <strong>{formatCount(count("changed"))} with another value</strong>, {formatCount(count("equal"))} equal. The
        import deletes no key, and writes in several transactions.
      </p>
      <div className="version-list">
        <Table
          label="Preview"
          rows={plan}
          columns={columns}
          maxRows={6}
          rowKey={(row) => toHex(row.key)}
          selectedKey={selected && toHex(selected.key)}
          onSelect={(row) => setSelected(row)}
        />
      </div>
      {selected && (
        <Loaded query={stored}>
          {({ kvs }) => (
            <ValueDiff
              label="Change of the selected key"
              keyBytes={selected.key}
              before={kvs[0]?.value}
              after={selected.value}
            />
          )}
        </Loaded>
      )}
      {count("changed") > 0 && (
        <Checkbox
          label={`Overwrite ${plural(count("changed"), "key")} with another value`}
          checked={overwrite}
          onChange={onOverwrite}
        />
      )}
    </>
  );
}
