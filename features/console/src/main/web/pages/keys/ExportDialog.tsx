import type { KeyRights } from "../../api";
import { formatCount, type KeyRange, plural, writePairs } from "../../formats";
import { ActionDialog, download, KeyText, PartialReadNote, toast } from "../../ui";
import { MAX_TRANSFER_KEYS, readAll } from "./transfer";
import { useProgress } from "./useProgress";

interface ExportDialogProps {
  prefix: Uint8Array;
  /** The readable keys with the prefix. */
  ranges: KeyRange[];
  revision: bigint;
  count: number;
  rights: KeyRights;
  onClose(): void;
}

export function ExportDialog({ prefix, ranges, revision, count, rights, onClose }: ExportDialogProps) {
  const { sharded } = rights;
  const [bar, withProgress] = useProgress();
  const tooMany =
    count > MAX_TRANSFER_KEYS &&
    `The console exports at most ${formatCount(MAX_TRANSFER_KEYS)} keys. Choose a longer prefix, or use the command.`;
  const run = async (stop: AbortSignal) => {
    const pairs = await withProgress("Reading", count, stop, (progress) =>
      readAll(ranges, revision, sharded, progress),
    );
    download(prefix, ".json", writePairs(pairs));
    toast(`Exported ${plural(pairs.length, "key")}`);
  };
  const command = ["get", "--prefix", ...(revision > 0n ? [`--rev=${revision}`] : []), "-w", "json", "--", prefix];
  return (
    <ActionDialog
      title="Export keys"
      action={`Export ${plural(count, "key")}`}
      command={command}
      disabledReason={tooMany}
      stoppable
      run={run}
      onClose={onClose}
    >
      <p>
        This saves <strong>{plural(count, "key")}</strong>
        {prefix.length > 0 && (
          <>
            {" "}
            with the prefix <KeyText bytes={prefix} wrap />
          </>
        )}{" "}
        in a JSON file, without leases and history.{" "}
        {sharded ? "The shards are read one moment after another." : "All values are those of one revision."}
      </p>
      <PartialReadNote rights={rights} prefix={prefix} />
      {bar}
    </ActionDialog>
  );
}
