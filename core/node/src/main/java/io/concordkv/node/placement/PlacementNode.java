package io.concordkv.node.placement;

import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardMap;

/// A node that can have replicas, as the placement sees it.
///
/// @param zone the label `zone`, or empty if the node has none
/// @param machine the label `machine`, or empty if the node has none
/// @param ready whether new replicas may be added
/// @param datacenter the label `datacenter`, or empty if the node has none
public record PlacementNode(
    long id, String zone, String machine, State state, boolean ready, String datacenter) {
  public static final String ZONE = "zone";
  public static final String MACHINE = "machine";

  /// Weighs more than a common machine with all other nodes.
  private static final int SAME_ZONE = 1 << 16;

  private static final long SAME_DATACENTER = 1L << 32;

  /// Whether replicas stay on a node, from the best place for them to the worst.
  public enum State {
    ACCEPTING,
    /// A replica leaves if another node takes its place.
    DRAINING,
    /// Silent for a long time. A replica leaves if another node takes its place.
    LOST,
    /// All replicas leave.
    FORCED
  }

  /// @param lost whether other nodes are to replace the node
  /// @param connected whether the node can receive a replica
  public static PlacementNode of(ShardMap map, long id, boolean lost, boolean connected) {
    var known = map.node(id);
    var state = state(known, lost);
    return new PlacementNode(
        id,
        label(known, ZONE),
        label(known, MACHINE),
        state,
        state == State.ACCEPTING && connected,
        known.datacenter());
  }

  private static State state(NodeDescriptor node, boolean lost) {
    if (node.forced()) {
      return State.FORCED;
    } else if (lost) {
      return State.LOST;
    }
    return node.draining() ? State.DRAINING : State.ACCEPTING;
  }

  /// This node, excluded from balancing and from new replicas.
  public PlacementNode unready() {
    return new PlacementNode(id, zone, machine, state, false, datacenter);
  }

  /// Whether replicas may stay: the node is neither drained nor lost.
  public boolean keeps() {
    return state == State.ACCEPTING;
  }

  private static String label(NodeDescriptor node, String name) {
    return node.labels().stream()
        .filter(label -> label.name().equals(name))
        .map(NodeDescriptor.Label::value)
        .findFirst()
        .orElse("");
  }

  /// How likely one failure ends both nodes: they share a datacenter, a zone or a machine. Equal
  /// names of zones and machines in different datacenters mean nothing.
  long sharedRisk(PlacementNode other) {
    boolean located = !datacenter.isEmpty() && !other.datacenter.isEmpty();
    if (located && !datacenter.equals(other.datacenter)) {
      return 0;
    }
    return (located ? SAME_DATACENTER : 0)
        + (!zone.isEmpty() && zone.equals(other.zone) ? SAME_ZONE : 0)
        + (!machine.isEmpty() && machine.equals(other.machine) ? 1 : 0);
  }
}
