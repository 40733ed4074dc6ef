package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.IN_TURN;
import static io.concordkv.inspection.cluster.ClusterFacts.size;

import io.concordkv.node.limits.MemoryShare;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberReport;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// The findings about keyspaces that approach their share of a member's memory. A member reports
/// them in the form of [OverloadChecks], the largest one first.
final class MemoryChecks {
  private static final String LOW = "memory_low";
  private static final String FULL = "memory_full";
  private static final double LOW_RATIO = 0.8;
  private static final double FULL_RATIO = 0.99;
  private static final int MAX_REPORTED = 10;
  private static final String REMEDY =
      "Reduce the keys, leases or watches of %s, move keyspaces to other members, or set a larger heap with CONCORD_SERVER_JAVA_OPTS=-Xmx..."
          + IN_TURN;

  private MemoryChecks() {}

  static void report(List<MemoryShare> shares, MemberReport.Builder report) {
    shares.stream()
        .filter(share -> share.usedRatio() >= LOW_RATIO)
        .sorted(Comparator.comparingLong(MemoryShare::heldBytes).reversed())
        .limit(MAX_REPORTED)
        .forEach(share ->
            report
                .addConditionsBuilder()
                .setKind(share.usedRatio() < FULL_RATIO ? LOW : FULL)
                .setText(describe(share)));
  }

  private static String describe(MemoryShare share) {
    return "%s: It holds %s of the memory for %s, and can get %s more. The largest keyspace is rejected first."
        .formatted(
            share.keyspace(),
            size(share.heldBytes()),
            share.use().label(),
            size(share.roomBytes()));
  }

  static Stream<Finding.Builder> low(ClusterFacts facts) {
    return OverloadChecks.of(
        facts, LOW, Severity.WARNING, "is near its memory limit at %s", REMEDY);
  }

  static Stream<Finding.Builder> full(ClusterFacts facts) {
    return OverloadChecks.of(
        facts, FULL, Severity.SERIOUS, "has reached its memory limit at %s", REMEDY);
  }
}
