// The description of the cluster, and the facts that the parts of the page derive from it.
import { useState } from "react";
import { call, type Query, useQuery, type v1 } from "../../api";
import { escapeText, formatId } from "../../formats";

export type Cluster = v1.DescribeResponse;
export type Member = v1.MemberDescription;
export type Shard = v1.ShardDescription;

export const DEFAULT_SHARD = 1n;

const POLL_MILLIS = 2000;

/** A move of a small replica has several steps within seconds. */
const MOVING_POLL_MILLIS = 500;

/** Each page of 1,000 shards asks all members again. */
const MAX_PAGES = 10;

/** Follows the members and the first 10,000 shards. It needs no quorum. */
export function useCluster(): Query<Cluster> {
  const [moving, setMoving] = useState(false);
  return useQuery(
    ["cluster"],
    async (signal) => {
      const cluster = await call("Inspection/Describe", {}, { signal });
      for (let pages = 1; cluster.more && pages < MAX_PAGES; pages++) {
        const next = await call("Inspection/Describe", { after_shard: cluster.shards.at(-1)?.id }, { signal });
        cluster.shards.push(...next.shards);
        cluster.more = next.more;
      }
      setMoving(cluster.shard_count <= 100 && cluster.shards.some((shard) => shardState(cluster, shard) === "Moving"));
      return cluster;
    },
    { everyMillis: moving ? MOVING_POLL_MILLIS : POLL_MILLIS },
  );
}

/** The name as text for sentences; the id if the member has never run. */
export function nameOf(member: Member): string {
  return escapeText(member.name) || formatId(member.id);
}

export function runs(member: Member | undefined): boolean {
  return member?.state === "UP" || member?.state === "CONNECTED";
}

/** Whether a member shows that it works. A stopped process keeps its connections, so `runs` is true for it. */
export function isUp(member: Member): boolean {
  return member.state === "UP" || (member.type === "WITNESS" && runs(member));
}

export function labelOf(member: Member, name: string): string {
  const plain = (text: string) => (name === "datacenter" ? text.trim().toLowerCase() : text);
  return plain(member.labels.find((label) => plain(label.name) === name)?.value ?? "");
}

export function shardTitle(shard: Shard): string {
  return shard.sharded ? `shard ${shard.id} of ${shard.keyspace}` : shard.keyspace;
}

/** The number of further voters that the shard can lose. Negative: it has no quorum. */
export function spareVoters(cluster: Cluster, shard: Shard): number {
  const running = cluster.members.filter((member) => runs(member) && shard.voters.includes(member.id)).length;
  return running - (Math.floor(shard.voters.length / 2) + 1);
}

/** Why no change of the cluster can be made now. */
export function whyFrozen(cluster: Cluster): string | false {
  return (
    (spareVoters(cluster, cluster.shards[0]) < 0 && "The cluster has no quorum.") ||
    (cluster.leader === 0n && "The cluster has no leader.")
  );
}

export type ReplicaRole = "leader" | "follower" | "learner" | "witness" | "arriving" | "leaving" | "silent" | "missing";

/** The part of a member in a shard; undefined if it has none. */
export function replicaRole(shard: Shard, member: Member): ReplicaRole | undefined {
  const placed = shard.placement.includes(member.id);
  const votes = shard.voters.includes(member.id);
  if (!placed && !votes) return undefined;
  if (!runs(member)) return "missing";
  if (member.type === "WITNESS") return "witness";
  if (member.type === "LEARNER") return "learner";
  if (!votes) return "arriving";
  if (!placed) return "leaving";
  if (shard.leader === member.id) return "leader";
  return isUp(member) ? "follower" : "silent";
}

export type ShardState = "No quorum" | "No leader" | "Alarm" | "Few copies" | "Voter down" | "Moving" | "Healthy";

export function shardState(cluster: Cluster, shard: Shard): ShardState {
  if (spareVoters(cluster, shard) < 0) return "No quorum";
  if (shard.leader === 0n) return "No leader";
  if (shard.alarms.length > 0) return "Alarm";
  if (cluster.members.some((member) => ["arriving", "leaving"].includes(replicaRole(shard, member) ?? "")))
    return "Moving";
  if (shard.copies < shard.wanted_copies) return "Few copies";
  // A witness has a vote, but no copy.
  return cluster.members.some((member) => !runs(member) && shard.voters.includes(member.id)) ? "Voter down" : "Healthy";
}

/** Groups members by the value of a label, in the order of the values. Those without it come last. */
export function groupBy(members: Member[], label: string): { value: string; members: Member[] }[] {
  const values = [...new Set(members.map((member) => labelOf(member, label)))];
  values.sort((a, b) => Number(a === "") - Number(b === "") || a.localeCompare(b, "en", { numeric: true }));
  return values.map((value) => ({ value, members: members.filter((member) => labelOf(member, label) === value) }));
}
