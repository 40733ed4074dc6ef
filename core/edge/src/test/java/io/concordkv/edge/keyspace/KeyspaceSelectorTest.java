package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

final class KeyspaceSelectorTest {
  private final KeyspaceSelector selector =
      new KeyspaceSelector("kv.example", () -> Set.of("n1.kv.example", "10.0.0.1"));

  private String select(String authority) {
    return selector.select(null, "", authority);
  }

  @Test
  void the_header_comes_first_then_the_address_then_the_host() {
    assertThat(selector.select("a", "b", "c.kv.example:2379")).isEqualTo("a");
    assertThat(selector.select(null, "b", "c.kv.example:2379")).isEqualTo("b");
    assertThat(selector.select(null, "", "c.kv.example:2379")).isEqualTo("c");
    assertThat(selector.select(null, "", "c.example:2379")).isEqualTo("default");
    assertThat(selector.select(null, "", null)).isEqualTo("default");
  }

  @Test
  void the_first_label_of_a_host_below_the_domain_is_the_name() {
    assertThat(select("team-a.kv.example")).isEqualTo("team-a");
    assertThat(select("team-a.n1.kv.example:2379")).isEqualTo("team-a");
    assertThat(select("Team-A.KV.Example.:2379")).isEqualTo("team-a");
  }

  @Test
  void hosts_outside_the_domain_select_the_default_keyspace() {
    assertThat(select("kv.example:2379")).isEqualTo("default");
    assertThat(select("team-a.notkv.example")).isEqualTo("default");
    assertThat(select("127.0.0.1:2379")).isEqualTo("default");
    assertThat(select("[::1]:2379")).isEqualTo("default");
    assertThat(select("[::1]")).isEqualTo("default");
  }

  @Test
  void the_host_of_a_member_selects_the_default_keyspace() {
    assertThat(select("n1.kv.example:2379")).isEqualTo("default");
    assertThat(select("n2.kv.example:2379")).isEqualTo("n2");
  }

  @Test
  void an_invalid_name_is_no_name_of_the_default_keyspace() {
    assertThat(selector.select("", "", null)).isEmpty();
    assertThat(select(".kv.example")).isEmpty();
    assertThat(selector.select("a,b", "", null)).isEqualTo("a,b");
  }

  @Test
  void without_a_domain_hosts_select_nothing() {
    var plain = new KeyspaceSelector("", Set::of);
    assertThat(plain.select(null, "", "team-a.kv.example")).isEqualTo("default");
    assertThat(plain.select("team-a", "", null)).isEqualTo("team-a");
  }
}
