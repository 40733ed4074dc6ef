package io.concordkv.node.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.transport.Lane;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Counts the frames of concurrent writes to many shards.
final class ShardBatchesTest {
  private static final int SHARDS = 12;
  private static final int WRITES_PER_SHARD = 16;

  /// An append and a commit notice to each of two followers, with their replies.
  private static final int FRAMES_PER_BATCH = 8;

  private int frames;
  private int acknowledged;

  @Test
  void writes_that_arrive_together_cost_each_shard_one_batch() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    nodes
        .leader()
        .node()
        .keyspaces()
        .create(
            "orders",
            KeyspaceSettings.DEFAULT,
            Partitioning.hashed(HashInput.KEY, 0),
            SHARDS,
            Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(3));
    var members = Stream.of("n0", "n1", "n2").map(nodes::one).toList();
    var leaders =
        members.stream()
            .flatMap(member -> member.node().hosted().stream())
            .filter(
                shard -> shard.id() != ShardMap.DEFAULT_SHARD && shard.steps().leadership().here())
            .toList();
    members.forEach(member ->
        member.rewrites =
            frame -> {
              frames += frame.group() > ShardMap.DEFAULT_SHARD && frame.lane() == Lane.DATA ? 1 : 0;
              return frame;
            });
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);

    for (int i = 0; i < WRITES_PER_SHARD; i++) {
      leaders.forEach(shard -> shard.write(put, Reply.ofCluster(_ -> acknowledged++, _ -> {})));
    }
    nodes.until("all are acknowledged", () -> acknowledged == SHARDS * WRITES_PER_SHARD);

    assertThat(frames).isBetween(SHARDS, SHARDS * FRAMES_PER_BATCH);
  }
}
