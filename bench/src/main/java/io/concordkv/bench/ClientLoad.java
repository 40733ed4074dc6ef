package io.concordkv.bench;

/// A load of many clients. Call its methods on the loop of the [ClientChannels].
public interface ClientLoad {
  /// Starts all clients.
  void start();

  /// Stops further requests.
  void stop();

  /// Whether all pending requests have got their responses after [#stop()].
  boolean idle();

  /// Removes what the load has created besides keys. Blocks, so call it on another thread.
  default void release() {}
}
