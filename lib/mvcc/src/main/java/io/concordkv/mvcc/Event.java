package io.concordkv.mvcc;

import org.jspecify.annotations.Nullable;

/// One change of one key. A deletion has only the key and its revision.
///
/// @param previous the pair before the change, if it was requested and is not compacted
public record Event(Kind kind, KeyValue pair, @Nullable KeyValue previous) {
  /// In the order of the numbers on the wire.
  public enum Kind {
    PUT,
    DELETE
  }
}
