package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.api.ComparisonRules;
import java.time.Duration;
import java.util.Set;

/// `--corrupt-check-time`, `--compact-hash-check-time` and `--feature-gates`, and the former flags
/// of these features.
final class ComparisonSettings {
  private ComparisonSettings() {}

  private static Set<String> gates(ServerSettings settings) {
    return FeatureGates.of(
        settings.text(ServerSetting.FEATURE_GATES), settings.origin(ServerSetting.FEATURE_GATES));
  }

  static ComparisonRules of(ServerSettings settings) {
    var gates = gates(settings);
    boolean atStart =
        gates.contains("InitialCorruptCheck") || settings.flag(ServerSetting.INITIAL_CORRUPT_CHECK);
    boolean compactions =
        gates.contains("CompactHashCheck")
            || settings.flag(ServerSetting.COMPACT_HASH_CHECK_ENABLED);
    var interval = settings.duration(ServerSetting.COMPACT_HASH_CHECK_TIME);
    if (compactions && interval.isZero()) {
      throw new ConfigException("--compact-hash-check-time must be >0 (set to 0s)");
    }
    return new ComparisonRules(
        atStart,
        settings.duration(ServerSetting.CORRUPT_CHECK_TIME),
        compactions ? interval : Duration.ZERO);
  }
}
