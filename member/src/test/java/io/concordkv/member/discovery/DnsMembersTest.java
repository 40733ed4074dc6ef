package io.concordkv.member.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import io.concordkv.member.options.DiscoveryOptions;
import io.concordkv.testkit.NameServer;
import io.concordkv.testkit.NameServer.Target;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

final class DnsMembersTest {
  private static SortedMap<String, List<String>> find(
      Map<String, List<Target>> records, String service, String own) throws IOException {
    try (var server = new NameServer(records)) {
      return DnsMembers.find(
          new DiscoveryOptions.Dns("example.com", service),
          "n1",
          List.of(own),
          new SrvRecords(Optional.of(server.url()), SearchDomains.NONE));
    }
  }

  @Test
  void srv_records_name_the_members_and_the_own_address_has_the_own_name() throws IOException {
    var records =
        Map.of(
            "_etcd-server._tcp.example.com",
            List.of(new Target("localhost.", 2380), new Target("127.0.0.1.", 2480)),
            "_etcd-server-ssl._tcp.example.com",
            List.of(new Target("localhost.", 2580)));
    var found = find(records, "", "http://127.0.0.1:2380");
    assertThat(found).hasSize(3).containsEntry("n1", List.of("http://localhost:2380"));
    assertThat(found.values().stream().flatMap(List::stream))
        .containsExactlyInAnyOrder(
            "http://localhost:2380", "http://127.0.0.1:2480", "https://localhost:2580");
  }

  @Test
  void a_service_name_selects_other_records() throws IOException {
    var records = Map.of("_etcd-server-b._tcp.example.com", List.of(new Target("localhost.", 1)));
    assertThat(find(records, "b", "http://localhost:1")).containsOnlyKeys("n1");
    assertThatThrownBy(() -> find(records, "", "http://localhost:1"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("_etcd-server._tcp.example.com");
  }

  @Test
  void one_lookup_may_fail_if_the_other_has_records() throws IOException {
    var failing = "_etcd-server-ssl._tcp.example.com";
    var records =
        Map.of(
            failing,
            List.<Target>of(),
            "_etcd-server._tcp.example.com",
            List.of(new Target("localhost.", 1)));
    assertThat(find(records, "", "http://localhost:1")).containsOnlyKeys("n1");
    assertThatThrownBy(() -> find(Map.of(failing, List.of()), "", "http://localhost:1"))
        .hasMessageContaining("cannot query DNS");
  }

  @Test
  void a_record_without_tls_is_none_of_a_member_with_tls() {
    var records = Map.of("_etcd-server._tcp.example.com", List.of(new Target("localhost.", 1)));
    assertThatThrownBy(() -> find(records, "", "https://localhost:1"))
        .hasMessageContaining("add its record");
  }

  @Test
  void search_domains_complete_a_short_name() throws IOException {
    var search =
        SearchDomains.parse("search old\nsearch  a.local b.local # c\r\noptions ndots:5\n");
    var records =
        Map.of(
            "_etcd-server._tcp.etcd.a.local", List.<Target>of(),
            "_etcd-server._tcp.etcd.b.local", List.of(new Target("localhost.", 1)),
            "_etcd-server._tcp.etcd", List.of(new Target("localhost.", 2)));
    try (var server = new NameServer(records)) {
      var names = new SrvRecords(Optional.of(server.url()), search);
      assertThat(names.urls("etcd-server", "", "etcd")).hasToString("[http://localhost:1]");
      assertThat(names.urls("etcd-server", "", "etcd.")).hasToString("[http://localhost:2]");
    }
    assertThat(SearchDomains.parse("domain local").complete("a.b"))
        .containsExactly("a.b", "a.b.local");
  }

  @Test
  void a_member_without_a_record_is_refused() {
    var records = Map.of("_etcd-server._tcp.example.com", List.of(new Target("localhost.", 2380)));
    assertThatThrownBy(() -> find(records, "", "http://127.0.0.1:9"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("add its record");
  }
}
