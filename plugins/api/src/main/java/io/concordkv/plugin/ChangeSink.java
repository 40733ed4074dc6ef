package io.concordkv.plugin;

import java.util.List;

/// Passes changes of keys to another system. One thread calls it at a time.
public interface ChangeSink extends AutoCloseable {
  /// Returns when the receiver has stored all changes durably. The changes of each key are in
  /// order. A change may arrive more than once.
  ///
  /// @throws Exception if a change may be missing at the receiver; all are then delivered again,
  ///   possibly in smaller lists. A [DeliveryException] says more
  void deliver(List<SinkChange> changes) throws Exception;

  /// Called when all present keys have followed a reset, for a receiver that cannot forget keys by
  /// itself. Since version 2 of the API.
  ///
  /// @return false to be called again: each call has the time limit of a delivery
  default boolean finishReset(SinkChange reset) throws Exception {
    return true;
  }

  @Override
  default void close() {}
}
