package io.concordkv.node.order;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The newest revision of a keyspace, and the last one that each shard was given. The sequencer has
/// the original, and each member a copy.
///
/// Invariant: a shard never gets a command with a revision above [#last] and up to [#revision()].
final class RevisionTable {
  /// The last revisions above `base`, by shard.
  private final TreeMap<Long, Long> rows = new TreeMap<>();

  /// The highest revision that an earlier leader may have given to any shard.
  private long base;

  /// The newest revision.
  private long revision;

  /// The part of a table that a copy lacks.
  record Update(long base, long revision, SortedMap<Long, Long> rows) {}

  RevisionTable(long base) {
    this.base = base;
    revision = base;
  }

  long revision() {
    return revision;
  }

  long last(long shard) {
    return rows.getOrDefault(shard, base);
  }

  /// Gives each shard its number of consecutive revisions, in the order of the shards. Returns the
  /// first revision.
  long allocate(SortedMap<Long, Long> counts) {
    long first = revision + 1;
    for (var each : counts.entrySet()) {
      revision += each.getValue();
      rows.put(each.getKey(), revision);
    }
    return first;
  }

  /// The update for a copy at the revision `known`.
  Update since(long known) {
    var newer = new TreeMap<Long, Long>();
    for (Map.Entry<Long, Long> row : rows.entrySet()) {
      if (row.getValue() > known) {
        newer.put(row.getKey(), row.getValue());
      }
    }
    return new Update(base, revision, newer);
  }

  void apply(Update update) {
    if (update.base != base) {
      rows.clear();
    }
    base = update.base;
    revision = update.revision;
    rows.putAll(update.rows);
  }
}
