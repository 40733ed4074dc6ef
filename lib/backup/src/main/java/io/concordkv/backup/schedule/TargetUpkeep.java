package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositorySink;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.Completion;
import io.concordkv.backup.repository.BackupCoverage;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads each new backup of a schedule back, then prunes the target and lists its backups. Pruning
/// also runs each hour, since a full target completes no backup. On the loop.
final class TargetUpkeep {
  private static final int MAX_LISTED = 30;
  private static final int MAX_GAPS = 20;
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration RETRY = Duration.ofSeconds(10);

  private final RepositoryWorker worker;
  private final TreeMap<String, TargetState.Listed> listed = new TreeMap<>();
  private final TreeMap<String, BackupCoverage> coverages = new TreeMap<>();

  /// Until the first listing those of the previous leader; null: to be computed.
  private @Nullable List<BackupIndex.Gap> gaps;

  private boolean hasListed;

  private String unverified = "";
  private String error = "";

  /// Whether the newest backup is damaged. Nothing is pruned until the next one.
  private boolean damaged;

  private long dueNanos;
  private boolean busy;
  private boolean stopped;

  TargetUpkeep(RepositoryWorker worker, TargetState known) {
    this.worker = worker;
    gaps = known.evidence().gaps();
    known.backups().forEach(each -> listed.put(each.id(), each));
    dueIn(Duration.ZERO);
  }

  void verify(String id) {
    unverified = id;
    damaged = false;
    dueIn(Duration.ZERO);
  }

  void note(RepositorySink.State state) {
    note(new Entry(state.saved().id(), state.coverage(), state.saved().sizeBytes()));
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
          BackupCoverage.gapsOf(List.copyOf(coverages.values())).stream()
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
    long now = worker.env().clock().wall().toEpochMilli();
    Completion<Boolean> pruned =
        Completion.of(
            _ -> worker.run(this::list, Completion.of(this::listed, this::fail)), this::fail);
    worker.run(
        () -> {
          ownership.run();
          return new BackupPruner(worker.repository(), keep, now);
        },
        pruned.after(pruner -> worker.repeat(pruner::step, () -> !stopped, pruned)));
  }

  private List<Entry> list() {
    return worker.repository().backups().reversed().stream()
        .limit(MAX_LISTED)
        .flatMap(id -> worker.repository().summaryIfIntact(id).stream())
        .map(each -> new Entry(each.id(), each.coverage(), each.last().totalBytes()))
        .toList();
  }

  private void listed(List<Entry> backups) {
    worker.env().reached("backup/pruned");
    listed.clear();
    coverages.clear();
    backups.forEach(this::note);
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
