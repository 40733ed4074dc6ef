package io.concordkv.cli.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Rate limits as an operator uses them.
final class RateLimitIT {
  @RegisterExtension static final TestCluster NODES = TestCluster.of("rates", 2);

  private static void putOften(String keyspace, int member) {
    var client = NODES.client(NODES.options(member).withKeyspace(keyspace));
    for (int i = 0; i < 30; i++) {
      client.kv().put("k" + i, "v");
    }
  }

  private static String metrics(int member) {
    try (var page = URI.create(NODES.url(member) + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void doctor_and_the_metrics_name_a_keyspace_beyond_its_limit_and_the_client_of_passed_calls() {
    NODES.ok("keyspace create team --replicas=1 --rate-limit=1 --rate-limit-mode=report");
    assertThat(NODES.ok("keyspace describe team"))
        .contains("\"RateLimit\" : 1", "\"RateLimitMode\" : \"report\"");

    putOften("team", 0);
    putOften("team", 1);

    assertThat(Eventually.until(() -> NODES.run("doctor").out(), out -> out.contains("rate limit")))
        .contains("The keyspace team exceeds its rate limit at", "127.0.0.1:");
    assertThat(metrics(0) + metrics(1))
        .containsPattern("concordkv_keyspace_calls_total\\{keyspace=\"team\",kind=\"write\"} 60\\b")
        .containsPattern("concordkv_keyspace_rate_limited_calls_total\\{keyspace=\"team\"} [1-9]");
  }

  @Test
  void a_command_is_rejected_before_its_deadline_and_names_the_limit_also_when_it_is_forwarded() {
    NODES.ok("keyspace create slow --replicas=1 --rate-limit=1");

    for (int member : new int[] {0, 1}) {
      var error =
          Eventually.until(
              () -> NODES.runAt(member, "--keyspace=slow --command-timeout=400ms put k v").err(),
              text -> text.contains("too many requests"));
      assertThat(error).contains("rate limit of 1 ");
    }
  }

  @Test
  void a_limit_changes_alone_and_wrong_values_are_refused() {
    NODES.ok("keyspace create orders --shards=2 --rate-limit=500");
    NODES.ok("keyspace alter orders --quota-bytes=99999999");
    assertThat(NODES.ok("keyspace describe orders")).contains("\"RateLimit\" : 500", "enforce");
    putOften("orders", 0);
    assertThat(NODES.refused("keyspace alter orders --rate-limit=-1")).contains("0 for no limit");
    assertThat(NODES.refused("keyspace alter orders --rate-limit-mode=log"))
        .contains("enforce or report");
    var tooHigh = KeyspaceSettings.newBuilder().setRateLimit(1L << 40).build();
    assertThatThrownBy(() -> NODES.client().keyspaces().alter("orders", tooHigh))
        .hasMessageContaining(ErrorCode.BAD_SETTING.message());

    NODES.ok("keyspace alter orders --rate-limit=0");

    assertThat(NODES.ok("keyspace describe orders")).doesNotContain("RateLimit");
  }
}
