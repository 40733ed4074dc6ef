package io.concordkv.cli.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.envfile.LocalSettings;
import io.concordkv.member.config.ConfigException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ClusterPlanTest {
  private static ClusterPlan plan(String... flags) {
    var values = new HashMap<String, String>();
    for (int i = 0; i < flags.length; i += 2) {
      values.put(flags[i], flags[i + 1]);
    }
    return new ClusterPlan(LocalSettings.of(values, Map.of(), Optional.empty()));
  }

  private static List<String> addresses(ClusterPlan plan) {
    return plan.nodes().stream().map(node -> node.address() + " " + node.peerPort()).toList();
  }

  @Test
  void each_node_has_the_next_ports() {
    assertThat(
            addresses(
                plan("client-port-base", "9000", "peer-port-base", "9100", "node-count", "2")))
        .containsExactly("127.0.0.1:9000 9100", "127.0.0.1:9001 9101");
    assertThat(addresses(plan("client-port-base", "65533", "host", "localhost")))
        .containsExactly("localhost:65533 64533", "localhost:65534 64534", "localhost:65535 64535");
  }

  @Test
  void two_nodes_never_get_the_same_port() {
    assertThatThrownBy(() -> plan("client-port-base", "2379", "peer-port-base", "2380").nodes())
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("--peer-port-base: \"2380\" gives the same port to two of the 3");
    assertThatThrownBy(() -> plan("client-port-base", "65534").nodes())
        .hasMessageContaining("from 1 to 65533");
  }

  @Test
  void the_host_must_be_this_machine() {
    for (var host : List.of("192.0.2.1", "http://localhost", "localhost:2379", "a/b")) {
      assertThatThrownBy(() -> plan("host", host, "client-port-base", "9000").nodes())
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("--host: \"" + host + "\"");
    }
  }

  @Test
  void limits_of_the_log_become_flags_of_the_nodes() {
    var node = LocalNode.planned("n1", "127.0.0.1", 1, 2);
    assertThat(plan().serverFlags(node)).isEmpty();
    assertThat(plan("max-wal-entries", "1000").serverFlags(node))
        .containsExactly("--snapshot-count=1000", "--snapshot-catchup-entries=1000");
    assertThat(plan("max-wal-entries", "9000", "snapshot-interval", "500").serverFlags(node))
        .containsExactly("--snapshot-count=500", "--snapshot-catchup-entries=5000");
    assertThat(plan("data-base-path", "/d", "wal-subdir", "log").serverFlags(node))
        .containsExactly("--wal-dir=/d/log/n1");
    for (var name : List.of("../log", "/log", "..", "n1")) {
      assertThatThrownBy(() -> plan("wal-subdir", name).serverFlags(node))
          .isInstanceOf(ConfigException.class);
    }
  }

  @Test
  void settings_that_differ_from_existing_data_are_errors() {
    var known = List.of(LocalNode.parse("n1 9000 0 1970-01-01T00:00:00Z"));
    plan("node-count", "1", "client-port-base", "9000", "peer-port-base", "9001").check(known);
    assertThatThrownBy(() -> plan("node-count", "3").check(known))
        .hasMessageContaining("has 1 nodes since its first start");
    assertThatThrownBy(() -> plan("client-port-base", "9001").check(known))
        .hasMessageContaining("client ports from 9000 on");
  }

  @Test
  void a_line_of_the_list_keeps_all_values() {
    var node = LocalNode.planned("n2", "::1", 9000, 9100);
    assertThat(LocalNode.parse(node.line())).isEqualTo(node);
    assertThat(node.clientUrl()).isEqualTo("http://[::1]:9000");
  }
}
