package io.concordkv.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// A counter for each set of labels. Clients choose some labels, so their number has a limit.
final class LabelCounts {
  private static final int MAX_SERIES = 32;

  private final Map<String, LongAdder> counts = new ConcurrentHashMap<>();

  /// Returns false, without a count, if the labels are new and the limit is reached.
  boolean add(String labels) {
    if (!counts.containsKey(labels) && counts.size() >= MAX_SERIES) {
      return false;
    }
    of(labels).increment();
    return true;
  }

  /// The counter of `labels`, whatever the limit.
  LongAdder of(String labels) {
    return counts.computeIfAbsent(labels, _ -> new LongAdder());
  }

  void write(MetricsText text, String name, String help) {
    text.metric(name, "counter", help);
    new TreeMap<>(counts).forEach((labels, count) -> text.sample(name, labels, count.sum()));
  }
}
