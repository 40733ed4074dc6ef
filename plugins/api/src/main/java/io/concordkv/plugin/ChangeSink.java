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

  /// Called after a reset, once all current keys have been delivered. A receiver that cannot clear
  /// its keys at the reset can remove the stale ones here. Since version 2 of the API.
  ///
  /// @return false to be called again. Each call has the timeout of a delivery
  default boolean finishReset(SinkChange reset) throws Exception {
    return true;
  }

  /// Identifies the receiver, as its address does, but not its credentials. A sink stores a hash of
  /// it, and does not continue with another receiver, which would lack the earlier keys. Since
  /// version 4 of the API.
  default String receiver() {
    return "";
  }

  @Override
  default void close() {}
}
