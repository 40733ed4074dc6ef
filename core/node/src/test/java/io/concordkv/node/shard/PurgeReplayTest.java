package io.concordkv.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PurgeReplayTest {
  @Test
  void a_start_after_a_kill_searches_each_purge_step_once() {
    var nodes =
        TestNodes.found(
            1,
            NodeConfig.builder()
                .mvcc(MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(16))
                .build());
    for (int i = 0; i < 100; i++) {
      nodes.put(nodes.leader(), "k");
    }
    var shard = nodes.leader().node().defaultShard();
    nodes.<Result>ask(reply -> shard.write(new Mutation.Compact(100), reply));
    nodes.until("the purge ends", () -> shard.stateMachine().store().purgeStep() == null);
    nodes.kill("n0");
    nodes.start("n0");
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(nodes.simulation.marks()).contains("purge/searched-at-entry");
    assertThat(nodes.simulation.marks()).doesNotContain("purge/searched-twice");
  }
}
