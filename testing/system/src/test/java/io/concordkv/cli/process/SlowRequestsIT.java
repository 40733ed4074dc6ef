package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SlowRequestsIT {
  @Test
  void the_log_names_the_key_of_a_slow_request_but_not_its_value() {
    try (var cluster = TestCluster.inProcess("slow", 1, "--warning-unary-request-duration=1us");
        var client = cluster.client(Duration.ofSeconds(10))) {
      for (int i = 0; i < 20; i++) {
        client.kv().put("the-key", "the-value");
      }
      Eventually.holds(
          "the log has a put",
          TestCluster.READY,
          () -> cluster.member(0).output().contains("KV/Put took="));
      var lines =
          cluster.member(0).output().lines().filter(line -> line.contains("slow request")).toList();
      assertThat(lines).hasSizeLessThanOrEqualTo(10).noneMatch(line -> line.contains("the-value"));
      assertThat(lines).anyMatch(line -> line.contains("KV/Put took=") && line.contains("the-key"));
    }
  }
}
