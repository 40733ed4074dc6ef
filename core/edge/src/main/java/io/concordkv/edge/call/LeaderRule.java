package io.concordkv.edge.call;

import io.grpc.Metadata;
import java.util.function.Consumer;

/// Refuses calls with the header `hasleader: true` while the node knows no leader.
public final class LeaderRule {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  /// Written by the node's loop, read by any thread.
  private volatile boolean known;

  /// `observe` registers a listener, which receives the current state at once and then every
  /// change: whether a leader is known.
  public LeaderRule(Consumer<Consumer<Boolean>> observe) {
    observe.accept(leader -> known = leader);
  }

  public static boolean askedFor(Metadata headers) {
    // If the header has several values, the first one counts, as in etcd.
    var values = headers.getAll(HAS_LEADER);
    return values != null && "true".equals(values.iterator().next());
  }

  boolean refuses(Metadata headers) {
    return askedFor(headers) && !known;
  }

  public boolean hasLeader() {
    return known;
  }
}
