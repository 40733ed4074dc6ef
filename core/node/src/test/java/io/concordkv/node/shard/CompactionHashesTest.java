package io.concordkv.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CompactionHashesTest {
  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
  private final Node node = nodes.leader().node();

  /// A keyspace with 5 MiB in the revisions 2 to 6.
  private HostedShard filled(String name) {
    var maps = new ArrayList<ShardMap>();
    node.keyspaces().create(name, KeyspaceSettings.DEFAULT, Reply.from(maps::add, _ -> {}));
    nodes.until("it exists", () -> !maps.isEmpty());
    int keyspace = Objects.requireNonNull(maps.getFirst().keyspace(name)).id();
    long id = maps.getFirst().shardsOf(keyspace).getFirst().id();
    nodes.until("it is open", () -> node.hosted(id) != null);
    var shard = Objects.requireNonNull(node.hosted(id));
    var value = Bytes.wrap(new byte[1 << 20]);
    for (int i = 0; i < 5; i++) {
      var put = new Operation.Put(Bytes.of("k" + i), value, 0, false, false, false);
      nodes.<Result>ask(reply -> shard.write(put, reply));
    }
    return shard;
  }

  /// Compacts the shards at the same moment, and counts those that remember the hash.
  private long remembered(List<HostedShard> shards, long revision) {
    shards.forEach(shard -> shard.compact(revision, false, Reply.from(_ -> {}, _ -> {})));
    nodes.simulation.runFor(Duration.ofSeconds(10));
    return shards.stream()
        .filter(shard -> shard.stateMachine().purges().hashes().find(revision) != null)
        .count();
  }

  @Test
  void few_large_keyspaces_of_a_node_are_hashed_at_a_time() {
    var shards = IntStream.range(0, 6).mapToObj(i -> filled("k" + i)).toList();
    nodes.leader().env().slowWork(Duration.ofMillis(100).toNanos());

    // The first compaction may have a sync of its own, and its hash may end before the others
    // begin.
    assertThat(remembered(shards, 3)).isBetween(4L, 5L);
    assertThat(remembered(shards.subList(2, 6), 4)).isEqualTo(4);
  }
}
