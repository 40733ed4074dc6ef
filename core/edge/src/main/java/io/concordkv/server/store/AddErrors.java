package io.concordkv.server.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import java.util.List;
import java.util.stream.Collectors;

/// The errors of adds, with their keys.
final class AddErrors {
  private static final int NAMED_KEYS = 3;
  private static final int NAMED_KEY_BYTES = 100;

  private AddErrors() {}

  static ConcordException outOfBounds(Addition add) {
    var min = add.min() == Long.MIN_VALUE ? "" : ", min " + add.min();
    var max = add.max() == Long.MAX_VALUE ? "" : ", max " + add.max();
    var bounds = min + max + (add.min() > add.max() ? ", and min is greater than max" : "");
    return error(ErrorCode.OUT_OF_BOUNDS, "key " + key(add) + ", delta " + add.delta() + bounds);
  }

  /// Names the keys in the error of a bad value. A shard does not tell which one it is.
  static ConcordException withKeys(ConcordException error, List<Addition> adds) {
    if (error.code() != ErrorCode.NOT_AN_INTEGER && error.code() != ErrorCode.INTEGER_OVERFLOW) {
      return error;
    }
    var keys =
        adds.stream().limit(NAMED_KEYS).map(AddErrors::key).collect(Collectors.joining(", "));
    return error(
        error.code(),
        (adds.size() == 1 ? "key " : "one of the keys ")
            + keys
            + (adds.size() > NAMED_KEYS ? ", ..." : ""));
  }

  private static ConcordException error(ErrorCode code, String details) {
    return new ConcordException(code, code.message() + ": " + details + ". Nothing was written");
  }

  private static String key(Addition add) {
    var key = add.key();
    return key.length() <= NAMED_KEY_BYTES ? key.toString() : key.slice(0, NAMED_KEY_BYTES) + "...";
  }
}
