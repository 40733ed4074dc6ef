package io.concordkv.edge.metrics;

/// A feature with metrics. It joins the page with [MetricsPage#register].
@FunctionalInterface
public interface MetricSource {
  /// Adds the present values. A scrape calls it outside the loop of the node.
  void collect(MetricSamples samples);
}
