package io.concordkv.sim.nemesis;

import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;

/// The cluster, network and clients of a run, with the operations that all faults share.
final class FaultContext {
  private static final int MAX_FIFTHS = 20;

  final Simulation simulation;
  final SimCluster cluster;
  final SimNetwork network;
  final SimClients clients;
  final SwarmConfig swarm;
  private boolean still;

  FaultContext(
      Simulation simulation,
      SimCluster cluster,
      SimNetwork network,
      SimClients clients,
      SwarmConfig swarm) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.network = network;
    this.clients = clients;
    this.swarm = swarm;
  }

  /// Disables all scheduled tasks, also future ones.
  void fallSilent() {
    still = true;
  }

  void later(long millis, Runnable task) {
    laterMicros(millis * 1000, task);
  }

  void laterMicros(long micros, Runnable task) {
    simulation
        .world()
        .after(
            Duration.ofNanos(micros * 1000),
            () -> {
              if (!still) {
                task.run();
              }
            });
  }

  SimNode victim(PlannedFault fault) {
    return cluster.nodes().get(fault.victim() % cluster.nodes().size());
  }

  SimNode leaderOr(SimNode other) {
    var leader = cluster.leader();
    return leader == null ? other : leader;
  }

  /// Returns the ids of all nodes in random order.
  List<Long> shuffledIds(SplittableRandom chance) {
    var ids =
        new ArrayList<>(cluster.nodes().stream().map(SimNode::id).filter(id -> id != 0).toList());
    for (int i = ids.size() - 1; i > 0; i--) {
      Collections.swap(ids, i, chance.nextInt(i + 1));
    }
    return ids;
  }

  /// Applies `trouble` to the network for `millis`.
  void trouble(NetworkFault trouble, long millis) {
    network.add(trouble);
    later(millis, () -> network.remove(trouble));
  }

  /// Delays all messages to `node` for `millis`, each by at most a few election timeouts. With
  /// `mute`, messages from `node` are lost as well. That starts a little later, while its earlier
  /// messages still get responses.
  void lag(long node, boolean mute, long millis, SplittableRandom chance) {
    int late = elections(chance);
    trouble(new NetworkFault.Late(LinkSet.to(node), List.of(), late), millis);
    if (mute) {
      laterMicros(
          chance.nextInt(late), () -> trouble(new NetworkFault.Cut(LinkSet.from(node)), millis));
    }
  }

  /// Returns the links around a group that contains the leader. Other members of the group are too
  /// few to decide with it: learners, and at most half of the voters including the leader.
  LinkSet exile(SimNode leader, SplittableRandom chance) {
    var group = new TreeSet<Long>();
    group.add(leader.id());
    var up = leader.up();
    if (up == null || chance.nextInt(4) == 0) {
      return LinkSet.around(group);
    }
    var configuration = up.defaultShard().replica().status().configuration();
    int voters = 1;
    for (long id : shuffledIds(chance)) {
      boolean votes = configuration.votes(id);
      boolean few = 2 * (voters + 1) <= configuration.voters().size();
      if ((!votes || (few && chance.nextInt(3) > 0)) && group.add(id)) {
        voters += votes ? 1 : 0;
      }
    }
    return LinkSet.around(group);
  }

  /// Returns a random time in microseconds, from a fifth of an election timeout to four timeouts.
  int elections(SplittableRandom chance) {
    long fifth = swarm.config().electionTimeout().toNanos() / 5000;
    return (int) (fifth * (1 + chance.nextInt(MAX_FIFTHS)));
  }

  void restart(SimNode node, long millis) {
    later(millis, () -> cluster.start(node));
  }

  void powerCut(SimNode node, long millis) {
    cluster.powerCut(node);
    restart(node, millis);
  }
}
