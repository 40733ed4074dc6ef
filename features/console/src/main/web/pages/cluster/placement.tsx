// The dialogs that change where replicas are: labels, drains and the balancer.
import { Plus, X } from "lucide-static";
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, type v1 } from "../../api";
import { formatId, plural } from "../../formats";
import { ActionDialog, Button, Checkbox, Field, Notice, Select, TextInput, toast } from "../../ui";
import { type Cluster, DEFAULT_SHARD, type Member, nameOf, runs } from "./model";

export interface MemberDialogProps {
  cluster: Cluster;
  member: Member;
  onClose(): void;
}

const MAX_LABELS = 16;
const MAX_LABEL_LENGTH = 100;
const SUGGESTED_LABELS = ["datacenter", "zone"];

export function LabelsDialog({ member, onClose }: MemberDialogProps) {
  // Only the edited labels are sent, so a concurrent change of another one stays.
  const [before] = useState(member.labels);
  const [rows, setRows] = useState(() =>
    [
      ...before,
      ...SUGGESTED_LABELS.filter((name) => !before.some((label) => label.name === name)).map((name) => ({
        name,
        value: "",
      })),
    ].map((label, key) => ({ ...label, key })),
  );
  const edit = (key: number, change: Partial<v1.Label>) =>
    setRows(rows.map((row) => (row.key === key ? { ...row, ...change } : row)));
  const isOld = (row: v1.Label) => before.some((label) => label.name === row.name && label.value === row.value);
  const kept = rows
    .map((row) => (isOld(row) ? row : { name: row.name.trim(), value: row.value.trim() }))
    .filter((row) => row.value !== "");
  const removed = before
    .filter((label) => !kept.some((row) => row.name === label.name))
    .map(({ name }) => ({ name, value: "" }));
  const changes = [...kept.filter((row) => !isOld(row)), ...removed].map(({ name, value }) => ({ name, value }));
  const fault =
    (kept.some((row) => row.name === "") && "Each value needs a name.") ||
    (new Set(kept.map((row) => row.name)).size < kept.length && "Two labels have the same name.") ||
    (kept.length > MAX_LABELS && `A member has at most ${MAX_LABELS} labels.`);
  return (
    <ActionDialog
      title={`Labels of ${nameOf(member)}`}
      action="Save labels"
      keyspace={DEFAULT_KEYSPACE}
      command={
        changes.length > 0 && !fault
          ? ["node", "label", formatId(member.id), ...changes.map(({ name, value }) => `${name}=${value}`)]
          : undefined
      }
      disabledReason={fault || (changes.length === 0 && "No label has changed.")}
      run={() => call("Placement/AlterNode", { id: member.id, labels: changes })}
      done={`The labels of ${nameOf(member)} are saved`}
      onClose={onClose}
    >
      <p>
        The replicas of a shard go to different values of <code>zone</code>, or else of <code>machine</code>, so a
        change can move replicas. <code>datacenter</code> only groups the members on this page.
      </p>
      <div className="cluster-label-rows">
        {rows.map((row, index) => (
          <div key={row.key} className="row">
            <TextInput
              mono
              aria-label={`Name of label ${index + 1}`}
              placeholder="name"
              maxLength={MAX_LABEL_LENGTH}
              value={row.name}
              onChange={(name) => edit(row.key, { name })}
            />
            <TextInput
              mono
              aria-label={`Value of label ${index + 1}`}
              placeholder="not set"
              maxLength={MAX_LABEL_LENGTH}
              value={row.value}
              onChange={(value) => edit(row.key, { value })}
            />
            <Button
              variant="ghost"
              icon={X}
              label={`Remove label ${index + 1}`}
              onClick={() => setRows(rows.filter((each) => each !== row))}
            />
          </div>
        ))}
        <div>
          <Button
            small
            icon={Plus}
            onClick={() => setRows([...rows, { name: "", value: "", key: (rows.at(-1)?.key ?? 0) + 1 }])}
          >
            Add a label
          </Button>
        </div>
      </div>
      {fault && <Notice tone="warning">{fault}</Notice>}
    </ActionDialog>
  );
}

export function DrainDialog({ cluster, member, onClose }: MemberDialogProps) {
  const [ends] = useState(member.draining);
  const [force, setForce] = useState(false);
  const name = nameOf(member);
  const id = formatId(member.id);
  if (ends)
    return (
      <ActionDialog
        title={`End the drain of ${name}`}
        action="Accept replicas"
        keyspace={DEFAULT_KEYSPACE}
        command={["node", "accept", id]}
        run={() => call("Placement/AlterNode", { id: member.id, draining: false })}
        done={`${name} accepts replicas`}
        onClose={onClose}
      >
        <p>{name} gets replicas again: first those of shards with too few copies, then others from the balancer.</p>
      </ActionDialog>
    );
  const held = cluster.shards.filter((shard) => shard.id !== DEFAULT_SHARD && shard.placement.includes(member.id));
  const takers = cluster.members.filter((each) => each.type === "VOTER" && runs(each) && !each.draining);
  const stuck = held.filter((shard) => takers.every((each) => shard.placement.includes(each.id)));
  return (
    <ActionDialog
      title={`Drain ${name}`}
      action="Drain"
      danger={force}
      keyspace={DEFAULT_KEYSPACE}
      command={["node", "drain", id, ...(force ? ["--force"] : [])]}
      disabledReason={stuck.length > 0 && !force && "Some replicas cannot move."}
      run={() => call("Placement/AlterNode", { id: member.id, draining: true, force })}
      done={`The replicas leave ${name}`}
      onClose={onClose}
    >
      <p>
        {held.length > 0
          ? `${plural(held.length, "replica leaves", "replicas leave")} ${name}, and it gets no new ones.`
          : `${name} gets no replicas of keyspaces.`}{" "}
        It stays a member of <code>default</code>. A restart needs no drain.
      </p>
      {stuck.length > 0 && (
        <Notice tone="warning">
          No other member can take {plural(stuck.length, "replica")}. Add a member first, or accept fewer copies.
        </Notice>
      )}
      <Checkbox
        label="Delete replicas that cannot move, except for the last one of a shard"
        checked={force}
        onChange={setForce}
      />
    </ActionDialog>
  );
}

const STRATEGIES = [
  { value: "LOAD", label: "Stored data, reads and writes" },
  { value: "COUNT", label: "Number of replicas and leaders" },
  { value: "BYTES", label: "Stored data and number of leaders" },
] as const;

export function BalanceDialog({ onClose }: { onClose(): void }) {
  const [strategy, setStrategy] = useState<v1.BalanceRequest_Strategy>("LOAD");
  const run = async () => {
    const { moves } = await call("Placement/Balance", { strategy });
    toast(
      moves.length === 0
        ? "The members are balanced already"
        : `${plural(moves.length, "move has", "moves have")} begun`,
    );
  };
  return (
    <ActionDialog
      title="Balance the members"
      action="Balance"
      keyspace={DEFAULT_KEYSPACE}
      command={["shard", "balance", `--by=${strategy.toLowerCase()}`]}
      run={run}
      onClose={onClose}
    >
      <p>Replicas and leaders move until the members are even. The shards serve all the time.</p>
      <Field label="Compare the members by">
        <Select<v1.BalanceRequest_Strategy> value={strategy} options={STRATEGIES} onChange={setStrategy} />
      </Field>
    </ActionDialog>
  );
}
