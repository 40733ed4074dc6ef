package io.concordkv.bench;

/// A load of many clients. Call all methods on the loop of the [ClientChannels].
interface ClientLoad {
  /// Starts all clients. Each sends its next request after each answer.
  void start();

  /// Stops further requests.
  void stop();

  /// Whether all pending requests have been answered after [#stop()].
  boolean idle();
}
