package io.concordkv.cli.readiness;

import io.concordkv.cli.config.ServerSetting;
import io.concordkv.cli.text.GoIntegers;
import io.concordkv.proto.v1.MemberReport;

/// The checks that the data stays within the disks and the memory.
final class CapacityChecks {
  /// A large keyspace gets no new keys from 7/8 of the limit on.
  private static final int MAX_MEMORY_PERCENT = 70;

  private CapacityChecks() {}

  static CheckResult compaction(ProductionFacts facts) {
    return MemberRule.all(
        facts,
        "The history is compacted automatically.",
        new MemberRule(
            "The history is never compacted by %s.",
            "Restart them with --auto-compaction-retention=1h. Waive this check if a client such as Kubernetes compacts.",
            MemberReport::getAutoCompaction));
  }

  static CheckResult quota(ProductionFacts facts) {
    return MemberRule.all(
            facts,
            "Each member has a quota that fits its disk.",
            new MemberRule(
                "Clients can fill the disk of %s.",
                "Restart them with --quota-backend-bytes, at most half the size of the disk.",
                report -> {
                  long quota =
                      GoIntegers.parse(MemberRule.text(report, ServerSetting.QUOTA_BACKEND_BYTES));
                  return quota > 0
                      && (report.getDiskFreeBytes() < 0
                          || quota <= report.getDiskFreeBytes() + report.getDiskUsedBytes());
                }))
        .and(diskIsKnown(facts));
  }

  private static CheckResult diskIsKnown(ProductionFacts facts) {
    var unknown =
        facts.members().stream()
            .filter(member -> member.getReport().getDiskFreeBytes() < 0)
            .map(MemberRule::name)
            .toList();
    return unknown.isEmpty()
        ? CheckResult.passed("")
        : CheckResult.unknown(
            "The free disk space of " + CheckResult.listed(unknown) + " is unknown.",
            "Repeat the command. If the result stays, check that the disk answers.");
  }

  static CheckResult memory(ProductionFacts facts) {
    long fullest =
        facts.members().stream()
            .map(member -> member.getReport())
            .filter(report -> report.getStateMemoryLimitBytes() > 0)
            .mapToLong(CapacityChecks::memoryPercent)
            .max()
            .orElse(0);
    return MemberRule.all(
        facts,
        "Keys use %d %% of their memory on the fullest member.".formatted(fullest),
        new MemberRule(
            "Keys use up to "
                + fullest
                + " % of their memory on %s. New keys are refused from 87 % on.",
            "Restart them with a larger heap, as in CONCORD_JAVA_OPTS=-Xmx8g, or delete keys.",
            report -> memoryPercent(report) <= MAX_MEMORY_PERCENT));
  }

  private static long memoryPercent(MemberReport report) {
    if (report.getStateMemoryLimitBytes() <= 0) {
      throw new MemberRule.Unreported();
    }
    return report.getStateMemoryBytes() * 100 / report.getStateMemoryLimitBytes();
  }
}
