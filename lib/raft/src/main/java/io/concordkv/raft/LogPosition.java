package io.concordkv.raft;

import org.jspecify.annotations.Nullable;

/// The position of an entry: its index and the term of the leader that created it. Two logs that
/// agree on one position agree on everything before it (Log Matching).
public record LogPosition(long index, long term) {
  public static final LogPosition START = new LogPosition(0, 0);

  /// Whether a log that ends here is at least as up to date as one that ends at `other`.
  public boolean upToDate(LogPosition other) {
    return term > other.term || (term == other.term && index >= other.index);
  }

  /// The same as that of any record. A restart compares each entry, and the generated method is
  /// slow until it is compiled.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof LogPosition that && index == that.index && term == that.term;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(index) + Long.hashCode(term);
  }
}
