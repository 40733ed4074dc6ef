package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class FirstLeadersTest {
  private static final int MEMBERS = 9;
  private static final int KEYSPACE = 2;

  @Test
  void each_member_leads_a_shard_of_a_new_keyspace_before_any_balancing() {
    var nodes = TestNodes.found(MEMBERS, NodeConfig.DEFAULT);
    var keyspaces = nodes.one("n0").node().keyspaces();
    var settings = KeyspaceSettings.DEFAULT.withReplicas(3);
    var by = Partitioning.hashed(HashInput.KEY, 0);

    var maps = new ArrayList<ShardMap>();
    keyspaces.create("orders", settings, by, MEMBERS, Reply.from(maps::add, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(1));

    for (int i = 0; i < MEMBERS; i++) {
      var node = nodes.one("n" + i).node();
      assertThat(maps.getFirst().shardsOf(KEYSPACE))
          .filteredOn(shard -> {
            var replica = node.hosted(shard.id());
            return replica != null && replica.steps().leadership().here();
          })
          .hasSize(1);
    }
  }
}
