package io.concordkv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BrowserRulesTest {
  private static BrowserRules rules(String... origins) {
    return new BrowserRules(
        List.of(origins), List.of("*", "Listed.example"), "KV.example", "n1.example"::equals);
  }

  @Test
  void a_star_permits_other_origins_only_at_the_paths_of_etcd() {
    var rules = rules("*", "https://named.example");
    assertThat(rules.allowedOrigin("https://other.example", true)).isEqualTo("*");
    assertThat(rules.allowedOrigin("https://other.example", false)).isEmpty();
    assertThat(rules.allowedOrigin("https://named.example", false)).isNotEmpty();
    assertThat(rules("none").allowedOrigin("https://other.example", true)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // Origin, host, port, Sec-Fetch-Site, TLS, whether the call runs
    "http://127.0.0.1:2379, 127.0.0.1, :2379, , false, true",
    "http://localhost, LocalHost, :80, , false, true",
    "http://n1.example, n1.example, '', , false, true",
    "http://n1.example., n1.example., '', , false, true",
    "http://tenant.kv.example, tenant.kv.example, '', , false, true",
    "http://listed.example, listed.example, '', , false, true",
    "https://any.example, any.example, '', , true, true",
    "https://proxy.example, proxy.example, '', same-origin, false, true",
    "https://proxy.example, proxy.example, '', , false, false",
    "http://any.example, any.example, '', , true, false",
    "http://rebound.example, rebound.example, '', , false, false",
    "http://rebound.example, rebound.example, '', same-origin, false, false",
    "http://otherkv.example, otherkv.example, '', , false, false",
    "http://127.0.0.1.example, 127.0.0.1.example, '', , false, false",
    "http://127.0.0.1:8080, 127.0.0.1, :2379, , false, false",
    "http://127.0.0.1:8080, 127.0.0.1, :2379, same-site, false, false",
    "null, 127.0.0.1, :2379, same-origin, false, false"
  })
  void a_call_needs_the_own_origin_and_a_host_that_cannot_be_rebound(
      String origin, String host, String port, @Nullable String site, boolean tls, boolean runs) {
    var headers = new DefaultHttpHeaders().set("Origin", origin).set("Host", host + port);
    if (site != null) {
      headers.set("Sec-Fetch-Site", site);
    }
    assertThat(rules("none").refusal(headers, host, tls) == null).isEqualTo(runs);
  }

  @Test
  void a_permitted_page_may_send_its_headers_but_only_a_listed_one_selects_a_keyspace() {
    var asked = "Idempotency-Key,concord-keyspace, grpc-metadata-concord-keyspace,authorization";
    var usual = "accept, content-type, authorization, idempotency-key";

    assertThat(BrowserRules.allowedHeaders("*", asked)).isEqualTo(usual);
    assertThat(BrowserRules.allowedHeaders("https://a.example", asked))
        .isEqualTo(usual + ", concord-keyspace, grpc-metadata-concord-keyspace");
  }
}
