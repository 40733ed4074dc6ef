package io.concordkv.storage.engine;

/// A check of one file in small steps, past all caches. The file is kept until the scrub is closed.
/// The loop creates and closes it; one worker at a time uses it.
public interface Scrub extends AutoCloseable {
  /// Checks about `bytes` more bytes and returns the number of bytes read; 0 at the end. Damage is
  /// a [io.concordkv.base.CorruptionError] and ends the scrub.
  long step(long bytes);

  @Override
  void close();
}
