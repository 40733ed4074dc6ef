package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.RejectedCounter;
import io.concordkv.mvcc.Addition;
import java.util.List;
import java.util.stream.Collectors;

/// The errors of adds, with their keys.
final class AddErrors {
  private static final int NAMED_KEYS = 3;
  private static final int NAMED_KEY_BYTES = 100;

  private AddErrors() {}

  /// @param ttlSeconds the counter's remaining TTL, or 0 if it has none or it is unknown
  static ConcordException outOfBounds(Addition add, long ttlSeconds) {
    var min = add.min() == Long.MIN_VALUE ? "" : ", min " + add.min();
    var max = add.max() == Long.MAX_VALUE ? "" : ", max " + add.max();
    var bounds = min + max + (add.min() > add.max() ? ", and min is greater than max" : "");
    var error =
        error(
            ErrorCode.OUT_OF_BOUNDS, "key " + shown(add.key()) + ", delta " + add.delta() + bounds);
    error.initCause(new RejectedCounter(add.key(), ttlSeconds));
    return error;
  }

  /// Names the keys in the error of a bad value. A shard does not tell which one it is.
  static ConcordException withKeys(ConcordException error, List<Addition> adds) {
    if (error.code() != ErrorCode.NOT_AN_INTEGER && error.code() != ErrorCode.INTEGER_OVERFLOW) {
      return error;
    }
    var keys =
        adds.stream()
            .limit(NAMED_KEYS)
            .map(add -> shown(add.key()))
            .collect(Collectors.joining(", "));
    return error(
        error.code(),
        (adds.size() == 1 ? "key " : "one of the keys ")
            + keys
            + (adds.size() > NAMED_KEYS ? ", ..." : ""));
  }

  private static ConcordException error(ErrorCode code, String details) {
    return new ConcordException(code, code.message() + ": " + details + ". Nothing was written");
  }

  /// Returns a key as text for a message.
  static String shown(Bytes key) {
    return key.length() <= NAMED_KEY_BYTES ? key.toString() : key.slice(0, NAMED_KEY_BYTES) + "...";
  }
}
