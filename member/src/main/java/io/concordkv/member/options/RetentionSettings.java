package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.api.HistoryRetention;
import java.time.Duration;

/// `--auto-compaction-mode` and `--auto-compaction-retention`.
final class RetentionSettings {
  private static final long MAX_HOURS = Duration.ofNanos(Long.MAX_VALUE).toHours();

  private RetentionSettings() {}

  static HistoryRetention of(ServerSettings settings) {
    var mode = settings.text(ServerSetting.AUTO_COMPACTION_MODE);
    boolean periodic =
        switch (mode) {
          case "periodic" -> true;
          case "revision" -> false;
          default ->
              throw new ConfigException(
                  "unknown auto-compaction-mode \"%s\": %s must be periodic or revision"
                      .formatted(mode, settings.origin(ServerSetting.AUTO_COMPACTION_MODE)));
        };
    return periodic ? period(settings) : revisions(settings);
  }

  private static HistoryRetention revisions(ServerSettings settings) {
    long count = settings.number(ServerSetting.AUTO_COMPACTION_RETENTION, 0, Long.MAX_VALUE);
    return count == 0
        ? new HistoryRetention.All()
        : HistoryRetention.Revisions.withDefaultInterval(count);
  }

  /// Parses a retention period. A number without a unit means hours.
  private static HistoryRetention period(ServerSettings settings) {
    var text = settings.text(ServerSetting.AUTO_COMPACTION_RETENTION).strip();
    Duration period =
        text.matches("[0-9]+")
            ? Duration.ofHours(
                settings.number(ServerSetting.AUTO_COMPACTION_RETENTION, 0, MAX_HOURS))
            : settings.duration(ServerSetting.AUTO_COMPACTION_RETENTION);
    return period.isZero() ? new HistoryRetention.All() : new HistoryRetention.Period(period);
  }
}
