package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.memory.ReplayLimit;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.storage.wal.WalTail;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// The logs of the groups that are not started yet, as read from the shared log. It decides which
/// groups a damaged part of that log concerns.
final class RecoveredLogs {
  private final Env env;
  private final HostConfig host;
  private final ReplicaTombstones tombstones;
  private final ReplayLimit replayLimit;
  private final TreeMap<Long, GroupLog> logs = new TreeMap<>();
  private final List<WalDamage> damages = new ArrayList<>();

  /// The position in the shared log after the last record that was read.
  private long replayed;

  /// The first group that has certainly lost no records, or 0 if it is not known yet.
  private long firstIntact;

  /// Whether an earlier start may have lost all records of a group.
  private boolean incomplete;

  RecoveredLogs(Env env, HostConfig host, ReplicaTombstones tombstones) {
    this.env = env;
    this.host = host;
    this.tombstones = tombstones;
    replayLimit = new ReplayLimit(env, host.durableIndex());
  }

  void replay(WalRecord record, long end) {
    var decoded = LogRecord.decode(record);
    if (decoded instanceof LogRecord.Removed(var term, var copy)) {
      if (copy) {
        tombstones.addCopy(record.group(), term, replayed);
      } else {
        remove(record.group(), term, replayed);
      }
    } else {
      var log = logs.computeIfAbsent(record.group(), this::newLog);
      log.add(log.withoutCommands(decoded, replayLimit.skippedUpTo(record)), replayed);
    }
    replayed = end;
  }

  private GroupLog newLog(long group) {
    var log = new GroupLog(group);
    damages.subList(tombstones.damages(group), damages.size()).forEach(log::damaged);
    return log;
  }

  void damaged(WalDamage damage) {
    damages.add(damage);
    logs.values().forEach(log -> log.damaged(damage));
  }

  List<WalDamage> damages() {
    return List.copyOf(damages);
  }

  List<Long> groups() {
    return List.copyOf(logs.keySet());
  }

  boolean isEmpty() {
    return logs.isEmpty();
  }

  boolean hasOtherVoters(long group) {
    var log = logs.get(group);
    return log != null && log.startsWithOtherVoters(host.node());
  }

  /// Declares that `group` and all later groups were created after the log was opened, so its
  /// damage does not concern them.
  void intactFrom(long group) {
    firstIntact = group;
  }

  /// Declares that the log may have lost all records of some groups before this start.
  void assumeLostGroups() {
    incomplete = true;
  }

  /// Replaces the log of `group` by a tombstone, whose record is at or behind `position`.
  void remove(long group, long term, long position) {
    logs.remove(group);
    tombstones.add(group, term, position, damages.size());
  }

  /// Hands out the log of a group, made consistent with its state at `applied`.
  ///
  /// @param forced whether the operator accepts the loss of the end of the log
  ReplicaRecovery take(ReplicaConfig config, SnapshotMark applied, WalTail tail, boolean forced) {
    long group = config.group();
    if (tombstones.term(group) > 0 && !logs.containsKey(group)) {
      return ReplicaRecovery.returning(tombstones.term(group));
    }
    var log = logs.remove(group);
    boolean lost = tail == WalTail.LOST || (log == null && incomplete);
    if (log == null && firstIntact > 0) {
      lost = group < firstIntact && (lost || !damages.isEmpty());
    } else if (log == null && !damages.isEmpty()) {
      log = newLog(group);
    }
    return ReplicaRecovery.of(
        config.raft().id(),
        config.bootstrap(),
        log,
        applied,
        lost,
        forced,
        env.files().describe(host.directory()));
  }
}
