package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.BackupCoverage;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads each new backup of a schedule back, then prunes the target and lists its backups. Pruning
/// also runs each hour, since a full target completes no backup. On the loop.
final class TargetUpkeep {
  private static final int MAX_LISTED = 30;
  private static final int MAX_GAPS = 20;
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration RETRY = Duration.ofSeconds(10);

  private final RepositoryWorker worker;

  // Both have the oldest backup first.
  private final LinkedHashMap<String, TargetState.Listed> listed = new LinkedHashMap<>();
  private final LinkedHashMap<String, BackupCoverage> coverages = new LinkedHashMap<>();

  /// The entries that uploads have reported since the start of the last pruning.
  private final LinkedHashMap<String, Entry> uploaded = new LinkedHashMap<>();

  /// The clock for pruning.
  private final LongSupplier retentionMillis;

  /// Its last reading.
  private long prunableMillis;

  /// Gets the id of each deleted backup.
  private final Consumer<String> onPruned;

  /// The gaps between the backups, or null if they must be computed again. Until the first listing,
  /// they are those of the previous leader.
  private @Nullable List<BackupIndex.Gap> gaps;

  /// Whether the backups of the target have been listed.
  private boolean hasListed;

  /// The id of the backup that still has to be read back, or empty.
  private String unverified = "";

  /// The error of the last attempt, or empty.
  private String error = "";

  /// Whether the newest backup is damaged. Nothing is pruned until the next one.
  private boolean damaged;

  /// The time of the next attempt.
  private long dueNanos;

  /// Whether an attempt is running.
  private boolean busy;

  private boolean stopped;

  TargetUpkeep(
      RepositoryWorker worker,
      TargetState known,
      LongSupplier retentionMillis,
      Consumer<String> onPruned) {
    this.worker = worker;
    this.retentionMillis = retentionMillis;
    this.onPruned = onPruned;
    gaps = known.evidence().gaps();
    known.backups().forEach(each -> listed.put(each.id(), each));
    dueIn(Duration.ZERO);
  }

  /// A clock can tell a lasting step from two short ones only if it is read between them.
  void readClock() {
    prunableMillis = retentionMillis.getAsLong();
  }

  void verify(String id) {
    unverified = id;
    damaged = false;
    dueIn(Duration.ZERO);
  }

  void note(RepositoryDestination.State state) {
    var entry = new Entry(state.saved().id(), state.coverage(), state.saved().sizeBytes());
    uploaded.put(entry.id, entry);
    if (uploaded.size() > MAX_LISTED) {
      uploaded.pollFirstEntry();
    }
    note(entry);
  }

  private record Entry(String id, BackupCoverage coverage, long sizeBytes) {}

  private void note(Entry entry) {
    long from = entry.coverage.fromMillis();
    listed.put(
        entry.id,
        new TargetState.Listed(
            entry.id, from, Math.max(from, entry.coverage.savedMillis()), entry.sizeBytes));
    if (!entry.coverage.equals(coverages.put(entry.id, entry.coverage)) && hasListed) {
      gaps = null;
    }
    if (listed.size() > MAX_LISTED) {
      coverages.remove(listed.pollFirstEntry().getKey());
    }
  }

  /// The longest gaps of the listed backups, in order of time.
  List<BackupIndex.Gap> gaps() {
    if (gaps == null) {
      gaps =
          BackupCoverage.gapsInOrder(List.copyOf(coverages.values())).stream()
              .sorted(Comparator.comparingLong(gap -> gap.fromMillis() - gap.toMillis()))
              .limit(MAX_GAPS)
              .sorted(Comparator.comparingLong(BackupIndex.Gap::fromMillis))
              .toList();
    }
    return gaps;
  }

  /// @param ownership fails on the worker if the repository is not that of the cluster
  void sweep(Duration keep, Runnable ownership, boolean mayPrune) {
    if (busy
        || damaged
        || (!mayPrune && unverified.isEmpty())
        || worker.env().clock().nanos() - dueNanos < 0) {
      return;
    }
    busy = true;
    dueIn(PERIOD);
    var id = unverified;
    if (id.isEmpty()) {
      prune(keep, ownership);
      return;
    }
    Completion<Boolean> verified =
        Completion.of(
            _ -> {
              unverified = unverified.equals(id) ? "" : unverified;
              busy = false;
              dueIn(Duration.ZERO);
            },
            failure ->
                // The objects of a vanished target are not damaged.
                worker.run(
                    () -> {
                      ownership.run();
                      return true;
                    },
                    Completion.of(
                        _ -> {
                          damaged =
                              failure.code() == ErrorCode.BACKUP_DAMAGED && unverified.equals(id);
                          fail(failure);
                        },
                        this::fail)));
    worker.run(
        () -> ChainVerifier.ofFirstState(worker.repository(), id),
        verified.after(verifier -> worker.repeat(verifier::step, () -> !stopped, verified)));
  }

  private void prune(Duration keep, Runnable ownership) {
    long now = prunableMillis;
    uploaded.clear();
    worker.run(
        () -> {
          ownership.run();
          return BackupPruner.inSteps(worker.repository(), keep, now);
        },
        then(pruner ->
            worker.repeatSlowly(pruner::choose, () -> !stopped, then(_ -> delete(pruner, 0)))));
  }

  /// @param reported the number of deleted backups that are in the log
  private void delete(BackupPruner pruner, int reported) {
    if (stopped) {
      return;
    }
    worker.run(
        pruner::step,
        then(more -> {
          var deleted = pruner.deleted();
          deleted.stream().skip(reported).forEach(onPruned);
          if (more) {
            delete(pruner, deleted.size());
          } else {
            deleted.forEach(uploaded::remove);
            list(pruner.kept());
          }
        }));
  }

  private void list(List<String> ids) {
    var unread = new ArrayDeque<>(ids.subList(Math.max(0, ids.size() - MAX_LISTED), ids.size()));
    var entries = new ArrayList<Entry>();
    worker.repeatSlowly(
        () -> {
          Optional.ofNullable(unread.poll())
              .flatMap(worker.repository()::summaryIfIntact)
              .ifPresent(each ->
                  entries.add(new Entry(each.id(), each.coverage(), each.last().totalBytes())));
          return !unread.isEmpty();
        },
        () -> !stopped,
        then(_ -> listed(entries)));
  }

  private <T> Completion<T> then(Consumer<T> next) {
    return Completion.of(next, this::fail);
  }

  private void listed(List<Entry> backups) {
    worker.env().reached("backup/pruned");
    listed.clear();
    coverages.clear();
    backups.forEach(this::note);
    uploaded.values().forEach(this::note);
    hasListed = true;
    gaps = null;
    error = "";
    busy = false;
  }

  private void fail(ConcordException failure) {
    error = String.valueOf(failure.getMessage());
    busy = false;
    dueIn(failure.code() == ErrorCode.BACKUP_DAMAGED && unverified.isEmpty() ? PERIOD : RETRY);
  }

  private void dueIn(Duration delay) {
    dueNanos = worker.env().clock().nanos() + delay.toNanos();
  }

  List<TargetState.Listed> backups() {
    return List.copyOf(listed.values());
  }

  void clearError() {
    error = "";
  }

  String error() {
    return error;
  }

  boolean foundDamage() {
    return damaged;
  }

  void stop() {
    stopped = true;
  }
}
