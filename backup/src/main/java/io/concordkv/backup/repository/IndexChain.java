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
/// same index, so the indexes form a tree. Each path is a valid backup, and the longest one counts.
///
/// @param links from the first index on
/// @param broken whether there are later indexes whose predecessor is missing
record IndexChain(List<Link> links, boolean broken) {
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
  }

  /// @param names those in the folder of a backup, in ascending order
  static IndexChain of(List<String> names) {
    var levels = new ArrayList<List<Link>>();
    levels.add(List.of(Link.FIRST));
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
      }
    }
    var path = new ArrayList<Link>();
    for (var link = levels.getLast().getLast(); link != null; link = previous(levels, link)) {
      path.add(link);
    }
    return new IndexChain(path.reversed(), highest >= levels.size());
  }

  private static @Nullable Link previous(List<List<Link>> levels, Link link) {
    return link.number < 1 || link.number > levels.size()
        ? null
        : levels.get(link.number - 1).stream()
            .filter(each -> each.run.equals(link.previousRun))
            .findAny()
            .orElse(null);
  }

  /// Fails if an index is missing.
  IndexChain whole(String backup) {
    if (broken) {
      throw BackupException.missing(new Link(links.size(), "*", "*").name(backup));
    }
    return this;
  }
}
