package io.concordkv.cli.config;

import io.concordkv.base.Periods;
import java.time.Duration;

/// Parses durations as etcd does: `5m`, `1h30m`, `1.5s`, `300ms`. Only `0` needs no unit.
///
/// @deprecated use [Periods#parseTimer], which knows more units
@Deprecated
public final class SettingDurations {
  private SettingDurations() {}

  /// @throws NumberFormatException also for more than 292 years
  public static Duration parse(String text) {
    if (!text.strip().matches("[0-9.nuµμmsh]+")) {
      throw new NumberFormatException(text);
    }
    return Periods.parseTimer(text);
  }
}
