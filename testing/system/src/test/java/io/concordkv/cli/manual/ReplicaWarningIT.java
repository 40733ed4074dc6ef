package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import org.junit.jupiter.api.Test;

/// `concord endpoint health` in a cluster whose keyspaces lack replicas.
final class ReplicaWarningIT {
  @Test
  void missing_replicas_are_a_warning_that_keeps_the_exit_code() {
    try (var cluster = TestCluster.inProcess("replica-warning", 3, "--bcrypt-cost=4")) {
      cluster.ok("keyspace create parts --shards=2");
      cluster.ok("keyspace create own --root-password=other");
      var _ = Eventually.until(() -> cluster.run("endpoint health"), ran -> ran.err().isEmpty());

      cluster.member(2).stop();
      var health =
          Eventually.until(
              () -> cluster.run("endpoint health"), ran -> ran.err().contains("4 of 4 shards"));
      assertThat(health.succeeded()).contains("is healthy");
      assertThat(health.err()).contains("default, parts, own", "member can-stop");

      var tenant = cluster.run("endpoint health --keyspace=own --user=root:other");
      assertThat(tenant.succeeded()).contains("is healthy");
      assertThat(tenant.err()).isEmpty();

      var _ = cluster.startInProcess(2);
      cluster.ok("user add root:secret");
      cluster.ok("user add web:secret");
      cluster.ok("auth enable");
      var limited = cluster.run("endpoint health --user=web:secret");
      assertThat(limited.succeeded()).contains("is healthy");
      assertThat(limited.err()).contains("the replicas were not checked");
    }
  }
}
