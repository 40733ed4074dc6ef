package io.concordkv.series.points;

import io.concordkv.proto.v1.SeriesColumn;
import java.util.DoubleSummaryStatistics;

/// The measures of the points in one step.
public final class StepMeasures {
  private final DoubleSummaryStatistics summary = new DoubleSummaryStatistics();
  private double first;
  private double last;

  /// Adds the value of the next point in time.
  public void add(double value) {
    if (summary.getCount() == 0) {
      first = value;
    }
    last = value;
    summary.accept(value);
  }

  public double get(SeriesColumn.Measure measure) {
    return switch (measure) {
      case AVG -> summary.getAverage();
      case COUNT -> (double) summary.getCount();
      case SUM -> summary.getSum();
      case MIN -> summary.getMin();
      case MAX -> summary.getMax();
      case FIRST -> first;
      case LAST -> last;
      case UNRECOGNIZED ->
          throw SeriesName.invalid("this member does not know a requested measure");
    };
  }
}
