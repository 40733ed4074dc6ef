package io.concordkv.plugin;

import java.util.List;

/// Passes changes of keys to another system. One thread calls it at a time.
public interface ChangeSink extends AutoCloseable {
  /// Returns when the receiver has stored all changes durably. The changes of each key are in
  /// order. A change may arrive more than once.
  ///
  /// @throws Exception if a change may be missing at the receiver; all are then delivered again
  void deliver(List<SinkChange> changes) throws Exception;

  @Override
  default void close() {}
}
