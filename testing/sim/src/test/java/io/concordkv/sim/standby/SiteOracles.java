package io.concordkv.sim.standby;

import io.concordkv.node.Node;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.oracle.ClusterOracle;
import io.concordkv.testkit.Simulation;
import java.util.TreeMap;

/// Checks each Raft group of a site with a [ClusterOracle].
final class SiteOracles {
  private final Simulation simulation;
  private final TreeMap<Long, ClusterOracle> byShard = new TreeMap<>();
  private final TreeMap<String, Node> members = new TreeMap<>();

  private SiteOracles(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Call this before the first start of `site`.
  static void observe(Simulation simulation, SimSite site) {
    var oracles = new SiteOracles(simulation);
    site.onOpened((env, node) -> oracles.members.put(env.node(), node));
    site.taps.add((from, to, frame) -> {
      if (frame.kind() != HeartbeatBatchCodec.BUNDLE) {
        oracles.of(frame.group()).sent(from, to, frame);
      }
    });
    simulation.observe(() -> {
      var name = simulation.lastRan();
      var node = oracles.members.get(name);
      if (node != null && site.nodes().contains(node)) {
        node.hosted().forEach(shard -> oracles.of(shard.id()).look(name, shard));
      }
    });
  }

  private ClusterOracle of(long shard) {
    return byShard.computeIfAbsent(
        shard,
        _ ->
            new ClusterOracle(
                new ModelReplay(simulation::nanos), simulation::medium, _ -> false, _ -> false));
  }
}
