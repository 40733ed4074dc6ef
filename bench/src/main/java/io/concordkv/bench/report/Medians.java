package io.concordkv.bench.report;

import java.util.List;
import java.util.function.ToDoubleFunction;

/// The median of a figure over the rounds of a benchmark.
public final class Medians {
  private Medians() {}

  public static double of(List<Double> rounds) {
    return of(rounds, Double::doubleValue);
  }

  /// Ignores the rounds whose figure is NaN or infinite. Returns NaN if no other round remains.
  public static <T> double of(List<T> rounds, ToDoubleFunction<T> figure) {
    var sorted = rounds.stream().mapToDouble(figure).filter(Double::isFinite).sorted().toArray();
    if (sorted.length == 0) {
      return Double.NaN;
    }
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
