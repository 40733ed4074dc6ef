package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;

/// A new content for an engine, built beside the current one to install a snapshot. It is invisible
/// before [Engine#replaceWith], and a crash before that leaves no trace.
///
/// Used by one worker at a time.
public interface Replacement {
  /// Adds a pair. Keys must ascend.
  void add(Bytes key, Bytes value);

  /// Makes all pairs durable. No pair can be added afterwards.
  void seal();

  /// Discards the replacement, sealed or not.
  void abandon();
}
