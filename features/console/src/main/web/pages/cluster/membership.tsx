// The dialogs that add, replace, promote and remove members.
import { useState } from "react";
import { ApiError, asApiError, call, DEFAULT_KEYSPACE, type etcd } from "../../api";
import { escapeText, formatId, plural, shellCommand } from "../../formats";
import { ActionDialog, Button, CommandLine, Dialog, Field, Notice, Segmented, TextInput } from "../../ui";
import { type Cluster, DEFAULT_SHARD, type Member, nameOf, runs } from "./model";
import type { MemberDialogProps } from "./placement";

const TYPES = [
  { value: "learner", label: "Learner" },
  { value: "voter", label: "Voter" },
  { value: "witness", label: "Witness" },
] as const;

type MemberType = (typeof TYPES)[number]["value"];

/** The flags with which a new member must start. */
export interface Joining {
  name: string;
  flags: string[];
}

const votersOf = (cluster: Cluster) => cluster.members.filter((member) => member.type !== "LEARNER");

const quorumOf = (voters: number) => Math.floor(voters / 2) + 1;

function joining(name: string, added: etcd.Member | undefined, members: etcd.Member[]): Joining {
  const all = members.flatMap((member) =>
    member.peerURLs.map((url) => `${member.ID === added?.ID ? name : member.name}=${url}`),
  );
  return {
    name,
    flags: [
      `--name=${name}`,
      `--initial-advertise-peer-urls=${added?.peerURLs.join(",")}`,
      `--initial-cluster=${all.join(",")}`,
      "--initial-cluster-state=existing",
    ],
  };
}

/** Adds a member; with `replaced`, in the place of that one. */
export function AddDialog({
  cluster,
  replaced,
  onAdded,
  onClose,
}: {
  cluster: Cluster;
  replaced?: Member;
  onAdded(joining: Joining): void;
  onClose(): void;
}) {
  const [typedName, setName] = useState("");
  const [typedUrls, setUrls] = useState(replaced?.peer_urls.join(",") ?? "");
  const [type, setType] = useState<MemberType>("learner");
  const name = typedName.trim();
  const urls = typedUrls.split(/[\s,]+/).filter(Boolean);
  const nameFault =
    (/[,=]/.test(name) && "A name has no comma and no equals sign.") ||
    (name !== "" &&
      cluster.members.some((member) => member.name === name && member.id !== replaced?.id) &&
      "A member has this name.");
  const urlFault =
    urls.some((url) => !/^(https?|unixs?):\/\/\S+$/i.test(url)) &&
    "A peer URL has a scheme and a port: http://10.0.0.4:2380";
  const fault =
    nameFault || urlFault || ((name === "" || urls.length === 0) && "The name and the peer URL are needed.");
  const voters = votersOf(cluster).length + 1;
  const vote = `It counts at once: the quorum becomes ${quorumOf(voters)} of ${voters} voters.`;
  const effects = {
    learner: "A learner copies the data without a vote, so the quorum is safe. Promote it when it has caught up.",
    voter: `A voter has all data of default. ${vote}`,
    witness: `A witness votes, but stores no data and never leads. ${vote}`,
  };
  const run = async () => {
    if (replaced) {
      const answer = await call("Members/Replace", { replacements: [{ member: replaced.id, peer_urls: urls }] });
      onAdded(
        joining(
          name,
          answer.successors[0],
          answer.members.filter((member) => member.ID !== replaced.id),
        ),
      );
    } else {
      const answer = await call("Cluster/MemberAdd", {
        peerURLs: urls,
        isLearner: type === "learner",
        isWitness: type === "witness",
      });
      onAdded(joining(name, answer.member, answer.members));
    }
  };
  const words = replaced
    ? ["replace", formatId(replaced.id), name]
    : ["add", name, ...(type === "voter" ? [] : [`--${type}`])];
  return (
    <ActionDialog
      title={replaced ? `Replace ${nameOf(replaced)}` : "Add a member"}
      action={replaced ? "Replace member" : "Add member"}
      danger={!!replaced}
      confirmName={replaced && (replaced.name || formatId(replaced.id))}
      keyspace={DEFAULT_KEYSPACE}
      command={fault ? undefined : ["member", ...words, `--peer-urls=${urls.join(",")}`]}
      disabledReason={fault}
      run={run}
      onClose={onClose}
    >
      {replaced && (
        <p>
          {nameOf(replaced)} leaves for good. A new member of the same type takes its place, and starts with an empty
          directory.
        </p>
      )}
      <Field label="Name" error={nameFault}>
        <TextInput mono placeholder={`n${cluster.members.length + 1}`} value={typedName} onChange={setName} />
      </Field>
      <Field label="Peer URL" hint="The address at which the other members reach it." error={urlFault}>
        <TextInput mono placeholder="http://10.0.0.4:2380" value={typedUrls} onChange={setUrls} />
      </Field>
      {!replaced && (
        <>
          <div>
            <Segmented<MemberType> label="Type" options={TYPES} value={type} onChange={setType} />
          </div>
          {type !== "learner" && votersOf(cluster).filter(runs).length < quorumOf(voters) ? (
            <Notice tone="warning">{effects[type]} The cluster has no quorum until the new member runs.</Notice>
          ) : (
            <p className="muted">{effects[type]}</p>
          )}
        </>
      )}
    </ActionDialog>
  );
}

export function StartDialog({ joining: { name, flags }, onClose }: { joining: Joining; onClose(): void }) {
  return (
    <Dialog
      title={`Start ${name}`}
      wide
      onSubmit={onClose}
      onClose={onClose}
      footer={
        <Button type="submit" variant="primary">
          Done
        </Button>
      }
    >
      <p>
        The cluster expects {escapeText(name)}. Start it with these settings. Add an empty <code>--data-dir</code>, its{" "}
        <code>--listen-peer-urls</code> and <code>--listen-client-urls</code>, and the other settings of your members.
      </p>
      <CommandLine text={shellCommand(["concord", "server", ...flags]) ?? flags.join(" ")} />
    </Dialog>
  );
}

export function PromoteDialog({ cluster, member, onClose }: MemberDialogProps) {
  const voters = votersOf(cluster).filter((each) => each.id !== member.id).length + 1;
  return (
    <ActionDialog
      title={`Promote ${nameOf(member)}`}
      action="Promote"
      keyspace={DEFAULT_KEYSPACE}
      command={["member", "promote", formatId(member.id)]}
      run={() => call("Cluster/MemberPromote", { ID: member.id })}
      done={`${nameOf(member)} is a voter`}
      onClose={onClose}
    >
      <p>
        The learner gets a vote and replicas of keyspaces. The quorum becomes {quorumOf(voters)} of {voters} voters. The
        leader refuses while the learner is far behind.
      </p>
    </ActionDialog>
  );
}

/** The server refuses after 3 s while replicas still move. This many calls wait for about 10 minutes. */
const MAX_REMOVAL_CALLS = 200;

export function RemoveDialog({ cluster, member, onClose }: MemberDialogProps) {
  const [moving, setMoving] = useState(false);
  const name = nameOf(member);
  const rest = votersOf(cluster).filter((each) => each.id !== member.id);
  const spare = rest.filter(runs).length - quorumOf(rest.length);
  const held = cluster.shards.filter(
    (shard) => shard.id !== DEFAULT_SHARD && (shard.placement.includes(member.id) || shard.voters.includes(member.id)),
  ).length;
  const remove = async (stop: AbortSignal) => {
    for (let calls = 1; ; calls++) {
      try {
        return await call("Cluster/MemberRemove", { ID: member.id });
      } catch (error) {
        const waits =
          asApiError(error).message.includes("keyspaces still need the member") && calls < MAX_REMOVAL_CALLS;
        setMoving(waits);
        if (!waits) throw error;
        await new Promise((resolve) => setTimeout(resolve, 500));
        if (!stop.aborted) continue;
        setMoving(false);
        throw new ApiError("CANCELLED", `The member ${name} stays, and is drained.`);
      }
    }
  };
  return (
    <ActionDialog
      title={`Remove ${name}`}
      action="Remove member"
      danger
      confirmName={member.name || formatId(member.id)}
      keyspace={DEFAULT_KEYSPACE}
      command={["member", "remove", formatId(member.id)]}
      stoppable={moving}
      run={remove}
      done={`${name} is removed`}
      onClose={onClose}
    >
      <p>
        {name} leaves for good, and its process ends.
        {held > 0 &&
          ` First ${plural(held, "replica of a keyspace leaves", "replicas of keyspaces leave")} it, also if a shard then has fewer copies.`}
      </p>
      {member.type !== "LEARNER" && (
        <Notice tone={spare > 0 ? "neutral" : "warning"}>
          The quorum becomes {quorumOf(rest.length)} of {plural(rest.length, "voter")}.{" "}
          {spare < 0
            ? "Too few of them run."
            : spare === 0
              ? "The cluster then survives no failure."
              : `The cluster then survives ${plural(spare, "failure")}.`}
        </Notice>
      )}
      {member.id === cluster.member_id && (
        <Notice tone="warning">It serves this page. Continue at another member afterwards.</Notice>
      )}
      {moving && (
        <Notice title="The replicas move.">
          {plural(held, "is", "are")} left. If you stop, the member stays, and is drained.
        </Notice>
      )}
    </ActionDialog>
  );
}
