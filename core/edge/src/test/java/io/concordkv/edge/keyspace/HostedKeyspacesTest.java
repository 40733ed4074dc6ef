package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.command.MemberType;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.memory.MemoryNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HostedKeyspacesTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final MemoryNetwork network = new MemoryNetwork();

  private Node start(String name) {
    var env = simulation.env(name);
    var cluster =
        new TreeMap<>(Map.of("a", List.of("http://a:2380"), "b", List.of("http://b:2380")));
    var bootstrap =
        new Bootstrap(name, "t", cluster, List.of("http://" + name + ":2379"), true, null, false);
    return Node.open(
        env, NodeConfig.DEFAULT, bootstrap, (self, _, _) -> network.open(self, env.loop()));
  }

  private static HostedKeyspaces keyspacesOf(Node node) {
    return new HostedKeyspaces(node.shards(), node.keyspaces(), node.cuts());
  }

  @Test
  void a_call_that_meets_the_opening_of_a_new_replica_does_not_wait_for_its_admission() {
    var first = start("a");
    var second = start("b");
    var keyspaces = keyspacesOf(second);
    simulation.runFor(Duration.ofSeconds(10));
    first
        .keyspaces()
        .change(
            map -> map.create("k", KeyspaceSettings.DEFAULT.withReplicas(1), List.of(first.id())),
            succeeds());
    simulation.runFor(Duration.ofSeconds(10));
    long shard = keyspaces.map().shardsOf(keyspaces.id("k")).getFirst().id();
    first
        .keyspaces()
        .change(
            map -> map.place(new TreeMap<>(Map.of(shard, List.of(first.id(), second.id())))),
            succeeds());
    assertThat(simulation.runUntil(() -> keyspaces.opening() == 1, Duration.ofSeconds(10)))
        .isTrue();
    var served = new ArrayList<Long>();
    long began = simulation.nanos();

    keyspaces.whenServed(keyspaces.map(), "k", () -> served.add(simulation.nanos() - began));
    simulation.runFor(Duration.ofSeconds(10));

    assertThat(Duration.ofNanos(served.getFirst())).isLessThan(Duration.ofMillis(500));
  }

  private static void change(Node node, Function<ShardMap, ShardMapUpdate> change) {
    node.keyspaces().change(change, succeeds());
  }

  private static Reply<ShardMap> succeeds() {
    return Reply.from(
        _ -> {},
        why -> {
          throw why;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_leaving_replica_forwards_calls_well_before_its_removal(boolean firstLeaves) {
    var nodes = List.of(start("a"), start("b"));
    var leaving = nodes.get(firstLeaves ? 0 : 1);
    var staying = nodes.get(firstLeaves ? 1 : 0);
    var keyspaces = keyspacesOf(leaving);
    simulation.runFor(Duration.ofSeconds(10));
    change(
        staying,
        map ->
            map.create(
                "k",
                KeyspaceSettings.DEFAULT.withReplicas(2),
                nodes.stream().map(Node::id).toList()));
    simulation.runFor(Duration.ofSeconds(10));
    long shard = keyspaces.map().shardsOf(keyspaces.id("k")).getFirst().id();
    var replica = Objects.requireNonNull(leaving.hosted(shard));

    staying.keyspaces().place("k", List.of(staying.id()), succeeds());

    var elsewhere = new KeyspaceLocation.Elsewhere(List.of(staying.id()));
    assertThat(
            simulation.runUntil(
                () -> elsewhere.equals(keyspaces.find("k")), Duration.ofSeconds(20)))
        .isTrue();
    assertThat(replica.replica().status().leader()).isEqualTo(staying.id());
    simulation.runFor(Duration.ofMillis(1500));
    assertThat(replica.memberType()).isEqualTo(MemberType.VOTER);
    assertThat(simulation.runUntil(() -> keyspaces.replicas() == 0, Duration.ofSeconds(20)))
        .isTrue();
  }

  @Test
  void a_sole_replica_serves_the_calls_of_its_successor_and_a_drop_ends_the_choice() {
    var first = start("a");
    var second = start("b");
    var leaving = keyspacesOf(first);
    var arriving = keyspacesOf(second);
    simulation.runFor(Duration.ofSeconds(10));
    change(
        first,
        map -> map.create("k", KeyspaceSettings.DEFAULT.withReplicas(1), List.of(first.id())));
    simulation.runFor(Duration.ofSeconds(10));
    long shard = leaving.map().shardsOf(leaving.id("k")).getFirst().id();

    change(first, map -> map.place(new TreeMap<>(Map.of(shard, List.of(second.id())))));
    simulation.runFor(Duration.ofSeconds(2));

    assertThat(leaving.find("k")).isInstanceOf(KeyspaceLocation.Here.class);
    assertThat(arriving.find("k")).isEqualTo(new KeyspaceLocation.Elsewhere(List.of(first.id())));
    simulation.runFor(Duration.ofSeconds(30));
    assertThat(arriving.find("k")).isInstanceOf(KeyspaceLocation.Here.class);
    assertThat(leaving.choice("k", List.of()).leader()).isEqualTo(second.id());

    first.keyspaces().drop("k", succeeds());
    simulation.runFor(Duration.ofSeconds(30));
    assertThat(leaving.choice("k", List.of()).members()).isEmpty();
  }
}
