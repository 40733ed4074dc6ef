package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftOptions;
import io.concordkv.txn.DeadlockRule;
import java.time.Duration;

/// Reads the settings of the node: consensus, members, history and background work.
final class NodeSettings {
  /// Minimum interval. Shorter values are raised to it, as in etcd.
  private static final Duration SHORTEST_PROGRESS = Duration.ofMillis(100);

  private NodeSettings() {}

  /// The limits that depend on the memory of the process keep their defaults.
  static NodeConfig of(ServerSettings settings) {
    long heartbeat = settings.number(ServerSetting.HEARTBEAT_INTERVAL, 1, 60_000);
    long election = electionTimeout(settings).toMillis();
    if (election < 5 * heartbeat) {
      throw new ConfigException(
          "--election-timeout (%d ms) must be at least five times --heartbeat-interval (%d ms)"
              .formatted(election, heartbeat));
    }

    return NodeConfig.builder()
        .raft(RaftOptions.DEFAULT.forRoundTrip(maxRoundTrip(settings)))
        .tick(Duration.ofMillis(heartbeat))
        .electionTicks(Math.toIntExact(election / heartbeat))
        .snapshotEntries(entries(settings, ServerSetting.SNAPSHOT_COUNT))
        .catchUpEntries(entries(settings, ServerSetting.SNAPSHOT_CATCHUP_ENTRIES))
        .watch(WatchOptions.DEFAULT.withProgressInterval(watchProgress(settings)))
        .members(members(settings))
        .leaders(leaders(settings))
        .background(background(settings))
        .build();
  }

  static Duration electionTimeout(ServerSettings settings) {
    long millis = settings.number(ServerSetting.ELECTION_TIMEOUT, 1, 600_000);
    long roundTrips = 10 * maxRoundTrip(settings).toMillis();
    if (settings.given(ServerSetting.ELECTION_TIMEOUT) && millis < roundTrips) {
      throw new ConfigException(
          "--election-timeout (%d ms) must be at least ten times --max-round-trip: omit it, or use %d"
              .formatted(millis, roundTrips));
    }
    return Duration.ofMillis(Math.max(millis, roundTrips));
  }

  private static Duration maxRoundTrip(ServerSettings settings) {
    var time = settings.duration(ServerSetting.MAX_ROUND_TRIP);
    if (time.isNegative() || time.toMillis() > 1000) {
      throw new ConfigException(
          settings.origin(ServerSetting.MAX_ROUND_TRIP)
              + " must be a time of at most 1s, such as 80ms");
    }
    return time;
  }

  private static MemberRules members(ServerSettings settings) {
    return new MemberRules(
        settings.flag(ServerSetting.STRICT_RECONFIG_CHECK),
        settings.limit(ServerSetting.MAX_LEARNERS, 0, 1000),
        settings.number(ServerSetting.LEARNER_PROMOTION_MARGIN, 0, 1_000_000),
        settings.duration(ServerSetting.REPLACE_AFTER),
        PlacementSettings.balancing(settings),
        settings.number(ServerSetting.SHARD_SPLIT_BYTES, 0, Long.MAX_VALUE),
        settings.flag(ServerSetting.AUTO_FINALIZE_UPGRADES));
  }

  private static LeaderRules leaders(ServerSettings settings) {
    return new LeaderRules(
        Math.toIntExact(
            settings.number(ServerSetting.LEADER_LEASE_DRIFT, 0, LeaderRules.MAX_DRIFT_PERCENT)),
        Math.toIntExact(
            settings.number(ServerSetting.ELECTION_PRIORITY, 0, RaftConfig.HIGHEST_PRIORITY)),
        deadlocks(settings),
        maxRoundTrip(settings));
  }

  private static BackgroundLimits background(ServerSettings settings) {
    return BackgroundLimits.builder()
        .retention(RetentionSettings.of(settings))
        .comparison(ComparisonSettings.of(settings))
        .journalBytes(settings.number(ServerSetting.JOURNAL_BYTES, 1024, Long.MAX_VALUE))
        .snapshotBytesPerSecond(
            settings.number(ServerSetting.SNAPSHOT_BYTES_PER_SECOND, 0, 1L << 40))
        .quotaBytes(Math.max(0, RequestOptions.of(settings).quotaBytes()))
        .build();
  }

  /// 0 stands for the default, as in etcd.
  private static long entries(ServerSettings settings, ServerSetting setting) {
    long entries = settings.number(setting, 0, Long.MAX_VALUE);
    return entries == 0 ? Long.parseLong(setting.otherwise()) : entries;
  }

  private static Duration watchProgress(ServerSettings settings) {
    var interval = settings.duration(ServerSetting.WATCH_PROGRESS_NOTIFY_INTERVAL);
    if (interval.isZero()) {
      return WatchOptions.DEFAULT.progressInterval();
    }
    return interval.compareTo(SHORTEST_PROGRESS) < 0 ? SHORTEST_PROGRESS : interval;
  }

  private static DeadlockRule deadlocks(ServerSettings settings) {
    return switch (settings.text(ServerSetting.DEADLOCKS)) {
      case "prevent" -> DeadlockRule.PREVENT;
      case "detect" -> DeadlockRule.DETECT;
      default ->
          throw new ConfigException(
              settings.origin(ServerSetting.DEADLOCKS) + " must be prevent or detect");
    };
  }
}
