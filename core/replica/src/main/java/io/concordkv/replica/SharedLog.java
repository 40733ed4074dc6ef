package io.concordkv.replica;

import io.concordkv.base.Check;
import io.concordkv.base.env.Env;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalScrub;
import io.concordkv.storage.wal.WalTail;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The write-ahead log that all groups of a [ReplicaHost] share: the recovery of each group from
/// it, its damage and repair, and the deletion of its segments. On the loop.
///
/// A segment is deleted only when no group needs it. A group that has records but is not started
/// needs all segments.
public final class SharedLog {
  private static final Duration LEFTOVER_DELAY = Duration.ofSeconds(1);

  final Wal wal;
  private final HostConfig config;
  private final ReplicaTombstones tombstones = new ReplicaTombstones();

  /// The records that were read at the start, for the groups that are not started yet.
  private final RecoveredLogs logs;

  /// The groups with records in the log, started or not.
  private final TreeSet<Long> known;

  /// The groups with a running replica.
  private final TreeSet<Long> started = new TreeSet<>();

  /// The log position before which all records have to go, even if followers need them. It never
  /// decreases.
  private long trimTo;

  /// Whether the unstarted groups have been marked as suspect after a lost end of the log.
  private boolean lossStored;

  /// Whether the deletion of segments is suspended; see [#keepSegments].
  private boolean keepsSegments;

  /// Whether a group has released records since the last attempt to delete segments.
  private boolean freed;

  /// The end of the log at the last tick.
  private long lastEnd;

  /// The number of ticks since that end has changed.
  private long quietTicks;

  /// Opens and reads the log. Blocks.
  SharedLog(Env env, HostConfig config) {
    this.config = config;
    logs = new RecoveredLogs(env, config, tombstones);
    wal = Wal.openAt(env, config.directory(), config.wal(), logs::replay, logs::damaged);
    known = new TreeSet<>(logs.groups());
  }

  /// The state of the log's end when it was opened.
  public WalTail tail() {
    return wal.tail();
  }

  /// The unreadable parts of the log. Groups that started nevertheless do not need them, or get the
  /// entries from other members.
  public List<WalDamage> damages() {
    return logs.damages();
  }

  /// Checks the complete segments of the log.
  public WalScrub scrub() {
    return wal.scrub();
  }

  /// The duration of recent writes to the disk; see [Wal#writeNanos].
  public long writeNanos() {
    return wal.writeNanos();
  }

  /// Reports to `overwritten` each segment that another program has overwritten; see [Wal#verify].
  public void verify(Consumer<String> overwritten) {
    wal.verify(overwritten);
  }

  /// Whether [ReplicaHost#halt] has stopped all writes.
  public boolean isHalted() {
    return wal.isHalted();
  }

  /// Whether `damage` is in a part of the log that still exists.
  public boolean holds(WalDamage damage) {
    return wal.has(damage);
  }

  /// Removes a damaged part of the log: makes the state of every group durable, and trims the log
  /// beyond the damage, even if followers still need the entries.
  public void trimDamaged(WalDamage damage) {
    trimTo = Math.max(trimTo, damage.to());
  }

  /// Trims all complete segments, even if followers still need their entries.
  public void trimSegments() {
    trimTo = Math.max(trimTo, wal.segmentStart(wal.end()));
  }

  /// Whether segments are about to be deleted.
  public boolean isTrimming() {
    return trimmingDamage() || wal.isTrimming();
  }

  /// Whether the removal of a damaged part is in progress.
  public boolean trimmingDamage() {
    return wal.start() < trimTo;
  }

  /// Declares that `group` and all later groups were created after the log was opened, so its
  /// damage does not concern them. From now on, an earlier group without records starts as a
  /// suspect member after any damage, as after a lost end of the log.
  public void intactFrom(long group) {
    logs.intactFrom(group);
  }

  /// Declares that the log may have lost all records of some groups before this start. A group
  /// without records then starts as a suspect member, unless [#intactFrom] excludes it.
  public void assumeLostGroups() {
    logs.assumeLostGroups();
  }

  /// While `kept`, no segment is deleted, so the next start finds the same damage.
  public void keepSegments(boolean kept) {
    freed |= keepsSegments;
    keepsSegments = kept;
  }

  /// Whether the log has records of `group`.
  public boolean has(long group) {
    return known.contains(group);
  }

  /// The groups with records in the log whose replica is not started.
  public List<Long> unstarted() {
    return logs.groups();
  }

  /// Whether `group`, which is not started yet, has other voters that can send their state.
  public boolean mayRenew(long group) {
    return logs.hasOtherVoters(group);
  }

  /// The term in which the last replica of `group` was removed from this node, or 0 if none was.
  public long removedIn(long group) {
    return tombstones.term(group);
  }

  /// Drops the tombstones of the groups that `gone` accepts: they no longer exist anywhere.
  public void forgetRemoved(LongPredicate gone) {
    tombstones.forget(gone);
  }

  /// Prepares to append the configuration `next` to the log of a group, and to mark all entries as
  /// committed, without a quorum. Use it only after the permanent loss of the quorum. Entries that
  /// only the lost members had are lost. If those members return, the group has two different
  /// histories. Call it instead of [ReplicaHost#start]. The only voter of a group also continues
  /// without a lost end of its log.
  ///
  /// Returns the action that appends the records and returns the group's entries; [#sync] makes
  /// them durable. Returns null if the replica lacks its state, or is no member at the end of its
  /// log.
  ///
  /// @param skipped the number of terms to leave out
  public @Nullable Supplier<List<Entry>> prepareForce(
      ReplicaConfig config, SnapshotMark applied, ConfigurationEntry next, long skipped) {
    var found = recovery(config, applied, true);
    if (!found.isUsableBy(this.config.node())) {
      return null;
    }
    var forced = found.force(next, skipped);
    return () -> {
      forced.repair().forEach(record -> wal.append(record.encode(config.group())));
      return forced.entries();
    };
  }

  /// Runs `then` after all records so far are durable.
  public void sync(Runnable then) {
    wal.sync(wal.end(), then);
  }

  /// Creates a log behind `mark` for a group without one whose state exists. Call it instead of
  /// [ReplicaHost#start]; `then` runs after the log is durable.
  public void found(long group, SnapshotMark mark, Runnable then) {
    Check.that(!has(group), "a group is founded once");
    ReplicaRecovery.founding(mark).forEach(record -> wal.append(record.encode(group)));
    wal.sync(wal.end(), then);
  }

  /// Returns the state with which the replica of a group starts. Once per group.
  ReplicaRecovery start(ReplicaConfig config, SnapshotMark applied) {
    var recovery = recovery(config, applied, false);
    known.add(config.group());
    started.add(config.group());
    return recovery;
  }

  /// Makes the records of `group` void, and runs `then` after this is durable.
  void remove(long group, long term, Runnable then) {
    logs.remove(group, term, wal.end());
    known.remove(group);
    started.remove(group);
    freed = true;
    storeLoss();
    wal.append(new LogRecord.Removed(term, false).encode(group));
    wal.sync(wal.end(), then);
  }

  private ReplicaRecovery recovery(ReplicaConfig config, SnapshotMark applied, boolean forced) {
    Check.that(!started.contains(config.group()), "a group is started once");
    Check.that(config.raft().id() == this.config.node(), "a member is known by its node's id");
    var recovery = logs.take(config, applied, wal.tail(), forced);
    if (recovery.suspect()) {
      // A part of the repair alone would look like the log of a trusted member.
      wal.joinUntilSync();
    }
    storeLoss();
    return recovery;
  }

  /// Marks the groups that are not started as suspect if the end of the log was lost. The log
  /// reports that loss only until its first write, and these groups may start after the next crash.
  private void storeLoss() {
    if (wal.tail() == WalTail.LOST && !lossStored) {
      lossStored = true;
      wal.joinUntilSync();
      logs.groups().forEach(group -> wal.append(new LogRecord.Suspect(true).encode(group)));
    }
  }

  /// Notes that a replica no longer needs some of its records.
  void released() {
    freed = true;
  }

  /// Makes the replicas release the records in a damaged part that is being removed.
  void releaseDamaged(Collection<Replica> replicas) {
    if (trimmingDamage()) {
      replicas.forEach(replica -> replica.trimUpTo(trimTo));
    }
  }

  /// Deletes the segments that none of the `replicas` needs.
  void trim(Collection<Replica> replicas) {
    if (!freed) {
      return;
    }
    freed = false;
    if (keepsSegments || !logs.isEmpty() || replicas.isEmpty()) {
      return;
    }
    long to = replicas.stream().mapToLong(Replica::released).min().orElseThrow();
    if (tombstones.moveBehind(wal.segmentStart(to), wal)) {
      wal.sync(wal.end(), () -> wal.trim(to));
    } else {
      wal.trim(to);
    }
  }

  /// The commit index is written without its own sync and becomes durable with the next one. After
  /// [#LEFTOVER_DELAY] without writes it is synced anyway, so that a restart or a tool that reads
  /// the log knows the committed entries.
  ///
  /// @param ticks the number of ticks since the last call
  void syncLeftovers(int ticks) {
    quietTicks = wal.end() == lastEnd ? quietTicks + ticks : 0;
    lastEnd = wal.end();
    if (wal.durable() < wal.end()
        && quietTicks * config.tick().toNanos() >= LEFTOVER_DELAY.toNanos()) {
      wal.sync(wal.end(), () -> {});
    }
  }
}
