package io.concordkv.raft;

import java.util.List;

/// The part of the log that a snapshot replaces: all entries up to and including `last`, and the
/// configuration at that position.
public record SnapshotMark(LogPosition last, Configuration configuration) {
  /// The configuration after the entry with index `applied`.
  ///
  /// @param entries the log after this mark
  public Configuration configurationAt(long applied, List<Entry> entries) {
    var current = configuration;
    for (var entry : entries) {
      if (entry.index() <= applied && entry.kind() == Entry.Kind.CONFIGURATION) {
        current = entry.after(current);
      }
    }
    return current;
  }
}
