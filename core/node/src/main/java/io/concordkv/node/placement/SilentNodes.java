package io.concordkv.node.placement;

import java.time.Duration;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/// How long the nodes of the cluster are connected or silent.
///
/// A silent node is lost after a limit. Then other nodes replace it. But no node is lost while a
/// third of all nodes is silent: the cause is then probably the network.
public final class SilentNodes {
  /// Time for which a node must have been connected before it gets replicas.
  private static final Duration STEADY = Duration.ofSeconds(5);

  /// After a longer pause of the observer, older observations say nothing.
  private static final Duration PAUSE = Duration.ofSeconds(5);

  private final TreeMap<Long, Long> connectedSinceNanos = new TreeMap<>();
  private final TreeMap<Long, Long> silentSinceNanos = new TreeMap<>();

  /// The time of the last observation.
  private long nanos;

  /// Notes the present state of all nodes. Call this every second.
  public void observe(Collection<Long> nodes, LongPredicate connected, long nowNanos) {
    if (nowNanos - nanos > PAUSE.toNanos()) {
      connectedSinceNanos.clear();
      silentSinceNanos.clear();
    }
    nanos = nowNanos;
    connectedSinceNanos.keySet().retainAll(nodes);
    silentSinceNanos.keySet().retainAll(nodes);
    for (long node : nodes) {
      boolean here = connected.test(node);
      (here ? silentSinceNanos : connectedSinceNanos).remove(node);
      (here ? connectedSinceNanos : silentSinceNanos).putIfAbsent(node, nowNanos);
    }
  }

  /// Whether the node has been connected for long enough to get replicas.
  public boolean isSteady(long node) {
    var since = connectedSinceNanos.get(node);
    return since != null && nanos - since >= STEADY.toNanos();
  }

  /// The nodes that others are to replace.
  ///
  /// @param after the required time of silence
  public SortedSet<Long> lost(Duration after) {
    var lost = new TreeSet<Long>();
    int all = connectedSinceNanos.size() + silentSinceNanos.size();
    if (3 * silentSinceNanos.size() < all) {
      silentSinceNanos.forEach((node, since) -> {
        if (nanos - since >= after.toNanos()) {
          lost.add(node);
        }
      });
    }
    return lost;
  }
}
