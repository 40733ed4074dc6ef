package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.IndexField;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;

/// One grouping of an aggregation: it maps values to groups, and names the groups. For one thread.
final class GroupAxis {
  private final IndexSchema.Column column;
  private final double interval;
  private final FieldGrouping.Unit unit;
  private final ZoneId zone;

  // Neighbouring keys often have the same time.
  private long lastTime = Long.MIN_VALUE;
  private long lastStart;

  GroupAxis(IndexSchema schema, FieldGrouping grouping, ZoneId ofQuery) {
    interval = grouping.getInterval();
    unit = grouping.getUnit();
    var path = grouping.getField();
    column =
        schema.column(
            path, "a group", IndexField.Type.KEYWORD, IndexField.Type.NUMBER, IndexField.Type.TIME);
    if (interval != 0) {
      var _ = schema.column(path, "an interval", IndexField.Type.NUMBER);
    }
    if (unit != FieldGrouping.Unit.NONE) {
      var _ = schema.column(path, "a calendar unit", IndexField.Type.TIME);
    }
    if (interval < 0 || !Double.isFinite(interval) || unit == FieldGrouping.Unit.UNRECOGNIZED) {
      throw IndexSchema.badQuery(
          "a group needs a positive interval, or a unit from MINUTE to YEAR");
    }
    zone = grouping.getTimeZone().isEmpty() ? ofQuery : FieldTime.zone(grouping.getTimeZone());
  }

  ZoneId zone() {
    return zone;
  }

  boolean hasIntervals() {
    return interval > 0;
  }

  IndexSchema.Column column() {
    return column;
  }

  /// The group of a number or a time, as in [OrderedNumbers].
  long group(long value) {
    if (interval > 0) {
      double steps = OrderedNumbers.value(column, value) / interval;
      // 0.3 / 0.1 is slightly less than 3.
      double nearest = Math.rint(steps);
      return OrderedNumbers.of(
          Math.abs(steps - nearest) <= Math.ulp(steps) ? nearest : Math.floor(steps));
    }
    if (unit == FieldGrouping.Unit.NONE) {
      return value;
    }
    if (value != lastTime) {
      lastTime = value;
      lastStart = start(Instant.ofEpochMilli(value).atZone(zone)).toInstant().toEpochMilli();
    }
    return lastStart;
  }

  private ZonedDateTime start(ZonedDateTime time) {
    var day = time.toLocalDate();
    return switch (unit) {
      case NONE, UNRECOGNIZED -> time;
      case MINUTE -> time.truncatedTo(ChronoUnit.MINUTES);
      case HOUR -> time.truncatedTo(ChronoUnit.HOURS);
      case DAY -> day.atStartOfDay(zone);
      case WEEK -> day.with(DayOfWeek.MONDAY).atStartOfDay(zone);
      case MONTH -> day.withDayOfMonth(1).atStartOfDay(zone);
      case QUARTER -> day.with(IsoFields.DAY_OF_QUARTER, 1).atStartOfDay(zone);
      case YEAR -> day.withDayOfYear(1).atStartOfDay(zone);
    };
  }

  /// The name of a group in [OrderedBytes].
  String name(ByteString group) {
    if (column.is(IndexField.Type.KEYWORD)) {
      return OrderedBytes.term(group).toStringUtf8();
    }
    if (column.is(IndexField.Type.TIME)) {
      return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
          Instant.ofEpochMilli(OrderedBytes.number(group)).atZone(zone));
    }
    if (group.size() == OrderedNumbers.EXACT_BYTES) {
      return OrderedNumbers.text(OrderedNumbers.ofExact(group));
    }
    double number = OrderedBytes.fraction(group);
    return OrderedNumbers.text(
        interval > 0 && Double.isFinite(number)
            ? BigDecimal.valueOf(number).multiply(BigDecimal.valueOf(interval)).doubleValue()
            : number);
  }
}
