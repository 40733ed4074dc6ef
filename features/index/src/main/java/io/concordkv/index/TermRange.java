package io.concordkv.index;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// The keys or keywords from `from` up to `to`.
///
/// @param to the exclusive end, or null if there is none
public record TermRange(Bytes from, @Nullable Bytes to) {
  static TermRange prefix(Bytes prefix) {
    return new TermRange(prefix, prefix.isEmpty() ? null : prefix.prefixEnd());
  }
}
