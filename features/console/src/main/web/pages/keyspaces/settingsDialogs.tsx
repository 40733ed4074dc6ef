// The dialogs that create a keyspace and change its settings.
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, type v1 } from "../../api";
import { formatSize, parseSize, plural } from "../../formats";
import { ActionDialog, Checkbox, Field, Notice, Segmented, Select, TextInput } from "../../ui";

const MAX_REPLICAS = 255;
const MAX_SHARDS = 1024;
const MAX_PATH_PARTS = 127;

/** The changed settings, as they were typed. */
interface Edits {
  replicas?: string;
  quota?: string;
  transactions?: boolean;
}

function parseCount(text: string, least: number, most: number): number | undefined {
  const count = /^\s*\d+\s*$/.test(text) ? Number(text) : -1;
  return count >= least && count <= most ? count : undefined;
}

/** The request holds only the edited settings, so the others keep their value or their default. */
function readEdits({ replicas, quota, transactions }: Edits) {
  const settings = {
    replicas: replicas === undefined ? undefined : parseCount(replicas.trim() || "0", 0, MAX_REPLICAS),
    quota_bytes: quota === undefined ? undefined : parseSize(quota.trim() || "0"),
    transactions,
  };
  const errors = {
    replicas: replicas !== undefined && settings.replicas === undefined && `Give a number up to ${MAX_REPLICAS}.`,
    quota: quota !== undefined && settings.quota_bytes === undefined && "Give a size, such as 512 MiB or 2 GB.",
  };
  const flags = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name.replace("_", "-")}=${value}`],
  );
  return { settings, errors, flags, problem: errors.replicas || errors.quota };
}

/** A size that `parseSize` reads exactly. */
function exactSize(bytes: bigint): string {
  return parseSize(formatSize(bytes)) === bytes ? formatSize(bytes) : bytes.toString();
}

interface SettingsFieldsProps {
  /** The settings without the edits. */
  base: Partial<v1.KeyspaceSettings>;
  edits: Edits;
  onChange(edits: Edits): void;
}

function SettingsFields({ base, edits, onChange }: SettingsFieldsProps) {
  const { errors } = readEdits(edits);
  return (
    <>
      <div className="keyspace-fields">
        <Field label="Replicas" hint="Members with a copy." error={errors.replicas}>
          <TextInput
            inputMode="numeric"
            placeholder="All voting members"
            value={edits.replicas ?? String(base.replicas || "")}
            onChange={(replicas) => onChange({ ...edits, replicas })}
          />
        </Field>
        <Field label="Quota" hint="A size, such as 512 MiB." error={errors.quota}>
          <TextInput
            placeholder="Setting of the members"
            value={edits.quota ?? (base.quota_bytes ? exactSize(base.quota_bytes) : "")}
            onChange={(quota) => onChange({ ...edits, quota })}
          />
        </Field>
      </div>
      <Checkbox
        label="Permit transactions over several keyspaces or shards"
        checked={edits.transactions ?? base.transactions ?? false}
        onChange={(transactions) => onChange({ ...edits, transactions })}
      />
    </>
  );
}

export function CreateDialog({ taken, onClose }: { taken: string[]; onClose(): void }) {
  const [typedName, setName] = useState("");
  const [kind, setKind] = useState<"etcd" | "sharded">("etcd");
  const [typedShards, setShards] = useState("12");
  const [input, setInput] = useState<v1.Partitioning["input"]>("KEY");
  const [typedParts, setParts] = useState("2");
  const [edits, setEdits] = useState<Edits>({});
  const sharded = kind === "sharded";
  const name = typedName.trim();
  const { settings, flags, problem } = readEdits(edits);
  const shards = parseCount(typedShards, 1, MAX_SHARDS);
  const parts = input === "PATH" ? parseCount(typedParts, 1, MAX_PATH_PARTS) : 0;
  const nameError =
    (taken.includes(name) && "There is already a keyspace of this name.") ||
    (name !== "" &&
      !/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name) &&
      "Use 1 to 63 lower-case letters, digits and hyphens, with no hyphen at an end.");
  const shardsError = sharded && shards === undefined && `Give a number from 1 to ${MAX_SHARDS}.`;
  const partsError = sharded && parts === undefined && `Give a number from 1 to ${MAX_PATH_PARTS}.`;
  const blocked = (name === "" && "Give the keyspace a name.") || nameError || shardsError || partsError || problem;
  const sharding = sharded
    ? [`--shards=${shards}`, `--by=${{ KEY: "hash", TAG: "hash:tag", PATH: `hash:${parts}` }[input]}`]
    : [];
  return (
    <ActionDialog
      title="Create a keyspace"
      action="Create keyspace"
      keyspace={DEFAULT_KEYSPACE}
      command={blocked ? undefined : ["keyspace", "create", name, ...sharding, ...flags]}
      disabledReason={blocked}
      run={() =>
        call("Keyspaces/Create", {
          name,
          settings,
          ...(sharded && { shards, partitioning: { input, path_parts: parts } }),
        })
      }
      done={`Created the keyspace ${name}.`}
      onClose={onClose}
    >
      <Field label="Name" error={nameError}>
        <TextInput mono placeholder="team-a" value={typedName} onChange={setName} />
      </Field>
      <div className="field">
        <div className="row">
          <Segmented
            label="Kind"
            value={kind}
            onChange={(next) => setKind(next)}
            options={[
              { value: "etcd", label: "etcd" },
              { value: "sharded", label: "Sharded" },
            ]}
          />
        </div>
        <span className="field-hint">
          {sharded
            ? "Spreads data and writes over members. No leases, locks, users or snapshots."
            : "A whole etcd store, for configuration, coordination and Kubernetes."}
        </span>
      </div>
      {sharded && (
        <div className="keyspace-fields">
          <Field label="Shards" hint="About four a member; never changes." error={shardsError}>
            <TextInput inputMode="numeric" value={typedShards} onChange={setShards} />
          </Field>
          <Field label="Shard by" hint="Equal parts share a shard.">
            <Select
              value={input}
              onChange={(next) => setInput(next)}
              options={[
                { value: "KEY", label: "The whole key" },
                { value: "TAG", label: "The {tag} of a key" },
                { value: "PATH", label: "The first parts of a path" },
              ]}
            />
          </Field>
          {input === "PATH" && (
            <Field label="Parts of the path" error={partsError}>
              <TextInput inputMode="numeric" value={typedParts} onChange={setParts} />
            </Field>
          )}
        </div>
      )}
      <SettingsFields base={{ transactions: sharded }} edits={edits} onChange={setEdits} />
    </ActionDialog>
  );
}

export function AlterDialog({ keyspace, onClose }: { keyspace: v1.Keyspace; onClose(): void }) {
  const [edits, setEdits] = useState<Edits>({});
  const { name } = keyspace;
  const { settings, flags, problem } = readEdits(edits);
  const blocked = problem || (flags.length === 0 && "Change a setting first.");
  return (
    <ActionDialog
      title={`Alter ${name}`}
      action="Alter keyspace"
      keyspace={DEFAULT_KEYSPACE}
      command={blocked ? undefined : ["keyspace", "alter", name, ...flags]}
      disabledReason={blocked}
      run={() => call("Keyspaces/Alter", { name, settings })}
      done={`Altered the keyspace ${name}.`}
      onClose={onClose}
    >
      <SettingsFields base={keyspace.settings ?? {}} edits={edits} onChange={setEdits} />
      {!!settings.quota_bytes && settings.quota_bytes <= keyspace.used_bytes && (
        <Notice tone="warning">It already has {formatSize(keyspace.used_bytes)}, so it will reject new data.</Notice>
      )}
      {!!settings.replicas && settings.replicas < keyspace.wanted_copies && (
        <Notice tone="warning">
          The other copies are deleted. It then survives the loss of{" "}
          {plural(Math.floor((settings.replicas - 1) / 2), "member")} with a replica.
        </Notice>
      )}
    </ActionDialog>
  );
}
