package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositorySink;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.Completion;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;

/// Reads each new backup of a schedule back, then prunes the target and lists its backups. Pruning
/// also runs each hour, since a full target completes no backup. On the loop.
final class TargetUpkeep {
  private static final int MAX_LISTED = 30;
  private static final Duration PERIOD = Duration.ofHours(1);
  private static final Duration RETRY = Duration.ofSeconds(10);

  private final RepositoryWorker worker;
  private final TreeMap<String, TargetState.Listed> listed = new TreeMap<>();
  private String unverified = "";
  private String error = "";

  /// Whether the newest backup is damaged. Nothing is pruned until the next one.
  private boolean damaged;

  private long dueNanos;
  private boolean busy;
  private boolean stopped;

  TargetUpkeep(RepositoryWorker worker, List<TargetState.Listed> known) {
    this.worker = worker;
    known.forEach(each -> listed.put(each.id(), each));
    dueIn(Duration.ZERO);
  }

  void verify(String id) {
    unverified = id;
    damaged = false;
    dueIn(Duration.ZERO);
  }

  void note(RepositorySink.Saved saved) {
    var old = listed.get(saved.id());
    listed.put(
        saved.id(),
        new TargetState.Listed(
            saved.id(),
            old == null ? saved.millis() : old.fromMillis(),
            saved.millis(),
            saved.sizeBytes()));
    if (listed.size() > MAX_LISTED) {
      listed.pollFirstEntry();
    }
  }

  void sweep(Duration keep) {
    if (busy || damaged || worker.env().clock().nanos() - dueNanos < 0) {
      return;
    }
    busy = true;
    dueIn(PERIOD);
    var id = unverified;
    if (id.isEmpty()) {
      prune(keep);
      return;
    }
    Completion<Boolean> verified =
        Completion.of(
            _ -> {
              unverified = unverified.equals(id) ? "" : unverified;
              busy = false;
              dueIn(Duration.ZERO);
            },
            failure -> {
              damaged = failure.code() == ErrorCode.BACKUP_DAMAGED && unverified.equals(id);
              fail(failure);
            });
    worker.run(
        () -> ChainVerifier.ofFirstState(worker.repository(), id),
        verified.after(verifier -> worker.repeat(verifier::step, () -> !stopped, verified)));
  }

  private void prune(Duration keep) {
    long now = worker.env().clock().wall().toEpochMilli();
    Completion<Boolean> pruned =
        Completion.of(
            _ -> worker.run(this::list, Completion.of(this::listed, this::fail)), this::fail);
    worker.run(
        () -> new BackupPruner(worker.repository(), keep, now),
        pruned.after(pruner -> worker.repeat(pruner::step, () -> !stopped, pruned)));
  }

  private List<TargetState.Listed> list() {
    return worker.repository().backups().reversed().stream()
        .limit(MAX_LISTED)
        .flatMap(id -> worker.repository().summaryIfIntact(id).stream())
        .map(each ->
            new TargetState.Listed(
                each.id(), each.first().millis(), each.last().millis(), each.last().totalBytes()))
        .toList();
  }

  private void listed(List<TargetState.Listed> backups) {
    worker.env().reached("backup/pruned");
    listed.clear();
    backups.forEach(each -> listed.put(each.id(), each));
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
