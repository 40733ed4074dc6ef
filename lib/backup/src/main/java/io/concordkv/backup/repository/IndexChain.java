package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The indexes of a backup, found by their names alone.
///
/// A *run* is the work of one writer without a failure. An old and a new leader may continue the
/// same index, so the indexes form a tree. Each path is a valid backup. The longest one through the
/// index of the newest [Receipt] counts, unless [BackupForks] finds that the paths disagree.
///
/// @param links from the first index on
/// @param broken whether a later index or a receipt names a missing index
/// @param receipts oldest first
/// @param levels the indexes of all paths, by their number
/// @param names all known objects of the backup; empty for a chosen branch
/// @param missingEnd a sign of objects after the last index, or empty if there is none
record IndexChain(
    List<Link> links,
    boolean broken,
    List<Receipt> receipts,
    List<List<Link>> levels,
    List<String> names,
    String missingEnd) {
  /// The run that writes the first index.
  static final String FIRST_RUN = "0";

  private static final Pattern NAME = Pattern.compile("[^/]+/index-(\\d{9})-(\\w+)-(\\w+)");

  /// @param number 0 for the first index
  /// @param previousRun the run of its predecessor
  record Link(int number, String run, String previousRun) {
    static final Link FIRST = new Link(0, FIRST_RUN, "");

    String name(String backup) {
      return number == 0
          ? Repository.COMPLETE + "/" + backup
          : String.format(Locale.ROOT, "%s/index-%09d-%s-%s", backup, number, run, previousRun);
    }

    /// The name of the path that ends here, for `--backup`.
    String branch(String backup) {
      return backup + "/" + number + "-" + run;
    }
  }

  /// States that an index has each write that was acknowledged before a time.
  record Receipt(long millis, int number, String run) {
    private static final Pattern NAME = Pattern.compile("[^/]+/saved-(\\d{15})-(\\d{9})-(\\w+)");

    String name(String backup) {
      return String.format(Locale.ROOT, "%s/saved-%015d-%09d-%s", backup, millis, number, run);
    }

    boolean names(Link link) {
      return number == link.number && run.equals(link.run);
    }

    boolean isOn(List<Link> path) {
      return number < path.size() && names(path.get(number));
    }
  }

  /// @param names those in the folder of a backup, in ascending order
  static IndexChain of(List<String> names) {
    var levels = new ArrayList<List<Link>>();
    levels.add(List.of(Link.FIRST));
    var receipts = new ArrayList<Receipt>();
    int highest = 0;
    for (var name : names) {
      var parts = NAME.matcher(name);
      if (parts.matches()) {
        highest = Integer.parseInt(parts.group(1));
        var link = new Link(highest, parts.group(2), parts.group(3));
        if (previous(levels, link) != null) {
          if (highest == levels.size()) {
            levels.add(new ArrayList<>(1));
          }
          levels.get(highest).add(link);
        }
      } else if (parts.usePattern(Receipt.NAME).matches()) {
        receipts.add(
            new Receipt(
                Long.parseLong(parts.group(1)), Integer.parseInt(parts.group(2)), parts.group(3)));
      }
    }
    var newest = receipts.isEmpty() ? new Receipt(0, 0, FIRST_RUN) : receipts.getLast();
    for (int number = levels.size() - 1; number >= newest.number; number--) {
      for (var end : levels.get(number).reversed()) {
        var path = path(levels, end);
        if (newest.isOn(path)) {
          return new IndexChain(path, highest >= levels.size(), receipts, levels, names, "");
        }
      }
    }
    return new IndexChain(
        path(levels, levels.getLast().getLast()), true, List.of(), levels, names, "");
  }

  IndexChain withMissingEnd(String sign) {
    return new IndexChain(links, broken, receipts, levels, names, sign);
  }

  /// Whether any path has this index.
  boolean has(Link link) {
    return link.number < levels.size() && levels.get(link.number).contains(link);
  }

  /// The number of indexes of a run, on all paths.
  long indexesOf(String run) {
    return levels.stream().flatMap(List::stream).filter(link -> link.run.equals(run)).count();
  }

  /// The path up to an index, with the receipts on it.
  IndexChain endingAt(Link end) {
    var path = path(levels, end);
    return new IndexChain(
        path,
        false,
        receipts.stream().filter(each -> each.isOn(path)).toList(),
        levels,
        List.of(),
        "");
  }

  /// The other indexes at which a writer has stopped: those without a successor, or with a receipt.
  List<Link> otherEnds() {
    return levels.stream()
        .flatMap(List::stream)
        .filter(link -> !link.equals(links.getLast()))
        .filter(link -> isLeaf(link) || receipts.stream().anyMatch(each -> each.names(link)))
        .toList();
  }

  private boolean isLeaf(Link link) {
    return link.number + 1 == levels.size()
        || levels.get(link.number + 1).stream()
            .noneMatch(next -> next.previousRun.equals(link.run));
  }

  private static List<Link> path(List<List<Link>> levels, Link end) {
    var path = new ArrayList<Link>();
    for (var link = end; link != null; link = previous(levels, link)) {
      path.add(link);
    }
    return path.reversed();
  }

  /// The backup has each write from before this time.
  ///
  /// @param last the index at the end of the chain
  long savedMillis(BackupIndex last) {
    return Math.max(
        last.evidence().savedMillis(), receipts.isEmpty() ? 0 : receipts.getLast().millis);
  }

  private static @Nullable Link previous(List<List<Link>> levels, Link link) {
    return link.number < 1 || link.number > levels.size()
        ? null
        : levels.get(link.number - 1).stream()
            .filter(each -> each.run.equals(link.previousRun))
            .findAny()
            .orElse(null);
  }

  /// Fails if an index or the end is missing.
  IndexChain whole(String backup) {
    if (broken) {
      throw BackupException.missing(new Link(links.size(), "*", "*").name(backup));
    } else if (!missingEnd.isEmpty()) {
      throw new BackupException(BackupException.Kind.DAMAGED, lacksEnd(backup, missingEnd));
    }
    return this;
  }

  static String lacksEnd(String backup, String sign) {
    return "the backup " + Repository.backupOf(backup) + " lacks its end: " + sign;
  }
}
