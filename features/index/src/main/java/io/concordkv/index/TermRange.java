package io.concordkv.index;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// The keys or keywords from `from` up to `to`.
///
/// @param to exclusive; null: no end
public record TermRange(Bytes from, @Nullable Bytes to) {
  static TermRange prefix(Bytes prefix) {
    return new TermRange(prefix, prefix.isEmpty() ? null : prefix.prefixEnd());
  }
}
