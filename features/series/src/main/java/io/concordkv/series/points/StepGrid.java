package io.concordkv.series.points;

import io.concordkv.base.text.ZoneNames;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;

/// Steps that begin whenever the clocks of a zone show a multiple of their length since 1970. So a
/// day may have 23 or 25 hours, and a repeated hour is a step of its own.
public final class StepGrid {
  private static final long DAY_MILLIS = 86_400_000;

  private final long stepMillis;
  private final ZoneId zone;

  /// Fails with `BAD_SERIES` for an unknown zone.
  ///
  /// @param zone the name of the zone, or empty for UTC
  public StepGrid(long stepMillis, String zone) {
    this.stepMillis = stepMillis;
    this.zone = zone(zone);
  }

  /// Reads the name of a zone, in any case. An empty name means UTC. Fails with `BAD_SERIES`.
  public static ZoneId zone(String zone) {
    return ZoneNames.find(zone)
        .orElseThrow(() ->
            SeriesName.invalid(
                "%.60s is not a time zone: write Asia/Shanghai or +08:00".formatted(zone)));
  }

  /// The begin of the step that has the time `millis`.
  public long begin(long millis) {
    if (zone instanceof ZoneOffset offset) {
      return begin(millis, offset);
    }
    var offset = zone.getRules().getOffset(Instant.ofEpochMilli(millis));
    long begin = begin(millis, offset);
    if (stepMillis >= DAY_MILLIS) {
      var local = LocalDateTime.ofInstant(Instant.ofEpochMilli(begin), offset);
      var gap = zone.getRules().getTransition(local);
      return (gap != null && gap.isGap() ? gap.getInstant() : local.atZone(zone).toInstant())
          .toEpochMilli();
    }
    var shift = zone.getRules().previousTransition(Instant.ofEpochMilli(millis + 1));
    if (shift == null || shift.getInstant().toEpochMilli() <= begin) {
      return begin;
    }
    long shiftMillis = shift.getInstant().toEpochMilli();
    boolean skipped = begin >= shiftMillis - shift.getDuration().toMillis();
    return skipped ? shiftMillis : begin(shiftMillis - 1);
  }

  private long begin(long millis, ZoneOffset offset) {
    return millis - Math.floorMod(millis + offset.getTotalSeconds() * 1000L, stepMillis);
  }
}
