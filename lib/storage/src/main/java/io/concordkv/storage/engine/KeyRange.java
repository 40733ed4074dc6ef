package io.concordkv.storage.engine;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// The keys from `from` (inclusive) to `to` (exclusive). Without `to` the range has no upper end.
/// Empty if `to` is not above `from`.
public record KeyRange(Bytes from, @Nullable Bytes to) {
  public static final KeyRange ALL = new KeyRange(Bytes.EMPTY, null);

  /// Requires a non-null `from`. Use [Bytes#EMPTY] for a range without a lower bound.
  public KeyRange {
    requireNonNull(
        from, "from: a range starts at a key, such as Bytes.EMPTY. KeyRange.ALL has all keys");
  }

  /// Returns the range of keys that begin with `prefix`. An empty prefix selects all keys.
  public static KeyRange prefix(Bytes prefix) {
    requireNonNull(prefix, "prefix");
    return new KeyRange(prefix, prefix.prefixEnd());
  }

  /// Whether `from <= key < to` in unsigned byte order.
  public boolean contains(Bytes key) {
    return key.compareTo(from) >= 0 && (to == null || key.compareTo(to) < 0);
  }

  /// Whether `other` lies completely in this range.
  public boolean contains(KeyRange other) {
    return other.isEmpty()
        || (other.from.compareTo(from) >= 0
            && (to == null || (other.to != null && other.to.compareTo(to) <= 0)));
  }

  /// Whether the ranges have a key in common.
  public boolean overlaps(KeyRange other) {
    return !isEmpty()
        && !other.isEmpty()
        && (to == null || other.from.compareTo(to) < 0)
        && (other.to == null || from.compareTo(other.to) < 0);
  }

  /// Whether the bounds exclude every possible key.
  public boolean isEmpty() {
    return to != null && to.compareTo(from) <= 0;
  }
}
