package io.concordkv.sim.mark;

import java.util.List;

/// All coverage marks.
public final class CoverageMarks {
  public static final List<String> ALL =
      List.of(
          "fault/admission/wait",
          "fault/host/tick-lost",
          "fault/replica/early-flush",
          "fault/replica/overloaded",
          "fault/replica/read-refused",
          "fault/replica/short-memory",
          "fault/replica/skip-commands",
          "fault/replica/unreachable",
          "fault/snapshot/early-repeat",
          "fault/snapshot/given-up",
          "fault/snapshot/pairs",
          "fault/wal/no-spare",
          "fault/wal/small-group",
          "fault/watch/lag",
          "liveness/drill",
          "liveness/slow-disks",
          "lsm/checkpoint",
          "lsm/compacted",
          "lsm/compaction-in-vain",
          "lsm/flushed",
          "lsm/joined-step",
          "lsm/left-step",
          "lsm/replaced",
          "lsm/table-moved",
          "operator/damage-refused",
          "operator/restored",
          "operator/unfinished-refused",
          "raft/append-refused",
          "raft/append-refused-with-hint",
          "raft/append-without-entries",
          "raft/applying-lags",
          "raft/candidate-loses",
          "raft/candidate-overtaken",
          "raft/elected",
          "raft/elected-again",
          "raft/elected-with-entries-of-an-old-term",
          "raft/elected-with-uncommitted-entries",
          "raft/entries-of-an-old-term-sent",
          "raft/entry-replaced",
          "raft/follower-asks-to-read",
          "raft/follower-far-behind",
          "raft/follower-needs-snapshot",
          "raft/follower-says-it-lost",
          "raft/follower-silent",
          "raft/joint-configuration",
          "raft/joint-configuration-left",
          "raft/leader-deposed",
          "raft/leader-removed",
          "raft/leader-restarted",
          "raft/leader-without-quorum-steps-down",
          "raft/leadership-handed-over",
          "raft/learner-added",
          "raft/learner-promoted",
          "raft/log-cut",
          "raft/log-replaced-by-snapshot",
          "raft/many-entries-at-once",
          "raft/member-learns-of-its-removal",
          "raft/member-removed",
          "raft/most-voters-replaced",
          "raft/pre-candidate",
          "raft/pre-candidate-gives-up",
          "raft/pre-vote-refused",
          "raft/probes-again",
          "raft/read-not-answered",
          "raft/read-round",
          "raft/restarted",
          "raft/restarted-behind-trimmed-log",
          "raft/restarted-with-less",
          "raft/restarted-with-uncommitted-entries",
          "raft/suspect-follows",
          "raft/suspicion-resolved",
          "raft/transfer-campaign",
          "raft/two-candidates-of-a-term",
          "raft/vote-refused",
          "raft/voter-added",
          "replica/follower-asleep",
          "replica/leader-asleep",
          "replica/log-trimmed",
          "replica/pinned-log-trimmed",
          "replica/reverted",
          "replica/snapshot-installed",
          "replica/snapshot-not-needed",
          "replica/stays-awake",
          "replica/suspect",
          "replica/trusted-again",
          "replica/vote",
          "replica/woken",
          "sim/files-compared",
          "snapshot/chunk",
          "snapshot/end",
          "snapshot/given-up-by-sender",
          "snapshot/of-files",
          "snapshot/of-pairs",
          "snapshot/old-stream",
          "snapshot/repeated",
          "snapshot/without-beginning",
          "wal/clean-tail",
          "wal/disk-full",
          "wal/lost-tail",
          "wal/segment-recycled",
          "wal/spare-used",
          "wal/torn-tail",
          "watch/compacted",
          "watch/fell-behind");

  /// Marks that a node reaches by itself, at a step of its work.
  public static final List<String> STEPS =
      ALL.stream()
          .filter(mark -> !mark.startsWith("raft/") && !mark.startsWith("fault/"))
          .filter(mark -> !mark.startsWith("operator/") && !mark.equals("lsm/checkpoint"))
          .toList();

  /// Steps of the coordinator of a transaction over several keyspaces.
  public static final List<String> COORDINATOR_STEPS =
      List.of("txn/prepared", "txn/deciding", "txn/decided", "txn/resolving");

  /// Marks that only runs with keyspaces and transactions reach.
  public static final List<String> OF_SHARDS =
      List.of(
          "node/replica-removed",
          "reconciler/add",
          "reconciler/promote",
          "reconciler/remove",
          "reconciler/replace",
          "reconciler/transfer",
          "txn/aborting",
          "txn/deadlock",
          "txn/decided",
          "txn/deciding",
          "txn/locked",
          "txn/orphan-aborted",
          "txn/prepared",
          "txn/resolving");

  private CoverageMarks() {}
}
