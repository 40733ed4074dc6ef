package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// A set of keys in etcd's notation. Without an `end` it is the single `key`. With the end `\0` it
/// is all keys from `key` on. Otherwise it is the keys from `key` (inclusive) to `end` (exclusive).
public record Span(Bytes key, Bytes end) {
  private static final Bytes ZERO = Bytes.wrap(new byte[1]);

  public static Span of(Bytes key) {
    return new Span(key, Bytes.EMPTY);
  }

  public static Span prefix(Bytes prefix) {
    var end = prefix.prefixEnd();
    return prefix.isEmpty() ? new Span(ZERO, ZERO) : new Span(prefix, end == null ? ZERO : end);
  }

  public boolean single() {
    return end.isEmpty();
  }

  /// Whether the span can contain no key.
  public boolean isEmpty() {
    return !single() && !end.equals(ZERO) && key.compareTo(end) >= 0;
  }

  public boolean contains(Bytes candidate) {
    return single()
        ? candidate.equals(key)
        : candidate.compareTo(key) >= 0 && (end.equals(ZERO) || candidate.compareTo(end) < 0);
  }

  /// Whether a key can be in both spans.
  public boolean overlaps(Span other) {
    return !isEmpty() && !other.isEmpty() && (contains(other.key) || other.contains(key));
  }

  /// The first key after the span; null if it is unbounded.
  public @Nullable Bytes upper() {
    return single() ? key.successor() : end.equals(ZERO) ? null : end;
  }
}
