package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import org.jspecify.annotations.Nullable;

/// Defines the prefix of a key for prefix filters.
///
/// @param delimited whether a prefix ends with the first byte `operand`. Otherwise `operand` is its
///   length in bytes
public record PrefixExtractor(boolean delimited, int operand) {
  /// The prefix of `key`; null if the key is too short or has no delimiter.
  @Nullable Bytes of(Bytes key) {
    if (!delimited) {
      return key.length() < operand ? null : key.slice(0, operand);
    }
    for (int i = 0; i < key.length(); i++) {
      if ((key.at(i) & 0xFF) == operand) {
        return key.slice(0, i + 1);
      }
    }
    return null;
  }

  /// The common prefix of all possible keys in `range`; null if they differ.
  @Nullable Bytes of(KeyRange range) {
    var prefix = of(range.from());
    return prefix != null && KeyRange.prefix(prefix).contains(range) ? prefix : null;
  }

  void write(ByteWriter out) {
    out.flag(delimited).varint(operand);
  }

  static PrefixExtractor read(ByteReader in) {
    boolean delimited = in.flag();
    long operand = in.varint();
    if (operand < 1 || operand > (delimited ? 0xFF : Integer.MAX_VALUE)) {
      throw new CorruptionError("a filter is made of prefixes by a rule that is not known here");
    }
    return new PrefixExtractor(delimited, (int) operand);
  }
}
