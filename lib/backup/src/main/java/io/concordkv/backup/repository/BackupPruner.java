package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Deletes the backups that no time of the retained period needs, and interrupted ones after a day.
/// It keeps all backups from an open [fork][BackupForks] on.
///
/// The first index of a backup goes first and its marker last. So a listed backup is always whole,
/// and a later pruning completes an interrupted one.
public final class BackupPruner {
  private static final Duration LONGEST_SAVE = Duration.ofDays(1);

  private final Repository repository;
  private final List<String> expired = new ArrayList<>();
  private final ArrayDeque<String> backups = new ArrayDeque<>();
  private final ArrayDeque<String> objects = new ArrayDeque<>();

  /// Checks the backup that takes the place of the expired ones, before any deletion.
  private @Nullable ChainVerifier successor;

  /// Chooses the backups; it deletes nothing yet.
  public BackupPruner(Repository repository, Duration keep, long nowMillis) {
    this.repository = repository;
    var complete = repository.backups();
    long since = Math.max(0, nowMillis - keep.toMillis());
    // The time of the newest state before the period, in a backup with all keyspaces.
    long covered = -1;
    var covering = "";
    for (var id : complete.reversed()) {
      var summary =
          id.compareTo(Repository.idAt(since + 1)) < 0
              ? repository.summaryIfIntact(id).orElse(null)
              : null;
      if (covered >= 0 && (summary == null || summary.endMillis() <= covered)) {
        expired.addFirst(id);
      } else if (summary != null
          && summary.first().millis() <= since
          && summary.first().skipped().isEmpty()) {
        covering = id;
        covered = Math.min(since, summary.savedMillis());
      }
    }
    if (!expired.isEmpty()) {
      expired.removeIf(BackupForks.of(repository)::keeps);
    }
    successor = expired.isEmpty() ? null : ChainVerifier.ofFirstState(repository, covering);
    backups.addAll(expired);
    var old = Repository.idAt(Math.max(0, nowMillis - LONGEST_SAVE.toMillis()));
    repository.ids(Repository.STARTED).stream()
        .filter(id -> id.compareTo(old) < 0 && !complete.contains(id))
        .forEach(backups::add);
  }

  /// The complete backups that it deletes, oldest first.
  public List<String> expired() {
    return Collections.unmodifiableList(expired);
  }

  /// Checks or deletes one object. Returns false when none is left.
  public boolean step() {
    if (successor != null) {
      check(successor);
    } else if (!objects.isEmpty()) {
      repository.store.delete(objects.remove());
    } else if (!backups.isEmpty()) {
      var id = backups.remove();
      objects.add(IndexChain.Link.FIRST.name(id));
      objects.addAll(repository.remains(id));
    } else {
      return false;
    }
    return true;
  }

  private void check(ChainVerifier verifier) {
    try {
      successor = verifier.step() ? verifier : null;
    } catch (BackupException failed) {
      throw new BackupException(
          failed.kind(), "older backups are not pruned, because " + failed.reason());
    }
  }
}
