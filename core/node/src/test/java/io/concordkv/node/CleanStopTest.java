package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CleanStopTest {
  @Test
  void a_stop_syncs_the_commit_index_of_the_last_write() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    nodes.simulation.runFor(Duration.ofSeconds(5));
    nodes.put(nodes.one("n0"), "k");
    long before = nodes.simulation.disk("n0").syncs();

    nodes.stop("n0");

    assertThat(nodes.simulation.disk("n0").syncs()).isEqualTo(before + 1);
  }
}
