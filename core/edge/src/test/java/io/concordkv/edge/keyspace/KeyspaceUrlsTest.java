package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class KeyspaceUrlsTest {
  private final KeyspaceUrls urls = new KeyspaceUrls("kv.example");

  @Test
  void a_host_below_the_domain_gets_the_name_in_front() {
    assertThat(urls.of(List.of("http://n1.kv.example:2379"), "a", "a.n2.kv.example:2379"))
        .containsExactly("http://a.n1.kv.example:2379");
  }

  @Test
  void another_host_is_replaced_by_the_name_and_the_domain() {
    assertThat(
            urls.of(
                List.of("https://10.0.0.1:2379", "https://10.0.0.2:2379", "https://kv.example:1"),
                "a",
                "a.kv.example:2379"))
        .containsExactly("https://a.kv.example:2379", "https://a.kv.example:1");
  }

  @Test
  void a_listen_address_leads_to_itself() {
    assertThat(urls.of(List.of("http://10.0.0.1:2379"), "a", "10.0.0.1:2400"))
        .containsExactly("http://10.0.0.1:2400");
  }

  @Test
  void a_client_with_the_header_gets_the_urls_of_the_members() {
    var members = List.of("http://10.0.0.1:2379", "unix:///run/kv");
    assertThat(urls.of(members, "a", null)).isEqualTo(members);
  }
}
