package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.memory.CatchUpWindow;
import io.concordkv.replica.memory.LogMemory;
import io.concordkv.storage.wal.Wal;
import java.util.List;

/// Releases the log of a group once the state is durable, if whole segments can be deleted. Keeps
/// entries for slow followers, unless they pin the log of all groups.
final class GroupLogTrimmer {
  private static final int PINNED_SEGMENTS = 4;

  private final Env env;
  private final Wal wal;
  private final long segmentBytes;
  private final long flushEntries;
  private final StateMachine machine;
  private final EntryApplier applying;
  private final GroupWriter writer;
  private final AppliedPositions history;
  private final CatchUpWindow catchUp;
  private final LogMemory.Group memory;
  private final RaftNode raft;
  private final Runnable freed;

  /// Whether a trim is in progress. At most one is.
  private boolean trimming;

  /// The applied index at which the last flush was requested.
  private long flushedAt;

  /// The position in the shared log before which the records must go, even if followers need them.
  private long trimTo;

  GroupLogTrimmer(
      Env env,
      Wal wal,
      long segmentBytes,
      ReplicaConfig config,
      StateMachine machine,
      EntryApplier applying,
      GroupWriter writer,
      RaftNode raft,
      ReplicaRecovery recovery,
      LogMemory logMemory,
      Runnable freed) {
    this.env = env;
    this.wal = wal;
    this.segmentBytes = segmentBytes;
    flushEntries = config.snapshotEntries();
    this.machine = machine;
    this.applying = applying;
    this.writer = writer;
    this.raft = raft;
    this.freed = freed;
    long start = recovery.start().last().index();
    history = new AppliedPositions(recovery.start());
    catchUp = new CatchUpWindow(config.catchUpEntries(), config.catchUpBytes(), start);
    memory = logMemory.add(raft, catchUp);
    flushedAt = applying.now().last().index();
    var applied = recovery.entries().subList(0, (int) (applying.reported() - start));
    long bytes = 0;
    for (var entry : applied) {
      bytes += entry.bytes();
    }
    keep(applied, bytes);
  }

  /// The entries of this group in memory.
  LogMemory.Group memory() {
    return memory;
  }

  /// The log restarts behind `mark`, with a durable state from another member.
  void restart(SnapshotMark mark) {
    writer.restart(mark);
    history.restart(mark);
    catchUp.restart(mark.last().index());
    memory.countApplied();
    replaced(mark.last().index());
  }

  /// The state was replaced by that of another member, durable up to `index`.
  void replaced(long index) {
    flushedAt = index;
  }

  /// The entries up to `index`, with a size of `bytes`, are applied.
  void applied(List<Entry> entries, long index, long bytes) {
    keep(entries, bytes);
    if (env.fault("replica/short-memory")) {
      catchUp.restart(index);
      raft.trim(index);
      memory.countApplied();
    }
    long begun = Math.max(flushedAt, machine.durableIndex());
    if (index - begun >= flushEntries || env.fault("replica/early-flush")) {
      flushedAt = index;
      machine.flush();
    }
  }

  private void keep(List<Entry> applied, long bytes) {
    history.add(applied);
    raft.trim(catchUp.add(applied, bytes));
    memory.countApplied();
  }

  /// Releases everything before `position` of the log.
  void trimUpTo(long position) {
    trimTo = position;
  }

  /// Returns whether a flush of the state is in progress, after which more can be released.
  boolean tick() {
    long applied = applying.reported();
    boolean pinned =
        wal.end() - writer.released() > PINNED_SEGMENTS * segmentBytes
            || writer.released() < trimTo;
    long durable = Math.min(machine.durableIndex(), applied);
    if (pinned && durable < applied && flushedAt < applied) {
      flushedAt = applied;
      machine.flush();
    }
    long upTo = pinned ? durable : Math.min(durable, catchUp.start());
    if (trimming || upTo < writer.trimmedTo()) {
      return pinned && durable < applied;
    }
    if (wal.segmentStart(writer.neededFrom(upTo)) > writer.released()) {
      trimming = true;
      env.reached(pinned ? "replica/pinned-log-trimmed" : "replica/log-trimmed");
      writer.trim(
          history.at(upTo),
          () -> {
            trimming = false;
            freed.run();
          });
    }
    history.forgetBefore(Math.min(upTo, writer.trimmedTo()));
    return pinned && durable < applied;
  }
}
