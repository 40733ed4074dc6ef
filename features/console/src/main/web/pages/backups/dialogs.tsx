// The dialogs that change a schedule, and the one that writes the command for a restore.
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, type v1 } from "../../api";
import { ActionDialog, Button, Checkbox, Command, Dialog, Field, Notice, Segmented, Select, TextInput } from "../../ui";
import { formatPeriod, parsePeriod } from "./periods";

interface Props {
  target: v1.BackupTargetStatus;
  onClose(): void;
}

const USUAL_UPLOAD_MILLIS = 10_000n;
const NO_PERIOD = "Give a period such as 30m (minutes), 12h, 7d or 1y.";

/** Changes the schedule of `target`, or creates one for a name of `free`. */
export function ScheduleDialog({
  target,
  free = [],
  first,
  onClose,
}: Partial<Props> & { free?: string[]; first?: boolean; onClose(): void }) {
  const [name, setName] = useState(target?.name ?? free[0] ?? "");
  const [everyText, setEvery] = useState(target ? formatPeriod(target.every_millis) : "1d");
  const [keepText, setKeep] = useState(target ? formatPeriod(target.keep_millis) : "7d");
  const [continuous, setContinuous] = useState(target?.upload_millis !== 0n);
  const [proveText, setProve] = useState(target?.prove_millis ? formatPeriod(target.prove_millis) : "");
  const [every, keep] = [parsePeriod(everyText), parsePeriod(keepText)];
  const prove = proveText.trim() ? parsePeriod(proveText) : 0n;
  const upload = target?.upload_millis || USUAL_UPLOAD_MILLIS;
  const valid = every !== undefined && keep !== undefined && prove !== undefined;
  const uploads = continuous ? `--upload-every=${formatPeriod(upload)}` : "--continuous=false";
  return (
    <ActionDialog
      title={target ? `Change the schedule ${name}` : "Create a schedule"}
      action="Save schedule"
      keyspace={DEFAULT_KEYSPACE}
      command={
        valid
          ? [
              "backup",
              "schedule",
              name,
              `--every=${formatPeriod(every)}`,
              `--keep=${formatPeriod(keep)}`,
              uploads,
              ...(prove || target?.prove_millis ? [`--prove-every=${formatPeriod(prove)}`] : []),
              ...(first ? ["--yes"] : []),
            ]
          : undefined
      }
      disabledReason={!valid && NO_PERIOD}
      run={() =>
        call("Backups/Schedule", {
          name,
          every_millis: every,
          keep_millis: keep,
          prove_millis: prove,
          upload_millis: continuous ? upload : 0n,
        })
      }
      done={`Saved the schedule ${name}.`}
      onClose={onClose}
    >
      {!target && (
        <Field label="Target">
          <Select value={name} onChange={setName} options={free.map((value) => ({ value, label: value }))} />
        </Field>
      )}
      <Field label="Full backup every" error={every === undefined && NO_PERIOD}>
        <TextInput value={everyText} onChange={setEvery} />
      </Field>
      <Field
        label="Keep for"
        hint="Older backups in the target are deleted. The newest one always stays."
        error={keep === undefined && NO_PERIOD}
      >
        <TextInput value={keepText} onChange={setKeep} />
      </Field>
      {valid && keep < every && (
        <Notice tone="warning">
          This is shorter than the time between two full backups: each one soon deletes all earlier ones.
        </Notice>
      )}
      <Field
        label="Prove a restore every"
        hint="The leader restores into a temporary node, and compares it. Empty: never."
        error={prove === undefined && NO_PERIOD}
      >
        <TextInput value={proveText} onChange={setProve} />
      </Field>
      <Checkbox
        label={`Upload all changes every ${formatPeriod(upload)}, so that any time is restorable`}
        checked={continuous}
        onChange={setContinuous}
      />
      {first && (
        <Notice tone="warning">After the first backup, older releases cannot open the data of this cluster.</Notice>
      )}
    </ActionDialog>
  );
}

export function StartDialog({ target: { name }, onClose }: Props) {
  return (
    <ActionDialog
      title={`Back up to ${name}`}
      action="Start backup"
      keyspace={DEFAULT_KEYSPACE}
      command={["backup", "schedule", name, "--now"]}
      run={() => call("Backups/Schedule", { name, now: true })}
      done="The backup has started."
      onClose={onClose}
    >
      <p>This saves all keyspaces while they keep serving. The period of the schedule begins again.</p>
    </ActionDialog>
  );
}

export function EndDialog({ target: { name }, onClose }: Props) {
  return (
    <ActionDialog
      title={`End the schedule ${name}`}
      action="End schedule"
      danger
      confirmName={name}
      keyspace={DEFAULT_KEYSPACE}
      command={["backup", "unschedule", name]}
      run={() => call("Backups/Unschedule", { name })}
      done={`Ended the schedule ${name}.`}
      onClose={onClose}
    >
      <p>Later writes are no longer saved. The backups in the target stay.</p>
    </ActionDialog>
  );
}

const SCOPES = [
  { value: "copy", label: "Copy of a keyspace" },
  { value: "replace", label: "Replace a keyspace" },
  { value: "all", label: "Whole cluster" },
] as const;

export function RestoreDialog({ target, millis, onClose }: Props & { millis: bigint }) {
  const [scope, setScope] = useState<(typeof SCOPES)[number]["value"]>("copy");
  const [typed, setKeyspace] = useState(DEFAULT_KEYSPACE);
  const [time, setTime] = useState(new Date(Number(millis)).toISOString());
  const keyspace = typed.trim() || "NAME";
  const words = [
    "backup",
    "restore",
    target.location,
    ...(time.trim() ? [`--time=${time.trim()}`] : []),
    ...(scope === "all"
      ? []
      : [`--keyspace=${keyspace}`, scope === "copy" ? `--as=${keyspace}-restored` : "--replace"]),
    ...(target.encrypted ? ["--key-file=FILE"] : []),
  ];
  return (
    <Dialog title="Restore" onClose={onClose} footer={<Button onClick={onClose}>Done</Button>}>
      <Segmented<typeof scope> label="Scope" options={SCOPES} value={scope} onChange={setScope} />
      {scope !== "all" && (
        <Field label="Keyspace" hint="It may have been dropped since.">
          <TextInput mono value={typed} onChange={setKeyspace} />
        </Field>
      )}
      <Field label="Time" hint="With its zone, or a period such as -15m. Empty: the newest state.">
        <TextInput mono value={time} onChange={setTime} />
      </Field>
      <p>
        Run this on a machine that can read the repository.
        {target.location.startsWith("s3:") && " Add the endpoint and region of the bucket to its URL."}
        {scope === "all" && " Set --endpoints to a new, empty cluster."}
      </p>
      <Command words={words} keyspace={DEFAULT_KEYSPACE} />
      {scope === "replace" && <Notice tone="warning">This discards all later writes to the keyspace.</Notice>}
    </Dialog>
  );
}
