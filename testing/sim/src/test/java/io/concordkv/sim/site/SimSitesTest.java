package io.concordkv.sim.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.sim.SimRun;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SwarmToggle;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class SimSitesTest {
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5})
  void a_cluster_in_several_datacenters_keeps_all_promises(int nodes) {
    var setup =
        RunSetup.of(nodes, nodes, Duration.ofSeconds(3))
            .with(SwarmToggle.KEYSPACES)
            .with(SwarmToggle.SITES);
    assertThat(SimRun.run(setup).violation()).isNull();
  }
}
