package io.concordkv.cli.rows;

import io.concordkv.cli.rows.RowOptions.DateOrder;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The cells of a column that look like dates: whether they are dates, and their order.
final class ColumnDates {
  private static final String OPTIONS = "--date-order=dmy or --date-order=mdy";

  private final CellReadings readings = new CellReadings();

  /// Dates with different separators may come from different sources, so each needs its own proof.
  private final Map<String, CellReadings> bySeparator = new LinkedHashMap<>();

  private final RowOptions options;
  private long doubtful;
  private boolean timeOfDay;
  private boolean yearsFirst = true;

  /// Whether all dates with the year at the end have dots.
  private boolean dots = true;

  /// The first cell such as `26/03/25`, whose year could be at either end.
  private CellReadings.@Nullable Example unclearYear;

  /// Whether a cell such as `1/31/26` shows that the years are at the end.
  private boolean yearsLast;

  private CellReadings.@Nullable Example unclearCentury;
  private CellReadings.@Nullable Example period;

  /// A cell such as `10:00:00-11:00`. It may be a period if other times have no offset.
  private CellReadings.@Nullable Example laterOffset;

  private boolean localTimes;
  private boolean dayFirst;

  ColumnDates(RowOptions options) {
    this.options = options;
  }

  /// Returns false if the cell is no date.
  boolean observe(long line, String cell) {
    var date = DateCells.of(cell, options.firstYear);
    if (date == null || !readings.add(date.local(true), date.local(false), line, cell)) {
      return false;
    }
    var _ =
        bySeparator
            .computeIfAbsent(date.separator(), _ -> new CellReadings())
            .add(date.local(true), date.local(false), line, cell);
    boolean declared = options.dateOrder == DateOrder.YMD && date.beginsWithYear();
    doubtful += date.isDoubtful() && !declared ? 1 : 0;
    yearsLast |= date.hasShortYear() && !date.hasUnclearYearPosition();
    yearsFirst &= date.beginsWithYear();
    timeOfDay |= date.hasTime();
    dots &= date.hasDots() || date.beginsWithYear();
    if (unclearCentury == null && date.hasUnclearCentury()) {
      unclearCentury = new CellReadings.Example(line, cell);
    }
    if (unclearYear == null && date.hasUnclearYearPosition()) {
      unclearYear = new CellReadings.Example(line, cell);
    }
    if (period == null && !options.utcOffsets && date.mayBePeriod()) {
      period = new CellReadings.Example(line, cell);
    }
    if (laterOffset == null && !options.utcOffsets && date.hasLaterOffset()) {
      laterOffset = new CellReadings.Example(line, cell);
    }
    localTimes |= date.hasTime() && date.offset() == null;
    period = period == null && localTimes ? laterOffset : period;
    return true;
  }

  long cells() {
    return readings.cells;
  }

  /// Whether the cells are dates. If not, they may as well be versions or identifiers.
  boolean areDates() {
    return 2 * doubtful <= readings.cells;
  }

  boolean haveTimes() {
    return timeOfDay;
  }

  /// Explains why the cells stay text, for the list of columns.
  String remark() {
    return yearsFirst ? "; --date-order=ymd gives dates" : "; not certainly dates";
  }

  /// Chooses the order of day and month. Returns null if that succeeds.
  CellReadings.@Nullable Doubt decide() {
    var ambiguous = readings.ambiguous;
    if (period != null) {
      return new CellReadings.Doubt(period, "--utc-offsets if it is not a time range");
    } else if (unclearCentury != null) {
      return new CellReadings.Doubt(
          unclearCentury, "--first-year=1930 or --first-year=2000 for the century");
    } else if (options.dateOrder == DateOrder.DMY || options.dateOrder == DateOrder.MDY) {
      dayFirst = options.dateOrder == DateOrder.DMY;
    } else if (unclearYear != null && !yearsLast) {
      return new CellReadings.Doubt(unclearYear, OPTIONS);
    } else if (ambiguous != null && (dots ? readings.onlySecond > 0 : readings.proof() == 0)) {
      return new CellReadings.Doubt(ambiguous, OPTIONS);
    } else {
      for (var entry : bySeparator.entrySet()) {
        var own = entry.getValue();
        boolean hasDefault = entry.getKey().equals(".") && readings.onlySecond == 0;
        if (own.ambiguous != null && own.proof() == 0 && !hasDefault) {
          return new CellReadings.Doubt(own.ambiguous, OPTIONS);
        }
      }
      dayFirst = readings.onlyFirst >= readings.onlySecond;
    }
    return null;
  }

  /// Returns the cell in ISO 8601, or null if it is no date in the order of the column.
  ///
  /// @throws RefusedRow if the clocks of `--time-zone` skip or repeat its time
  @Nullable String value(String cell) {
    var date = DateCells.of(cell, options.firstYear);
    var local = date == null ? null : date.local(dayFirst);
    var zone = options.zone;
    if (date == null || local == null) {
      return null;
    } else if (zone == null || !timeOfDay || date.offset() != null) {
      return date.iso(local);
    } else if (date.hasTime() && zone.getRules().getValidOffsets(local).size() != 1) {
      throw new RefusedRow(
          "the clocks of %s skip or repeat %s: add its offset to the cell".formatted(zone, cell));
    }
    return date.instant(local, zone).toString();
  }
}
