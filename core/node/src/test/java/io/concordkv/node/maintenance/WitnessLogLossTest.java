package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.raft.RaftStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A witness loses all records of a keyspace. It learns of its keyspaces only from a fetched map,
/// which may arrive after the repair of the default shard.
final class WitnessLogLossTest {
  private static final String WITNESS = "n2";
  private static final long SHARD = 2;

  /// A leader probes a suspect witness after each response, so time must pass between them.
  private static final Duration LATENCY = Duration.ofMillis(1);

  private final TestNodes nodes = TestNodes.found(2, NodeConfig.DEFAULT);

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private RaftStatus status(long shard) {
    return Objects.requireNonNull(node(WITNESS).hosted(shard)).replica().status();
  }

  private void addWitness() {
    nodes.add(nodes.leader(), WITNESS, MemberType.WITNESS);
    nodes.join(WITNESS, nodes.leader());
    nodes.settle();
    for (var name : List.of("n0", "n1", WITNESS)) {
      node(name).placement().publish(new TreeMap<>(Map.of("datacenter", "site-" + name)));
    }
    var state = node("n0").defaultShard().stateMachine();
    nodes.until("all have labels", () -> state.shardMap().nodes().size() == 3);
    nodes.simulation.runFor(Duration.ofSeconds(2));
  }

  private void loseKeyspace() {
    var disk = nodes.simulation.disk(WITNESS);
    // A marker that a power cut reverts would make the damage look like a torn write.
    disk.writeThrough("wal/acked");
    var segment =
        disk.paths().stream().filter(path -> path.endsWith(".seg")).findFirst().orElseThrow();
    byte[] before = disk.content(segment);
    node("n0").keyspaces().create("a", KeyspaceSettings.DEFAULT, Reply.from(_ -> {}, _ -> {}));
    nodes.until(
        "the witness has acknowledged entries",
        () -> node(WITNESS).hosted(SHARD) != null && status(SHARD).applied() > 1);
    nodes.simulation.runFor(Duration.ofSeconds(2));
    nodes.kill(WITNESS);
    byte[] after = disk.content(segment);
    for (int i = 0; i < before.length; i++) {
      if (before[i] != after[i]) {
        disk.corrupt(segment, i, before[i] ^ after[i]);
      }
    }
  }

  /// @param announced if false, the members announce the version 0, which a witness never fetches
  private void announceMaps(boolean announced) {
    for (var name : List.of("n0", "n1")) {
      nodes.one(name).delays = (_, _) -> LATENCY;
      nodes.one(name).rewrites =
          frame ->
              announced || FrameKind.of(frame) != FrameKind.MAP_VERSION
                  ? frame
                  : FrameKind.MAP_VERSION.frame(frame.group(), new ByteWriter().varint(0).finish());
    }
  }

  private void startAndRepair() {
    nodes.start(WITNESS);
    assertThat(status(Node.GROUP).suspect()).isTrue();
    nodes.until("the default shard is repaired", () -> !status(Node.GROUP).suspect());
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(node(WITNESS).hosted(SHARD)).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void it_does_not_vote_in_that_keyspace_before_it_has_its_entries_again(boolean crashesAgain) {
    addWitness();
    loseKeyspace();
    announceMaps(false);
    startAndRepair();
    if (crashesAgain) {
      nodes.kill(WITNESS);
      startAndRepair();
    }
    announceMaps(true);
    nodes.until("the replica opens", () -> node(WITNESS).hosted(SHARD) != null);
    assertThat(status(SHARD).suspect()).isTrue();
    nodes.until("it is trusted", () -> !status(SHARD).suspect());
    assertTrustedAfterRestart();
  }

  @Test
  void without_a_map_it_forgets_the_loss_after_a_minute() {
    addWitness();
    loseKeyspace();
    announceMaps(false);
    startAndRepair();
    nodes.simulation.runFor(Duration.ofSeconds(65));
    assertTrustedAfterRestart();
  }

  private void assertTrustedAfterRestart() {
    nodes.simulation.runFor(Duration.ofSeconds(2));
    nodes.kill(WITNESS);
    nodes.start(WITNESS);
    assertThat(status(Node.GROUP).suspect()).isFalse();
  }
}
