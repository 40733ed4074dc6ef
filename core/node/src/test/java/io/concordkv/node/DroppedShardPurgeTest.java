package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class DroppedShardPurgeTest {
  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);

  private void flush() {
    nodes.leader().submitWithoutGate(new Command.SetFlushPoint());
    nodes.simulation.runFor(Duration.ofSeconds(2));
  }

  @Test
  void the_tombstone_of_a_dropped_shard_stays_only_until_the_drop_is_durable() {
    var admin = NodeCalls.to(nodes, "n0");
    admin.create("gone", KeyspaceSettings.DEFAULT, 0);
    long shard = admin.replicas("gone").getFirst().id();
    flush();
    admin.<ShardMap>call(reply -> admin.node().keyspaces().drop("gone", reply));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(admin.node().parts.host.log().removedIn(shard)).isPositive();

    flush();
    flush();
    assertThat(admin.node().parts.host.log().removedIn(shard)).isZero();

    nodes.kill("n0");
    var restarted = nodes.start("n0").node();
    nodes.settle();
    assertThat(restarted.hosted(shard)).isNull();
  }
}
