package io.concordkv.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.InvariantError;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RunSetupTest {
  @Test
  void a_setup_is_parsed_from_its_command() {
    var setup =
        RunSetup.of(4711, 3, Duration.ofMillis(12_500))
            .withClients(2)
            .keeping(Set.of(4, 9))
            .with(SwarmToggle.KEYSPACES)
            .without(SwarmToggle.LEASES)
            .without(SwarmToggle.ROT);

    assertThat(setup.command())
        .isEqualTo(
            "make sim SEEDS=4711 NODES=3 SECONDS=12.5 CLIENTS=2 KEEP=4,9 ON=keyspaces"
                + " OFF=rot,leases");
    assertThat(again(setup)).isEqualTo(setup);
  }

  @Test
  void an_empty_list_of_faults_differs_from_no_list() {
    var none = RunSetup.of(1, 0, Duration.ofSeconds(5)).keeping(Set.of());

    assertThat(again(none).keeps(1)).isFalse();
    assertThat(again(RunSetup.of(1, 0, Duration.ofSeconds(5))).keeps(1)).isTrue();
  }

  @Test
  void an_invalid_setting_is_refused() {
    assertThatThrownBy(() -> RunSetup.parse(1, List.of("NODES")))
        .isInstanceOf(InvariantError.class);
  }

  @Test
  void a_removed_toggle_changes_no_other_setting() {
    var whole = RunSetup.of(99, 0, Duration.ofSeconds(5));
    var streams = new io.concordkv.testkit.Simulation(99);
    var all = SwarmConfig.draw(whole, streams::random);
    var less = SwarmConfig.draw(whole.without(SwarmToggle.KILLS).withNodes(7), streams::random);

    assertThat(less.nodes()).isEqualTo(7);
    assertThat(less.drawn()).isEqualTo(all.drawn());
    assertThat(less.clients()).isEqualTo(all.clients());
    assertThat(less.config()).isEqualTo(all.config());
  }

  @Test
  void a_required_toggle_excludes_those_that_cannot_be_combined_with_it() {
    for (long seed = 1; seed <= 20; seed++) {
      var streams = new io.concordkv.testkit.Simulation(seed);
      var setup = RunSetup.of(seed, 0, Duration.ofSeconds(5)).with(SwarmToggle.KEYSPACES);
      var swarm = SwarmConfig.draw(setup, streams::random);

      assertThat(swarm.drawn())
          .contains(SwarmToggle.KEYSPACES)
          .doesNotContain(SwarmToggle.ROT, SwarmToggle.MEMBERS);
    }
  }

  @Test
  void keyspaces_are_combined_with_users_and_a_quota() {
    var setup = RunSetup.parse(1, List.of("ON=keyspaces,users,quota"));
    var swarm = SwarmConfig.draw(setup, new io.concordkv.testkit.Simulation(1)::random);

    assertThat(List.of(SwarmToggle.KEYSPACES, SwarmToggle.USERS, SwarmToggle.QUOTA))
        .allMatch(swarm::has);
  }

  private static RunSetup again(RunSetup setup) {
    var words = Arrays.asList(setup.command().split(" ", -1));
    return RunSetup.parse(setup.seed(), words.subList(3, words.size()));
  }
}
