package io.concordkv.backup.repository;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Deletes the backups that no time of the retained period needs, and interrupted ones after a day.
///
/// The first index of a backup goes first and its marker last. So a listed backup is always whole,
/// and a later pruning completes an interrupted one.
public final class BackupPruner {
  private static final Duration LONGEST_SAVE = Duration.ofDays(1);

  private final Repository repository;
  private final List<String> expired = new ArrayList<>();
  private final ArrayDeque<String> backups = new ArrayDeque<>();
  private final ArrayDeque<String> objects = new ArrayDeque<>();

  /// Chooses the backups; it deletes nothing yet.
  public BackupPruner(Repository repository, Duration keep, long nowMillis) {
    this.repository = repository;
    var complete = repository.backups();
    long since = Math.max(0, nowMillis - keep.toMillis());
    // The time of the newest state before the period, in a backup with all keyspaces.
    long covered = -1;
    for (var id : complete.reversed()) {
      var summary =
          id.compareTo(Repository.idAt(since + 1)) < 0
              ? repository.summaryIfIntact(id).orElse(null)
              : null;
      if (covered >= 0 && (summary == null || summary.last().millis() <= covered)) {
        expired.addFirst(id);
      } else if (summary != null
          && summary.first().millis() <= since
          && summary.first().skipped().isEmpty()) {
        covered = Math.min(since, summary.last().millis());
      }
    }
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

  /// Deletes one object. Returns false when none is left.
  public boolean step() {
    if (!objects.isEmpty()) {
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
}
