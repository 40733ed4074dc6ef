package io.concordkv.sim.nemesis;

import io.concordkv.sim.cluster.SwarmToggle;

/// Kinds of faults that the nemesis injects. Each belongs to a [SwarmToggle] and has a weight.
enum FaultKind {
  WEATHER(SwarmToggle.FOUL_WEATHER, 2),
  ECHO(SwarmToggle.FOUL_WEATHER, 2),
  HALVES(SwarmToggle.PARTITIONS),
  ISOLATE_LEADER(SwarmToggle.PARTITIONS),
  ISOLATE_ONE(SwarmToggle.PARTITIONS),
  /// Two halves of the cluster with one node in common, the only link between them.
  BRIDGE(SwarmToggle.PARTITIONS),
  /// Every node hears a majority, and no two nodes hear the same majority.
  RING(SwarmToggle.PARTITIONS),
  ONE_WAY(SwarmToggle.ONE_WAY),
  /// One node can send but not receive, or receive but not send.
  MUTE(SwarmToggle.ONE_WAY),
  /// Dials fail in one direction, or at most addresses.
  FAILED_DIALS(SwarmToggle.DIALS, 6),
  /// A machine gets new addresses. Its names may keep the old ones for a while.
  NEW_ADDRESS(SwarmToggle.DIALS, 6),
  /// The leader receives only delayed messages.
  LAG(SwarmToggle.LAGS, 2),
  /// An election with delayed votes.
  LAG_VOTES(SwarmToggle.LAGS, 2),
  LOSE_APPEND_REPLIES(SwarmToggle.DEAF),
  LOSE_HEARTBEATS(SwarmToggle.DEAF),
  LOSE_APPENDS(SwarmToggle.DEAF),
  LOSE_CHUNKS(SwarmToggle.DEAF),
  LOSE_VOTE_REPLIES(SwarmToggle.DEAF),
  CLOG(SwarmToggle.CLOGS),
  CLOG_ONE(SwarmToggle.CLOGS),
  NARROW(SwarmToggle.CLOGS),
  RESET(SwarmToggle.CLOGS),
  KILL(SwarmToggle.KILLS),
  KILL_AT_OPERATION(SwarmToggle.KILLS),
  KILL_AT_STEP(SwarmToggle.KILLS, 2),
  KILL_AT_VOTE(SwarmToggle.KILLS),
  CRASH_LOOP(SwarmToggle.KILLS),
  ROLLING_RESTART(SwarmToggle.KILLS),
  POWER_CUT(SwarmToggle.POWER_CUTS),
  POWER_CUT_LEADER(SwarmToggle.POWER_CUTS),
  POWER_CUT_AT_OPERATION(SwarmToggle.POWER_CUTS, 2),
  POWER_CUT_AT_STEP(SwarmToggle.POWER_CUTS, 2),
  POWER_CUT_AT_VOTE(SwarmToggle.POWER_CUTS, 2),
  BLACKOUT(SwarmToggle.BLACKOUTS),
  /// A majority of the nodes goes down. One node comes back soon, the others much later.
  MAJORITY_DOWN(SwarmToggle.BLACKOUTS),
  PAUSE(SwarmToggle.PAUSES),
  /// A pause between two steps that are close in time. A leader may pause between its leadership
  /// check and the response to a read.
  PAUSE_AT_EVENT(SwarmToggle.PAUSES, 2),
  SLOW_NODE(SwarmToggle.SLOW_NODES),
  SLOW_DISK(SwarmToggle.SLOW_NODES),
  WALL_JUMP(SwarmToggle.CLOCKS),
  WALL_FREEZE(SwarmToggle.CLOCKS),
  TRANSFER(SwarmToggle.TRANSFERS, 2),
  COUP(SwarmToggle.COUPS, 2),
  RUSH(SwarmToggle.COUPS, 2),
  RIVALS(SwarmToggle.COUPS, 4),
  ADD_MEMBER(SwarmToggle.MEMBERS, 6),
  PROMOTE_MEMBER(SwarmToggle.MEMBERS, 2),
  REMOVE_MEMBER(SwarmToggle.MEMBERS, 3),
  REPLACE_MEMBERS(SwarmToggle.MEMBERS, 6),
  RACE_FOR_MEMBERS(SwarmToggle.MEMBERS, 2),
  /// Members are added or removed for a while, towards one, three or five voters.
  RESIZE(SwarmToggle.MEMBERS, 3),
  STALL(SwarmToggle.STALLS, 3),
  BAD_SYNC(SwarmToggle.BAD_DISKS, 2),
  BAD_READ(SwarmToggle.BAD_DISKS, 3),
  BAD_WRITE(SwarmToggle.BAD_DISKS),
  FULL_DISK(SwarmToggle.FULL_DISKS, 2),
  ROT_LOG(SwarmToggle.ROT, 2),
  ROT_LOG_TAIL(SwarmToggle.ROT, 2),
  ROT_STATE(SwarmToggle.ROT, 2),
  MISDIRECTED_WRITE(SwarmToggle.ROT, 6),
  PHANTOM_WRITE(SwarmToggle.ROT, 2),
  /// A member asks for votes all the time, and the leader is cut off.
  IMPATIENT_CANDIDATE(SwarmToggle.READ_LEASES, 4),
  /// A leader loses its quorum, perhaps after a lost transfer order or a change of members.
  FADING_LEASE(SwarmToggle.READ_LEASES, 4),
  /// A leader transfers its leadership and does not hear of its successor.
  DEAF_HANDOVER(SwarmToggle.READ_LEASES, 2),
  /// A whole datacenter loses its power or its links.
  SITE_LOSS(SwarmToggle.SITES, 8),
  /// A member saves a snapshot. Snapshots are planned separately, so they replace no other fault.
  SNAPSHOT(SwarmToggle.SNAPSHOTS, 0),
  /// The disk of a node, mostly the leader's, hangs for seconds. Planned separately, as snapshots.
  HUNG_DISK(SwarmToggle.STALLS, 0),
  /// A coordinator of transactions ends shortly after a step. Planned separately, as snapshots.
  COORDINATOR_CRASH(SwarmToggle.TRANSACTIONS, 0),
  /// A keyspace is dropped without a quorum. Planned separately, as snapshots.
  KEYSPACE_LOSS(SwarmToggle.DROPS, 0);

  private final SwarmToggle toggle;
  private final int weight;

  FaultKind(SwarmToggle toggle) {
    this(toggle, 1);
  }

  FaultKind(SwarmToggle toggle, int weight) {
    this.toggle = toggle;
    this.weight = weight;
  }

  SwarmToggle toggle() {
    return toggle;
  }

  /// Relative frequency among the faults of a seed with all toggles on; 0 if planned separately.
  int weight() {
    return weight;
  }
}
