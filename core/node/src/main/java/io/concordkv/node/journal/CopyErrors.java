package io.concordkv.node.journal;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import java.util.function.Function;

/// Errors about copies, with their reasons.
public final class CopyErrors {
  private CopyErrors() {}

  public static ConcordException of(ErrorCode code, String reason) {
    return new ConcordException(code, code.message() + ": " + reason);
  }

  /// Decodes bytes from outside the cluster, whose damage must not stop this node.
  ///
  /// @throws ConcordException if they are invalid
  public static <T> T decode(Bytes encoded, Function<ByteReader, T> read) {
    try {
      var in = new ByteReader(encoded);
      var value = read.apply(in);
      in.end();
      return value;
    } catch (CorruptionError | IndexOutOfBoundsException invalid) {
      throw of(ErrorCode.BAD_JOURNAL_CALL, String.valueOf(invalid.getMessage()));
    }
  }
}
