// The dialogs that delete the history of a keyspace, its alarms, or all of it.
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, selectedKeyspace, useCall, type v1 } from "../../api";
import { formatCount, formatSize, plural } from "../../formats";
import { ActionDialog, Checkbox, Field, goTo, Loaded, Notice, Skeleton, TextInput } from "../../ui";

interface Props {
  keyspace: v1.Keyspace;
  onClose(): void;
}

const COMPACTION_EFFECT =
  "The keys stay. Their older versions can no longer be read or restored, and watches that need them end.";

export function CompactDialog(props: Props) {
  return props.keyspace.partitioning ? <ShardedCompaction {...props} /> : <EtcdCompaction {...props} />;
}

function ShardedCompaction({ keyspace: { name, shards }, onClose }: Props) {
  return (
    <ActionDialog
      title={`Compact ${name}`}
      action="Delete history"
      danger
      keyspace={DEFAULT_KEYSPACE}
      command={["keyspace", "compact", name]}
      run={() => call("Keyspaces/Compact", { name })}
      done={`Compacted ${name}.`}
      onClose={onClose}
    >
      <p>
        This deletes the history of {plural(shards.length, "shard")} up to now. {COMPACTION_EFFECT}
      </p>
    </ActionDialog>
  );
}

function EtcdCompaction({ keyspace: { name }, onClose }: Props) {
  const status = useCall("Maintenance/Status", {}, { keyspace: name });
  const latest = status.data?.header?.revision;
  const [edited, setEdited] = useState<string>();
  const text = edited ?? latest?.toString() ?? "";
  const digits = text.replace(/[\s,]/g, "");
  const revision = /^\d{1,18}$/.test(digits) ? BigInt(digits) : 0n;
  const problem =
    latest === undefined
      ? "The latest revision is not known yet."
      : (revision < 1n || revision > latest) && `Give a revision from 1 to ${formatCount(latest)}.`;
  return (
    <ActionDialog
      title={`Compact ${name}`}
      action="Delete history"
      danger
      keyspace={name}
      command={problem ? undefined : ["compact", revision.toString()]}
      disabledReason={problem}
      run={() => call("KV/Compact", { revision }, { keyspace: name })}
      done={`Compacted ${name} up to revision ${formatCount(revision)}.`}
      onClose={onClose}
    >
      <p>This deletes the history before a revision. {COMPACTION_EFFECT}</p>
      <Loaded query={status} skeleton={<Skeleton height={68} />}>
        {() => (
          <Field
            label="Oldest revision to keep"
            hint={`The latest one is ${formatCount(latest ?? 0)}.`}
            error={problem}
          >
            <TextInput inputMode="numeric" value={text} onChange={setEdited} />
          </Field>
        )}
      </Loaded>
    </ActionDialog>
  );
}

export function DisarmDialog({ keyspace, onClose }: Props) {
  const options = { keyspace: keyspace.name };
  const disarm = async () => {
    const { alarms } = await call("Maintenance/Alarm", { action: "GET" }, options);
    for (const { memberID, alarm } of alarms)
      await call("Maintenance/Alarm", { action: "DEACTIVATE", memberID, alarm }, options);
  };
  return (
    <ActionDialog
      title={`Disarm the alarms of ${keyspace.name}`}
      action="Disarm alarms"
      {...options}
      command={["alarm", "disarm"]}
      run={disarm}
      done={`Disarmed the alarms of ${keyspace.name}.`}
      onClose={onClose}
    >
      <p>The keyspace accepts writes again. An alarm returns as long as its cause remains.</p>
      {keyspace.used_percent >= 100 && (
        <Notice tone="warning">It is still full. Delete keys and compact it, or raise its quota first.</Notice>
      )}
    </ActionDialog>
  );
}

export function DropDialog({ keyspace, onClose }: Props) {
  const [force, setForce] = useState(false);
  const { name } = keyspace;
  const drop = async () => {
    await call("Keyspaces/Drop", { name, force });
    if (name === selectedKeyspace()) goTo("keyspaces", { keyspace: DEFAULT_KEYSPACE });
  };
  return (
    <ActionDialog
      title={`Drop ${name}`}
      action="Drop keyspace"
      danger
      confirmName={name}
      keyspace={DEFAULT_KEYSPACE}
      command={["keyspace", "drop", name, ...(force ? ["--force"] : [])]}
      run={drop}
      done={`Dropped the keyspace ${name}.`}
      onClose={onClose}
    >
      <p>
        This deletes {formatSize(keyspace.used_bytes)} of keys and history on all members, with the leases and users of
        the keyspace. It cannot be undone.
      </p>
      {keyspace.closing && (
        <Checkbox label="Do not wait for the outcome of its transactions" checked={force} onChange={setForce} />
      )}
      {force && (
        <Notice tone="warning">
          A transaction that no other keyspace has applied is undone, even if it was acknowledged. The log of this
          member names each one.
        </Notice>
      )}
    </ActionDialog>
  );
}
