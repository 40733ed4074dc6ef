package io.concordkv.server.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.memory.MemoryNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class HostedKeyspacesTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final MemoryNetwork network = new MemoryNetwork();

  private Node start(String name) {
    var env = simulation.env(name);
    var cluster =
        new TreeMap<>(Map.of("a", List.of("http://a:2380"), "b", List.of("http://b:2380")));
    var bootstrap =
        new Bootstrap(name, "t", cluster, List.of("http://" + name + ":2379"), true, null);
    return Node.open(
        env, NodeConfig.DEFAULT, bootstrap, (self, _, _) -> network.open(self, env.loop()));
  }

  @Test
  void a_call_that_meets_the_opening_of_a_new_replica_does_not_wait_for_its_admission() {
    var first = start("a");
    var second = start("b");
    var keyspaces = new HostedKeyspaces(second);
    simulation.runFor(Duration.ofSeconds(10));
    Reply<ShardMap> succeeds =
        Reply.from(
            _ -> {},
            why -> {
              throw why;
            });
    first
        .keyspaces()
        .change(
            map -> map.create("k", KeyspaceSettings.DEFAULT.withReplicas(1), List.of(first.id())),
            succeeds);
    simulation.runFor(Duration.ofSeconds(10));
    long shard = keyspaces.map().shardsOf(keyspaces.id("k")).getFirst().id();
    first
        .keyspaces()
        .change(
            map -> map.place(new TreeMap<>(Map.of(shard, List.of(first.id(), second.id())))),
            succeeds);
    assertThat(simulation.runUntil(() -> keyspaces.opening() == 1, Duration.ofSeconds(10)))
        .isTrue();
    var served = new ArrayList<Long>();
    long began = simulation.nanos();

    keyspaces.whenServed(keyspaces.map(), "k", () -> served.add(simulation.nanos() - began));
    simulation.runFor(Duration.ofSeconds(10));

    assertThat(Duration.ofNanos(served.getFirst())).isLessThan(Duration.ofMillis(500));
  }
}
