package io.concordkv.sim.liveness;

import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/// Links that can be dialed in one direction or at one address only, and changed addresses. Of each
/// two members, one can still dial the other, so all must serve.
public final class DialFailures {
  /// Two members are connected if either can dial the other.
  public static final String CONNECTED = "liveness.connected";

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimNetwork network;
  private final Duration electionTimeout;

  public DialFailures(
      Simulation simulation, SimCluster cluster, SimNetwork network, SwarmConfig swarm) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.network = network;
    electionTimeout = swarm.config().electionTimeout();
  }

  public List<PartialFailure> all() {
    return List.of(this::oneDirection, this::oneAddress, this::move);
  }

  private PartialFailure.Active oneDirection(SimNode victim, SplittableRandom chance) {
    var route = LinkSet.oneDirection(chance.nextLong());
    return begin(
        "each link can be dialed in one direction only",
        new NetworkFault.Undialable(route, -1, chance.nextBoolean()),
        List.of());
  }

  private PartialFailure.Active oneAddress(SimNode victim, SplittableRandom chance) {
    int usable = chance.nextInt(Integer.MAX_VALUE);
    return begin(
        "only one address of each member works",
        new NetworkFault.Undialable(LinkSet.ALL, usable, chance.nextBoolean()),
        List.of());
  }

  /// The names of the victim keep its old addresses. Those of other members that move are updated.
  private PartialFailure.Active move(SimNode victim, SplittableRandom chance) {
    var moved = chance.nextBoolean() ? List.of(victim) : cluster.members();
    return begin(
        "%s have new addresses, and nobody knows those of %s"
            .formatted(moved.stream().map(SimNode::name).toList(), victim.name()),
        new NetworkFault.Undialable(LinkSet.to(victim.id()), -1, true),
        moved);
  }

  private PartialFailure.Active begin(String name, NetworkFault fault, List<SimNode> moved) {
    network.useConnections(electionTimeout);
    simulation.runFor(Duration.ofMillis(1));
    network.add(fault);
    moved.forEach(node -> network.move(node.id()));
    return new PartialFailure.Active(
        name,
        List.of(),
        () -> {
          cluster.members().forEach(member -> expectConnections(name, member));
          network.remove(fault);
        });
  }

  private void expectConnections(String name, SimNode member) {
    var up = member.up();
    for (var other : cluster.members()) {
      Violation.unless(
          up == null || other.up() == null || other.equals(member) || up.isConnected(other.id()),
          CONNECTED,
          () -> "%s, and %s has no connection to %s".formatted(name, member.name(), other.name()));
    }
  }
}
