package io.concordkv.replica;

import io.concordkv.raft.Message;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.storage.wal.Wal;
import java.time.Duration;

/// Measures how long the log and the state machine of a replica have made no progress, and keeps a
/// stalled replica out of the way of its group. On the loop.
///
/// It counts ticks, so a pause of the whole process is no stall.
public final class ReplicaProgress {
  /// After this many election timeouts, a stalled log takes no more input.
  private static final int GIVE_UP_TIMEOUTS = 10;

  private final RaftNode raft;
  private final Wal wal;
  private final StateMachine machine;
  private final EntryApplier applying;
  private final UnsyncedOutputs unsynced;
  private final Duration tick;
  private final int electionTicks;

  /// The number of completed syncs at the previous tick.
  private long seenSyncs;

  /// The applied index at the previous tick.
  private long seenIndex;

  /// The ticks in which a write has waited and no sync has completed.
  private int logTicks;

  /// The ticks in which the state machine has been busy without progress.
  private int applyTicks;

  /// The ticks in which the log has had unapplied entries and the applied index has not moved.
  private int entryTicks;

  /// The ticks in which such entries have waited neither for the disk nor for the state machine,
  /// and so for a quorum.
  private int commitTicks;

  ReplicaProgress(
      RaftNode raft,
      Wal wal,
      StateMachine machine,
      EntryApplier applying,
      UnsyncedOutputs unsynced,
      Duration tick,
      int electionTicks) {
    this.raft = raft;
    this.wal = wal;
    this.machine = machine;
    this.applying = applying;
    this.unsynced = unsynced;
    this.tick = tick;
    this.electionTicks = electionTicks;
  }

  void tick(int count) {
    long index = machine.applied().last().index();
    logTicks = waited(logTicks, count, !unsynced.isEmpty() && unsynced.syncs() == seenSyncs);
    applyTicks = waited(applyTicks, count, applying.busy() && index == seenIndex);
    entryTicks = waited(entryTicks, count, raft.lastIndex() > index && index == seenIndex);
    commitTicks = waited(commitTicks, count, entryTicks > 0 && applying.isIdle() && logTicks == 0);
    seenSyncs = unsynced.syncs();
    seenIndex = index;
    raft.stalled(wal.isHalted() ? Integer.MAX_VALUE : Math.max(logTicks, applyTicks));
  }

  private static int waited(int ticks, int more, boolean waits) {
    return waits ? Math.clamp((long) ticks + more, 0, Integer.MAX_VALUE) : 0;
  }

  /// Whether Raft may get `message`. A dropped message is like one that the network has lost.
  boolean admits(Message message, boolean leads, long term) {
    return switch (message) {
      case Message.TimeoutNow _ -> !isLate();
      case Message.Append append when !append.entries().isEmpty() && wal.overloaded() -> false;
      case Message.ReadIndexReply _ -> true;
      case Message.Heartbeat _ when message.term() == term -> true;
      // Their replies would pile up behind the sync.
      default -> leads || takesInput();
    };
  }

  boolean takesInput() {
    return !wal.isHalted() && logTicks < GIVE_UP_TIMEOUTS * electionTicks;
  }

  /// Whether this member would be no better as the leader than one that stalls.
  private boolean isLate() {
    return wal.isHalted()
        || applyTicks >= electionTicks
        || wal.writeNanos() >= tick.toNanos() * electionTicks;
  }

  /// The time for which the state machine has had committed entries, and has applied none.
  public Duration applyWait() {
    return tick.multipliedBy(applyTicks);
  }

  /// The part of [#entryWait] in which this replica had nothing to store or to apply.
  public Duration commitWait() {
    return tick.multipliedBy(commitTicks);
  }

  /// The time for which the log has had entries that are not applied, and none was applied.
  public Duration entryWait() {
    return tick.multipliedBy(entryTicks);
  }

  /// On the leader: whether `follower` has recently taken an election timeout to store entries.
  public boolean isSlow(long follower) {
    return raft.isSlow(follower);
  }
}
