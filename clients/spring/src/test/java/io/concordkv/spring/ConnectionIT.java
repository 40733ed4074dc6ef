package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static io.concordkv.spring.TestApplication.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.ApplicationContext;

@ConcordTest
@Timeout(180)
class ConnectionIT {
  private static void register(ConcordClient client, String service) {
    var json = "{\"service\":\"" + service + "\",\"host\":\"a\",\"port\":1}";
    client.kv().put("services/" + service + "/a:1", json);
  }

  private static Health health(ApplicationContext application) {
    return Objects.requireNonNull(
        application.getBean("concordHealthIndicator", HealthIndicator.class).health());
  }

  /// As after a restore, the new keyspace has another history with lower revisions.
  @Test
  void imports_and_discovery_recover_in_another_history(
      ClientOptions options, ConcordClient client) {
    for (int write = 0; write < 20; write++) {
      client.kv().put("shop/greeting", "first");
    }
    register(client, "gone");
    try (var application = start(options, "spring.config.import=concord:shop");
        var admin = ConcordClient.open(options.withKeyspace("default"))) {
      var discovery = application.getBean(DiscoveryClient.class);
      assertThat(discovery.getServices()).containsExactly("gone");
      assertThat(health(application).getStatus()).isEqualTo(Status.UP);

      admin.keyspaces().dropByForce(options.keyspace());
      eventually(() ->
          assertThat(String.valueOf(health(application).getDetails().get("stale")))
              .contains("concord:shop/", "discovery"));
      assertThat(health(application).getStatus()).isEqualTo(Status.DOWN);
      assertThat(discovery.getServices()).containsExactly("gone");

      admin.keyspaces().create(options.keyspace());
      client.kv().put("shop/greeting", "second");
      register(client, "new");
      eventually(() -> {
        assertThat(application.getEnvironment().getProperty("greeting")).isEqualTo("second");
        assertThat(discovery.getServices()).containsExactly("new");
        assertThat(health(application).getStatus()).isEqualTo(Status.UP);
      });
    }
  }

  @Test
  void an_import_uses_the_proxy(ClientOptions options) throws IOException {
    String proxy;
    try (var closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      proxy = "127.0.0.1:" + closed.getLocalPort();
    }
    assertThatThrownBy(() ->
            start(options, "spring.config.import=concord:shop", "concord.proxy=http://" + proxy))
        .hasMessageContainingAll("cannot import", proxy);
  }

  @Test
  void the_client_reads_the_members_in_the_period(ClientOptions options) {
    try (var application = start(options, "concord.member-refresh=1")) {
      var meters = new SimpleMeterRegistry();
      application.getBean(ClientRequestTimers.class).bindTo(meters);
      var lists =
          meters.timer("concord.client.requests", "method", "Cluster/MemberList", "outcome", "OK");
      eventually(() -> assertThat(lists.count()).isGreaterThan(2));
    }
  }
}
