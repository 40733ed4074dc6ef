// The roles and states of members, shards and replicas.
import {
  ArrowDownToLine,
  ArrowUpFromLine,
  CircleDot,
  CircleX,
  Crown,
  Eye,
  GraduationCap,
  Link2,
  MoveRight,
  TriangleAlert,
} from "lucide-static";
import { Badge, Icon, type Tone } from "../../ui";
import type { Cluster, Member, ReplicaRole, ShardState } from "./model";

const REPLICA_ROLES: Record<ReplicaRole, { word: string; icon: string; tone: Tone; hint: string }> = {
  leader: { word: "Leader", icon: Crown, tone: "accent", hint: "Orders the writes" },
  follower: { word: "Follower", icon: CircleDot, tone: "neutral", hint: "Has a copy and a vote" },
  learner: { word: "Learner", icon: GraduationCap, tone: "neutral", hint: "Has a copy, but no vote" },
  witness: { word: "Witness", icon: Eye, tone: "neutral", hint: "Has a vote, but no data" },
  arriving: { word: "Arriving", icon: ArrowDownToLine, tone: "warning", hint: "Gets its copy, and does not vote yet" },
  leaving: { word: "Leaving", icon: ArrowUpFromLine, tone: "warning", hint: "Votes until its successor has arrived" },
  silent: {
    word: "Silent",
    icon: TriangleAlert,
    tone: "warning",
    hint: "Its member is connected, but sends no report",
  },
  missing: { word: "Missing", icon: CircleX, tone: "danger", hint: "Its member does not run" },
};

/** Followers are the usual case, so they get no pill. */
export function RoleBadge({ of }: { of: ReplicaRole }) {
  const { word, icon, tone, hint } = REPLICA_ROLES[of];
  return of === "follower" ? (
    <span className="cluster-follower" title={hint}>
      <Icon of={icon} size={12} />
      {word}
    </span>
  ) : (
    <Badge tone={tone} icon={icon} title={hint}>
      {word}
    </Badge>
  );
}

/** The role in the keyspace `default`. */
export function MemberRole({ cluster, member }: { cluster: Cluster; member: Member }) {
  if (member.type !== "VOTER") return <RoleBadge of={member.type === "LEARNER" ? "learner" : "witness"} />;
  return member.id === cluster.leader ? <RoleBadge of="leader" /> : <Badge>Voter</Badge>;
}

export function MemberState({ member }: { member: Member }) {
  switch (member.state) {
    case "UP":
      return <Badge tone="ok">Up</Badge>;
    case "CONNECTED":
      return member.type === "WITNESS" ? (
        <Badge tone="ok" icon={Link2}>
          Connected
        </Badge>
      ) : (
        <Badge tone="warning">No report</Badge>
      );
    case "UNSTARTED":
      return <Badge tone="warning">Not started</Badge>;
    default:
      return <Badge tone="danger">Down</Badge>;
  }
}

const SHARD_TONES: Record<ShardState, Tone> = {
  "No quorum": "danger",
  "No leader": "warning",
  Alarm: "danger",
  "Few copies": "warning",
  "Voter down": "warning",
  Moving: "accent",
  Healthy: "ok",
};

export function ShardBadge({ state }: { state: ShardState }) {
  return (
    <Badge tone={SHARD_TONES[state]} icon={state === "Moving" ? MoveRight : undefined}>
      {state}
    </Badge>
  );
}
