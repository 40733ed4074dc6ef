package io.concordkv.edge.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// A counter for each set of labels. Clients choose some labels, so their number has a limit.
final class LabelCounts {
  private static final int MAX_SERIES = 32;

  private final Map<List<String>, LongAdder> counts = new ConcurrentHashMap<>();

  /// Returns false, without a count, if the labels are new and the limit is reached.
  boolean add(String... labels) {
    if (!counts.containsKey(List.of(labels)) && counts.size() >= MAX_SERIES) {
      return false;
    }
    of(labels).increment();
    return true;
  }

  /// The counter of `labels`, whatever the limit.
  LongAdder of(String... labels) {
    return counts.computeIfAbsent(List.of(labels), _ -> new LongAdder());
  }

  void collect(MetricSamples out, String name, String help) {
    counts.forEach(
        (labels, count) -> out.counter(name, help, count.sum(), labels.toArray(String[]::new)));
  }
}
