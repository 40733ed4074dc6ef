package io.concordkv.cli.readiness;

import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.text.GoIntegers;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberReport;
import java.math.BigInteger;
import java.util.List;
import java.util.TreeMap;

/// The checks that the data stays within the disks and the memory.
final class CapacityChecks {
  /// A large keyspace gets no new keys from 7/8 of the limit on.
  private static final int MAX_MEMORY_PERCENT = 70;

  /// The disk space for each byte of a quota, as in docs/operate/sizing.md.
  private static final int DISK_PER_QUOTA = 5;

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
    var settings =
        MemberRule.all(
            facts,
            "The quota of each keyspace fits the disks of its members.",
            new MemberRule(
                "The quota is missing or exceeds the available disk space of %s.",
                quotaAdvice(facts),
                report -> {
                  long quota =
                      GoIntegers.parse(MemberRule.text(report, ServerSetting.QUOTA_BACKEND_BYTES));
                  return quota > 0 && (report.getDiskFreeBytes() < 0 || quota <= roomBytes(report));
                }));
    // Keyspaces inherit a wrong setting, and need no remedy of their own for it.
    return settings.status() == CheckResult.Status.FAILED
        ? settings
        : settings.and(keyspaceQuotas(facts)).and(diskIsKnown(facts));
  }

  private static long roomBytes(MemberReport report) {
    return report.getDiskFreeBytes() + report.getDiskUsedBytes();
  }

  private static List<MemberDescription> withKnownDisk(ProductionFacts facts) {
    return facts.members().stream()
        .filter(member -> member.hasReport() && member.getReport().getDiskFreeBytes() >= 0)
        .toList();
  }

  private static String quotaAdvice(ProductionFacts facts) {
    return "Restart them with a --quota-backend-bytes above the size of their data."
        + withKnownDisk(facts).stream()
            .map(member -> roomBytes(member.getReport()))
            .min(Long::compare)
            .map(bytes ->
                " The disks hold at most %d bytes; %d leaves room for restores and test restores."
                    .formatted(bytes, bytes / DISK_PER_QUOTA))
            .orElse("");
  }

  /// A keyspace may have a quota of its own, and several shards on one member.
  private static CheckResult keyspaceQuotas(ProductionFacts facts) {
    var tooLarge = new TreeMap<String, String>();
    for (var member : withKnownDisk(facts)) {
      var sums = new TreeMap<String, BigInteger>();
      for (var shard : facts.shards()) {
        if (shard.getPlacementList().contains(member.getId())) {
          sums.merge(
              shard.getKeyspace(), BigInteger.valueOf(shard.getQuotaBytes()), BigInteger::add);
        }
      }
      var room = BigInteger.valueOf(roomBytes(member.getReport()));
      sums.forEach((name, bytes) -> {
        if (bytes.compareTo(room) > 0) {
          tooLarge.putIfAbsent(
              name,
              "%s (%d bytes on %s, which has room for %d)"
                  .formatted(name, bytes, MemberRule.name(member), room));
        }
      });
    }
    return tooLarge.isEmpty()
        ? CheckResult.passed("")
        : CheckResult.failed(
            "These keyspaces can fill a disk: "
                + CheckResult.listed(List.copyOf(tooLarge.values()))
                + ".",
            "Set a lower quota, as in concord keyspace alter %s --quota-bytes=BYTES."
                .formatted(tooLarge.firstKey()));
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
            "Repeat the command. If the result stays, check that the disk responds.");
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
                + " % of their memory on %s. New keys are rejected at 87 % or more.",
            "Restart them with a larger heap, as in CONCORD_SERVER_JAVA_OPTS=-Xmx8g, or delete keys.",
            report -> memoryPercent(report) <= MAX_MEMORY_PERCENT));
  }

  private static long memoryPercent(MemberReport report) {
    if (report.getStateMemoryLimitBytes() <= 0) {
      throw new MemberRule.Unreported();
    }
    return report.getStateMemoryBytes() * 100 / report.getStateMemoryLimitBytes();
  }
}
