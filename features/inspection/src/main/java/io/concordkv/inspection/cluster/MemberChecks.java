package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.IN_TURN;
import static io.concordkv.inspection.cluster.ClusterFacts.counted;
import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.listed;
import static io.concordkv.inspection.cluster.ClusterFacts.name;
import static io.concordkv.inspection.cluster.ClusterFacts.size;
import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.ShardDescription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The findings about the resources and the settings of single members.
final class MemberChecks {
  /// Members report at different times, so a busy cluster always shows a smaller lag.
  static final long LAG_ENTRIES = 10_000;

  /// The limit of the shipped alert rule.
  static final long SLOW_SYNC_MICROS = 500_000;

  /// With fewer syncs, only one that takes [#STALLED_SYNC_MICROS] is a finding.
  static final long LEAST_SYNCS = 20;

  static final long STALLED_SYNC_MICROS = 2_000_000;

  /// The space for the log. A member also keeps up to [#COMPACTION_BYTES] for compactions.
  static final long LOW_DISK_BYTES = 512 << 20;

  private static final long COMPACTION_BYTES = 1 << 30;

  private MemberChecks() {}

  static Stream<Finding.Builder> lag(ClusterFacts facts) {
    return facts
        .reporting()
        .filter(member -> member.getLagEntries() >= LAG_ENTRIES)
        .map(member -> {
          var shard =
              Collections.max(facts.shards(), Comparator.comparingLong(each -> lag(each, member)));
          return finding(
                  "lag",
                  WARNING,
                  String.format(
                      Locale.ROOT,
                      "%s is %,d log entries behind",
                      name(member),
                      member.getLagEntries()))
              .setMember(member.getId())
              .setKeyspace(shard.getKeyspace())
              .setCause(
                  "It lags most in shard %d of the keyspace %s. Its reads there are slow or stale, and its watches are late."
                      .formatted(shard.getId(), shard.getKeyspace()))
              .setRemedy(
                  "After a start, wait until it has caught up. If the lag grows, check its disk,"
                      + " its processors and its network.")
              // `status` shows only the log of the default keyspace, and `doctor` the largest lag.
              .setCommand(
                  shard.getId() == facts.defaultShard().getId()
                      ? "concord status --all -w table"
                      : "concord doctor");
        });
  }

  private static long lag(ShardDescription shard, MemberDescription member) {
    return shard.getReplicasList().stream()
        .filter(replica -> replica.getMember() == member.getId())
        .mapToLong(replica -> replica.getLagEntries())
        .sum();
  }

  static Stream<Finding.Builder> slowDisk(ClusterFacts facts) {
    return facts
        .reporting()
        .filter(member ->
            member.getReport().getLogSyncP99Micros()
                > (member.getReport().getLogSyncs() >= LEAST_SYNCS
                    ? SLOW_SYNC_MICROS
                    : STALLED_SYNC_MICROS))
        .map(member ->
            finding("slow-disk", WARNING, "The disk of %s is slow".formatted(name(member)))
                .setMember(member.getId())
                .setCause(
                    "The 99th percentile of its recent log syncs is %d ms. Writes wait for such syncs."
                        .formatted(member.getReport().getLogSyncP99Micros() / 1000))
                .setRemedy(
                    "Keep other programs off its disk, or move its data directory to a faster one."
                        + IN_TURN));
  }

  static Stream<Finding.Builder> lowDisk(ClusterFacts facts) {
    return facts
        .reporting()
        .filter(member -> {
          long free = member.getReport().getDiskFreeBytes();
          long needed =
              LOW_DISK_BYTES + Math.min(member.getReport().getDiskUsedBytes(), COMPACTION_BYTES);
          return free >= 0
              && (free < needed || ConditionChecks.has(member, MemberCondition.Kind.DISK_LOW));
        })
        .filter(member -> !ConditionChecks.has(member, MemberCondition.Kind.DISK_FULL))
        .map(member ->
            finding(
                    "low-disk",
                    WARNING,
                    "The disk of %s has only %s free"
                        .formatted(name(member), size(member.getReport().getDiskFreeBytes())))
                .setMember(member.getId())
                .setCause(
                    "A member rejects new data when its log and its compactions need the remaining space.")
                .setRemedy(
                    "Enlarge the disk, delete old snapshots, or delete keys and compact the history."));
  }

  static Stream<Finding.Builder> mixedVersions(ClusterFacts facts) {
    var names = new TreeMap<String, List<String>>();
    facts
        .reporting()
        .forEach(member ->
            names
                .computeIfAbsent(member.getReport().getVersion(), _ -> new ArrayList<>())
                .add(name(member)));
    if (names.size() <= 1) {
      return Stream.empty();
    }
    var groups = new StringJoiner("; ", "", ".");
    names.forEach((version, members) -> groups.add(listed(members) + ": " + version));
    return Stream.of(
        finding("mixed-versions", NOTICE, "The members run different releases")
            .setCause(groups + " New features are unavailable until all members support them.")
            .setRemedy("Finish the rolling upgrade." + IN_TURN));
  }

  static Stream<Finding.Builder> openUpgrade(ClusterFacts facts) {
    int format = facts.description().getRollbackFormat();
    if (format == 0) {
      return Stream.empty();
    } else if (format < ClusterFeature.OLDEST_PEER.format()) {
      return Stream.of(
          finding("upgrade-not-finalized", WARNING, "The upgrade is not finalized")
              .setCause(
                  "The data has %s, so writes with idempotency keys are rejected. ConcordKV's clients send a key with each write."
                      .formatted(ClusterFeature.describeFormat(format)))
              .setRemedy(
                  "Start all members with this release, and run concord upgrade finalize. This cannot be undone.")
              .setCommand("concord upgrade status"));
    }
    return Stream.of(
        finding("upgrade-not-finalized", NOTICE, "The upgrade is not finalized")
            .setCause(
                "The cluster still writes data %s, so a rollback is possible. Features that need %s are rejected."
                    .formatted(
                        ClusterFeature.describeFormat(format),
                        ClusterFeature.describeNewestFormat()))
            .setRemedy(
                "When all members run the new release and you want to keep it, run concord upgrade finalize. This cannot be undone.")
            .setCommand("concord upgrade status"));
  }

  static Stream<Finding.Builder> laggingWatches(ClusterFacts facts) {
    return facts
        .reporting()
        .filter(member -> member.getReport().getLaggingWatchers() > 0)
        .map(member ->
            finding(
                    "lagging-watches",
                    NOTICE,
                    "%s has %s"
                        .formatted(
                            name(member),
                            counted(member.getReport().getLaggingWatchers(), "lagging watcher")))
                .setMember(member.getId())
                .setCause(
                    "Their clients read too slowly, or began at an old revision. A watch is"
                        + " canceled when a compaction removes revisions that it still needs.")
                .setRemedy(
                    "Find the clients in the list of watchers. Let them read faster, or watch fewer keys.")
                .setCommand("concord watchers"));
  }

  static Stream<Finding.Builder> openToWebPages(ClusterFacts facts) {
    var open =
        facts
            .reporting()
            .filter(member -> member.getReport().getOpenToWebPages())
            .map(ClusterFacts::name)
            .toList();
    if (open.isEmpty() || facts.description().getAuthentication()) {
      return Stream.empty();
    }
    return Stream.of(
        finding("open-to-web-pages", WARNING, "Any web page can read and change the data")
            .setCause(
                ("Authentication is off, and --cors is * on %s. So each page in a browser that reaches"
                        + " the client port can call the JSON gateway.")
                    .formatted(listed(open)))
            .setRemedy(
                "Start the members without --cors, or with the origins of your own pages."
                    + " Or enable authentication with these commands."
                    + IN_TURN)
            .setCommand("concord user add root && concord auth enable"));
  }
}
