package io.concordkv.storage.engine.lsm.block;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.run.ValueReference;
import org.jspecify.annotations.Nullable;

/// The value part of an entry.
///
/// @param bytes the value or an encoded reference; null for a tombstone
/// @param refers whether `bytes` is a [ValueReference]
public record EntryValue(@Nullable Bytes bytes, boolean refers) {
  public @Nullable ValueReference reference() {
    return bytes != null && refers ? ValueReference.decode(bytes) : null;
  }
}
