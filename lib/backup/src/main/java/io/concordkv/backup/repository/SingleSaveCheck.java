package io.concordkv.backup.repository;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Keeps the single backup of a clone, or of a cluster that has lost writes, out of a repository.
/// Only the thread of the repository may use it.
///
/// A single backup holds no [WriterLease], since it may run beside the schedule of its cluster.
/// Instead, the cluster must have the token of a running schedule, and the writes of the newest
/// backup. If a cluster has recorded that backup, it must be this cluster.
public final class SingleSaveCheck {
  private static final String RECORDED = "RECORDED";
  private static final Duration POLL = Duration.ofMillis(250);
  private static final String ADVICE =
      ". So this cluster is a clone, or it has lost writes. Give a clone another directory or prefix."
          + " Otherwise restore the lost writes, or accept their loss with --adopt";

  private final Supplier<List<Schedule>> schedules;
  private final Consumer<Duration> pause;
  private final Supplier<List<String>> recorded;

  /// The id of the repository's newest backup, or empty.
  private String newestId = "";

  /// The positions at which that backup ends.
  private ShardPositions newestCut = ShardPositions.NONE;

  /// The replicated state of a schedule of the saved cluster.
  ///
  /// @param token that of its lease
  /// @param backups the ids that it lists
  public record Schedule(long token, String location, List<String> backups) {}

  /// @param schedules blocks, and returns the state after all acknowledged changes
  /// @param recorded blocks, and returns the ids of the cluster's last single backups in all
  ///   repositories, after all acknowledged changes
  /// @param pause blocks for a time
  public SingleSaveCheck(
      Supplier<List<Schedule>> schedules,
      Supplier<List<String>> recorded,
      Consumer<Duration> pause) {
    this.recorded = recorded;
    this.schedules = schedules;
    this.pause = pause;
  }

  /// Notes in the repository that the cluster has recorded the backup `id`. A backup without this
  /// note proves nothing, since its command may have been killed before the record.
  public static void noteRecorded(Repository repository, String id) {
    var _ = repository.write(RECORDED, new ByteWriter().text(id).finish());
  }

  /// Also stores the records of the cluster with the backup, as evidence for [BackupForks].
  ///
  /// @param recorded the ids of the cluster's last single backups, with `id`
  public static void noteRecorded(Repository repository, String id, List<String> recorded) {
    noteRecorded(repository, id);
    new SaveRecords(recorded).store(repository, id);
  }

  /// Runs before the first base is read.
  void begin(Repository repository, HistoryIds ids) {
    requireNoOtherWriter(repository, ids.founding());
    // The cut is read now, because a schedule of this cluster may overtake the single backup.
    var backups = repository.ids(Repository.COMPLETE);
    var newest =
        backups.isEmpty()
            ? null
            : repository.summaryIfIntact(BackupOrder.of(repository).ids().getLast()).orElse(null);
    if (newest == null || !ids.isKnown()) {
      return;
    }
    var saved = newest.last().evidence().source().ids();
    if (saved.founding() == ids.founding()) {
      requireRecord(repository, newest.id());
    }
    if (saved.equals(ids)) {
      newestId = newest.id();
      newestCut = newest.last().cut();
    }
  }

  private void requireRecord(Repository repository, String newest) {
    if (recorded(repository).equals(newest) && new SaveRecords(recorded.get()).lack(newest)) {
      throw BackupException.refused(
          "another copy of this cluster has saved the backup %s in %s%s"
              .formatted(newest, repository.location(), ADVICE));
    }
  }

  /// The last single backup that a cluster has recorded, or empty if it is unknown.
  static String recorded(Repository repository) {
    try {
      var stored = repository.store.get(RECORDED, 0, BlockSeal.MAX_BYTES);
      return stored == null ? "" : repository.decode(RECORDED, stored, ByteReader::text);
    } catch (BackupException failed) {
      if (failed.kind() != BackupException.Kind.DAMAGED) {
        throw failed;
      }
      return "";
    }
  }

  /// Waits for one renewal if the cluster lacks the token, since its own schedule may just be
  /// starting or ending.
  private void requireNoOtherWriter(Repository repository, long founding) {
    var first = WriterLease.read(repository);
    var holder = first;
    for (long waited = 0; first != null && holder != null; waited += POLL.toMillis()) {
      long token = holder.founding() == founding ? tokenFor(repository, holder) : Long.MAX_VALUE;
      boolean hasToken = token >= WriterLease.LEAST_TOKEN;
      if (token >= holder.token() || (!hasToken && holder.periodMillis() == 0)) {
        return;
      } else if (waited >= first.periodMillis() + WriterLease.SLACK_MILLIS) {
        if (hasToken || holder.token() != first.token()) {
          throw BackupException.refused(
              "another copy of this cluster is the writer of " + repository.location() + ADVICE);
        }
        return;
      }
      pause.accept(POLL);
      holder = WriterLease.read(repository);
    }
  }

  /// The token of the cluster for this repository, whose path may differ between machines. It is 0
  /// if there is none.
  private long tokenFor(Repository repository, WriterLease.Holder holder) {
    return schedules.get().stream()
        .filter(each ->
            each.location.equals(repository.location())
                || holder.backup().isEmpty()
                || each.backups.contains(holder.backup()))
        .mapToLong(Schedule::token)
        .max()
        .orElse(0);
  }

  void requireNoLoss(Repository repository, ShardPositions cut) {
    if (cut.byShard().keySet().stream().anyMatch(shard -> cut.of(shard) < newestCut.of(shard))) {
      throw BackupException.refused(
          "the backup %s in %s has writes that this cluster lacks%s"
              .formatted(newestId, repository.location(), ADVICE));
    }
  }
}
