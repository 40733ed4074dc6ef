package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Deletes the backups that no time of the retained period needs, and interrupted ones after a day.
/// It keeps all backups from an open [fork][BackupForks] on.
///
/// The first index of a backup goes first and its marker last. So a listed backup is always whole,
/// and a later pruning completes an interrupted one.
public final class BackupPruner {
  private static final Duration LONGEST_SAVE = Duration.ofDays(1);

  private final Repository repository;
  private final ExpiredBackups expired;
  private final long nowMillis;
  private final ArrayDeque<String> backups = new ArrayDeque<>();
  private final ArrayDeque<String> objects = new ArrayDeque<>();

  /// The backup that is being deleted, or empty if there is none.
  private String current = "";

  /// Its objects from all listings so far. A listing may be cut, or have deleted objects.
  private final Set<String> seen = new HashSet<>();

  /// Checks the backup that takes the place of the expired ones, before any deletion.
  private @Nullable ChainVerifier successor;

  /// Whether the expired backups have been determined.
  private boolean chosen;

  /// The number of those that are deleted.
  private int deleted;

  /// Chooses the backups; it deletes nothing yet.
  public BackupPruner(Repository repository, Duration keep, long nowMillis) {
    this(repository, new ExpiredBackups(repository, keep, nowMillis), nowMillis);
    while (choose()) {
      // Each step reads one backup.
    }
  }

  private BackupPruner(Repository repository, ExpiredBackups expired, long nowMillis) {
    this.repository = repository;
    this.expired = expired;
    this.nowMillis = nowMillis;
  }

  /// A pruner that deletes nothing until [#choose] has returned false.
  public static BackupPruner inSteps(Repository repository, Duration keep, long nowMillis) {
    return new BackupPruner(repository, new ExpiredBackups(repository, keep, nowMillis), nowMillis);
  }

  /// Does one short step of the choice. Returns false when it is complete.
  public boolean choose() {
    if (!chosen && !expired.step()) {
      chosen = true;
      plan();
    }
    return !chosen;
  }

  /// The complete backups that stay, oldest first.
  public List<String> kept() {
    return expired.order.ids().stream().filter(id -> !expired.ids.contains(id)).toList();
  }

  /// The expired backups that are no longer listed, oldest first.
  public List<String> deleted() {
    return expired().subList(0, deleted);
  }

  private void plan() {
    var complete = repository.backups();
    successor =
        expired.ids.isEmpty() ? null : ChainVerifier.ofFirstState(repository, expired.covering);
    backups.addAll(expired.ids);
    var old = Repository.idAt(Math.max(0, nowMillis - LONGEST_SAVE.toMillis()));
    repository.ids(Repository.STARTED).stream()
        .filter(id -> id.compareTo(old) < 0 && !complete.contains(id))
        .forEach(backups::add);
  }

  /// The complete backups that it deletes, oldest first.
  public List<String> expired() {
    return Collections.unmodifiableList(expired.ids);
  }

  /// Checks or deletes one object. Returns false when none is left.
  public boolean step() {
    if (successor != null) {
      check(successor);
    } else if (!objects.isEmpty()) {
      var name = objects.remove();
      repository.store.delete(name);
      if (deleted < expired.ids.size()
          && name.equals(IndexChain.Link.FIRST.name(expired.ids.get(deleted)))) {
        deleted++;
      }
    } else if (!current.isEmpty()) {
      listRemains();
    } else if (!backups.isEmpty() && hasCompleted(backups.getFirst())) {
      backups.remove();
    } else if (!backups.isEmpty()) {
      current = backups.remove();
      objects.add(IndexChain.Link.FIRST.name(current));
    } else {
      return false;
    }
    return true;
  }

  /// The marker goes only after a listing without further objects.
  private void listRemains() {
    repository.store.list(current).stream().filter(seen::add).forEach(objects::add);
    if (objects.isEmpty()) {
      objects.addAll(Repository.markers(current));
      current = "";
      seen.clear();
    }
  }

  /// A running backup looks interrupted if the clock was behind at its start.
  private boolean hasCompleted(String id) {
    return !expired.ids.contains(id) && repository.isComplete(id);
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
