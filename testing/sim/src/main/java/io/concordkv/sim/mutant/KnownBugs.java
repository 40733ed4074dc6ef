package io.concordkv.sim.mutant;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The list of known bugs. The letters are R for consensus, S for storage, and M for revisions,
/// watches and leases. E is for the embedded store, N for node snapshots, and P for page sizes and
/// other sizes. A is for users and permissions, alarms, and questions to the leader. K is for the
/// replicas of keyspaces, and T for transactions over several keyspaces. H is for the halves of
/// split shards, and for leases over shards. D is for datacenters.
///
/// J is for journals, promotions and standby clusters. B is for backups. L is for liveness under
/// partial failures, and W for the connections between members. G is for migrations from etcd. O is
/// for writes that must apply once. Q is for the sequencer and the order of revisions.
final class KnownBugs {
  private KnownBugs() {}

  /// Returns all rows. Each needs a patch, or a reason for having none.
  static List<String> all() {
    var rows = new ArrayList<String>();
    span(rows, "R", 1, 63);
    span(rows, "S", 1, 34);
    span(rows, "M", 1, 17);
    span(rows, "E", 1, 16);
    span(rows, "N", 1, 10);
    span(rows, "P", 1, 17);
    span(rows, "A", 1, 9);
    span(rows, "D", 1, 3);
    span(rows, "K", 1, 22);
    span(rows, "J", 1, 16);
    span(rows, "T", 1, 26);
    span(rows, "H", 1, 14);
    span(rows, "B", 1, 11);
    span(rows, "L", 1, 11);
    span(rows, "W", 1, 3);
    span(rows, "G", 1, 10);
    span(rows, "O", 1, 7);
    span(rows, "Q", 1, 14);
    return rows;
  }

  private static void span(List<String> rows, String letter, int from, int to) {
    for (int number = from; number <= to; number++) {
      rows.add(letter + number);
    }
  }

  /// Compares rows by letter, then by number: R2 comes before R10.
  static int compare(String one, String other) {
    return key(one).compareTo(key(other));
  }

  private static String key(String name) {
    int digits = 1;
    while (digits < name.length() && Character.isDigit(name.charAt(digits))) {
      digits++;
    }
    int order = "RSMENPADKJTHBLWOQ".indexOf(name.charAt(0));
    return "%02d%03d%s"
        .formatted(order, Integer.parseInt(name.substring(1, digits)), name.substring(digits));
  }

  /// The reason for a row without a patch.
  ///
  /// @param file path of a type or test that makes the bug impossible, relative to the root of the
  ///   checkout
  record Reason(String file, String why) {}

  /// Reads the rows without a patch, from lines of the form `row: file: why`.
  static SortedMap<String, Reason> notApplicable(Path file) {
    try {
      var reasons = new TreeMap<String, Reason>(KnownBugs::compare);
      for (var line : Files.readAllLines(file)) {
        if (!line.isBlank() && !line.startsWith("#")) {
          var parts = line.split(": ", 3);
          reasons.put(parts[0], new Reason(parts[1], parts[2]));
        }
      }
      return reasons;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
