package io.concordkv.backup.repository;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/// Searches a repository for [forks][BackupForks] in short steps, so that uploads can run between
/// them. Only the thread of the repository may use it. Internal.
///
/// A step lists one backup, or compares one branch with its predecessors. Only a summary of each
/// branch stays in memory. A [repeated][#again] scan reuses those of finished backups.
public final class ForkScan {
  /// Bounds the work for backups without a common time.
  private static final int COMPARED_PREDECESSORS = 100;

  /// The newest backups may still grow, so each scan lists them.
  private static final int GROWING_BACKUPS = 2;

  private final Repository repository;
  private final BackupOrder order;
  private final BackupForks found = new BackupForks();

  /// The branches that an earlier scan has compared with each other, by backup.
  private final TreeMap<String, BackupBranch> reused = new TreeMap<>();

  /// The part in which each reused backup was compared. Empty if one scan has compared them all.
  private final TreeMap<String, String> parts = new TreeMap<>();

  /// The backups to scan. The list may grow until the order is complete.
  private final List<String> ids;

  private final List<BackupBranch> byTime = new ArrayList<>();

  /// The index of the backup that is read again although an earlier scan knows it.
  private int round;

  /// The number of backups that are read so far.
  private int listed;

  /// The number of backups that are compared so far.
  private int compared;

  public ForkScan(Repository repository) {
    this(repository, new BackupOrder(repository));
  }

  ForkScan(Repository repository, BackupOrder order) {
    this(repository, order, order.ids());
  }

  private ForkScan(Repository repository, BackupOrder order, List<String> ids) {
    this.repository = repository;
    this.order = order;
    this.ids = ids;
  }

  /// Scans [parts][Repository#inParts] of the repository. Returns the scan that joins them.
  static ForkScan inParts(Repository repository) {
    var whole = new ForkScan(repository, BackupOrder.of(repository));
    for (var part :
        repository.inParts(
            whole.ids, (reader, ids) -> new ForkScan(reader, whole.order, ids).finish())) {
      whole.reuse(part);
      part.ordered.forEach(each -> whole.parts.put(each.backup, part.ordered.getFirst().backup));
    }
    return whole;
  }

  private void reuse(BackupForks earlier) {
    earlier.ordered.stream()
        .filter(each -> !earlier.concerns(each.backup))
        .forEach(each -> reused.put(each.backup, each));
  }

  /// The scan after this complete one. A second writer may extend any backup, so it also lists one
  /// finished backup, in rotation.
  ///
  /// @param current the backup that receives uploads
  public ForkScan again(String current) {
    boolean same = new TreeSet<>(ids).equals(new TreeSet<>(repository.backups()));
    var next = same ? new ForkScan(repository, order) : new ForkScan(repository);
    next.round = (round + 1) % Math.max(1, ids.size());
    next.reuse(found);
    ids.reversed().stream().limit(GROWING_BACKUPS).forEach(next.reused::remove);
    ids.stream().skip(round).limit(1).forEach(next.reused::remove);
    next.reused.remove(current);
    return next;
  }

  /// Returns false when the scan is complete.
  public boolean step() {
    if (order.step()) {
      return true;
    }
    while (listed < ids.size()) {
      var id = ids.get(listed++);
      var known = reused.get(id);
      var branches =
          known != null
              ? List.of(known)
              : BackupForks.ifReadable(
                  () -> found.branchesOf(repository, id, repository.chain(id)),
                  List.<BackupBranch>of());
      found.add(id, branches);
      byTime.addAll(branches);
      if (known == null) {
        branches.forEach(BackupBranch::release);
        return true;
      }
    }
    if (compared == 0) {
      byTime.sort(Comparator.comparingLong(BackupBranch::fromMillis));
    }
    if (compared < byTime.size()) {
      compare(compared++);
      return true;
    }
    byTime.forEach(BackupBranch::release);
    return false;
  }

  private void compare(int number) {
    var later = byTime.get(number);
    boolean known = !later.adopts && reused.containsKey(later.backup);
    // Only a single backup needs the indexes of all near predecessors.
    boolean singles = byTime.stream().anyMatch(BackupBranch::isSingle);
    for (int i = 0; i < number; i++) {
      var earlier = byTime.get(i);
      boolean near = number - i <= COMPARED_PREDECESSORS;
      if (!known
          || !reused.containsKey(earlier.backup)
          || !Objects.equals(parts.get(earlier.backup), parts.get(later.backup))) {
        found.compareBackups(earlier, later, near);
      }
      if (!near || !singles) {
        earlier.release();
      }
    }
  }

  /// Runs the remaining steps.
  public BackupForks finish() {
    while (step()) {
      // Each step lists or compares one backup.
    }
    return found;
  }
}
