package io.concordkv.node.maintenance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A node that has started with a damaged log gets further replicas.
final class LogLossHorizonTest {
  private static final String DAMAGED = "n2";

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  enum Place {
    MIDDLE,
    END
  }

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private List<Long> ids(String... names) {
    return Stream.of(names).map(name -> node(name).id()).toList();
  }

  private ShardMap change(Consumer<Reply<ShardMap>> request) {
    var ends = new ArrayList<Object>();
    request.accept(Reply.from(ends::add, ends::add));
    nodes.until("the change ends", () -> !ends.isEmpty());
    return (ShardMap) ends.getFirst();
  }

  /// Creates the keyspace `a`, and returns its shard.
  private long create(String... founders) {
    var map = change(reply -> TestNodes.create(node("n0"), "a", ids(founders), reply));
    return map.shardsOf(Objects.requireNonNull(map.keyspace("a")).id()).getFirst().id();
  }

  private HostedShard replica(String name, long shard) {
    nodes.until("the replica opens", () -> node(name).hosted(shard) != null);
    return Objects.requireNonNull(node(name).hosted(shard));
  }

  private void put(HostedShard shard, String value) {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of(value), 0, false, false, false);
    nodes.<Result>ask(reply -> shard.write(put, reply));
  }

  private void damage(Place place) {
    for (int i = 0; i < 20; i++) {
      put(node("n0").defaultShard(), "value-" + i + ".");
    }
    nodes.simulation.runFor(Duration.ofSeconds(2));
    nodes.kill(DAMAGED);
    var disk = nodes.simulation.disk(DAMAGED);
    var segment = disk.paths().stream().filter(path -> path.endsWith(".seg")).findFirst();
    var content = new String(disk.content(segment.orElseThrow()), ISO_8859_1);
    int at =
        place == Place.MIDDLE
            ? content.indexOf("value-10.")
            : content.replaceFirst("(?<!\0)\0+$", "").length() - 1;
    disk.corrupt(segment.orElseThrow(), at, 0x40);
  }

  private void restartDamaged(Place place) {
    damage(place);
    nodes.start(DAMAGED);
    assertThat(node(DAMAGED).defaultShard().replica().status().suspect()).isTrue();
    nodes.until("it is repaired", () -> !node(DAMAGED).defaultShard().replica().status().suspect());
    nodes.simulation.runFor(Duration.ofSeconds(6));
  }

  @ParameterizedTest
  @EnumSource
  void it_serves_a_new_keyspace_alone(Place place) {
    restartDamaged(place);
    var replica = replica(DAMAGED, create(DAMAGED));
    put(replica, "v");
    assertThat(replica.replica().status().leader()).isEqualTo(node(DAMAGED).id());
  }

  @ParameterizedTest
  @EnumSource
  void it_founds_a_new_keyspace_with_one_other_node(Place place) {
    restartDamaged(place);
    var replica = replica(DAMAGED, create("n0", DAMAGED));
    assertThat(replica.replica().status().suspect()).isFalse();
    put(replica, "v");
  }

  @ParameterizedTest
  @EnumSource
  void it_joins_an_older_keyspace_without_promises(Place place) {
    long shard = create("n0");
    put(replica("n0", shard), "v");
    restartDamaged(place);
    change(reply -> node("n0").keyspaces().place("a", ids(DAMAGED), reply));

    var replica = replica(DAMAGED, shard);
    assertThat(replica.replica().status().suspect()).isTrue();
    nodes.until("it is the only replica", () -> node("n0").hosted(shard) == null);
    put(replica, "w");
  }

  /// The lost end may have had acknowledged writes of that keyspace.
  @Test
  void with_the_only_replica_of_a_keyspace_it_stops_at_each_start_until_that_is_dropped() {
    put(replica(DAMAGED, create(DAMAGED)), "v");
    damage(Place.END);
    for (int start = 0; start < 2; start++) {
      nodes.start(DAMAGED);
      assertThatThrownBy(() -> nodes.simulation.runFor(Duration.ofSeconds(10)))
          .isInstanceOf(CorruptionError.class)
          .hasMessageContaining("no other voter");
      nodes.kill(DAMAGED);
    }
    var ends = new ArrayList<Object>();
    node("n0").keyspaces().dropByForce("a", Reply.from(ends::add, ends::add));
    nodes.until("the drop ends", () -> !ends.isEmpty());
    nodes.start(DAMAGED);
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(node(DAMAGED).hosted()).hasSize(1);
    assertThat(node(DAMAGED).defaultShard().replica().status().suspect()).isFalse();
  }
}
