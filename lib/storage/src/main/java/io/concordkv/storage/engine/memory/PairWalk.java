package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// A position among ordered pairs that can move in both directions. Steps and reads are allowed
/// only while it is [#valid()].
public interface PairWalk {
  boolean valid();

  /// Goes to the first pair at or above `key`.
  void toCeiling(Bytes key);

  /// Goes to the last pair below `key`, or with null to the last pair.
  void toLower(@Nullable Bytes key);

  void next();

  void previous();

  Bytes key();

  Bytes value();
}
