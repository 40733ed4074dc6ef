package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.proto.v1.Finding;
import java.util.stream.Stream;

/// The findings about a primary and its standby.
final class PairChecks {
  private PairChecks() {}

  static Stream<Finding.Builder> problem(ClusterFacts facts) {
    var pair = facts.description().getPair();
    if (pair.getProblem().isEmpty()) {
      return Stream.empty();
    }
    var found =
        pair.getWaiting()
            ? finding("cluster-waiting", WARNING, "This new cluster serves no clients")
                .setRemedy("Make it a standby, or let it serve alone.")
            : finding(
                    "standby-failing",
                    WARNING,
                    "Replication with " + pair.getPeer() + " has no current copy")
                .setRemedy(
                    "Correct the cause. Until then, a failover loses all further writes. If the primary is permanently lost, follow docs/operate/recovery.md#lost-site.");
    return Stream.of(
        found
            .setCause("The problem is: " + pair.getProblem() + ".")
            .setCommand("concord standby status"));
  }

  static Stream<Finding.Builder> risks(ClusterFacts facts) {
    var warnings = facts.description().getPair().getWarningsList();
    return warnings.isEmpty()
        ? Stream.empty()
        : Stream.of(
            finding(
                    "standby-differs",
                    NOTICE,
                    "The primary and the standby protect the data differently")
                .setCause("The difference is: " + String.join("; ", warnings) + ".")
                .setRemedy(
                    "Backup schedules and encryption are not copied. Set them up in both clusters.")
                .setCommand("concord standby status"));
  }
}
