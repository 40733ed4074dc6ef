package io.concordkv.edge.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/// The samples of one scrape, in the model of the Prometheus client.
///
/// Labels are pairs of a name and a value. A sample replaces an earlier one with the same name and
/// labels. The names of new metrics start with `concordkv_`.
public final class MetricSamples {
  private final Map<String, Family<GaugeDataPointSnapshot>> gauges = new HashMap<>();
  private final Map<String, Family<CounterDataPointSnapshot>> counters = new HashMap<>();
  private final Map<String, Family<UnknownDataPointSnapshot>> untyped = new HashMap<>();
  private final Map<String, Family<HistogramDataPointSnapshot>> histograms = new HashMap<>();

  private record Family<P>(String help, Map<Labels, P> points) {}

  MetricSamples() {}

  public void gauge(String name, String help, double value, String... labels) {
    var key = Labels.of(labels);
    points(gauges, name, help).put(key, new GaugeDataPointSnapshot(value, key, null));
  }

  public void gauge(String name, String help, long value, String... labels) {
    gauge(name, help, (double) value, labels);
  }

  public void flag(String name, String help, boolean value, String... labels) {
    gauge(name, help, value ? 1 : 0, labels);
  }

  /// A negative value, which stands for an unknown one, appears as 0.
  public void counter(String name, String help, double value, String... labels) {
    var key = Labels.of(labels);
    double count = Math.max(0, value);
    if (name.endsWith("_total")) {
      points(counters, name, help).put(key, new CounterDataPointSnapshot(count, key, null, 0));
    } else {
      // The client would append the suffix, which some counters of etcd lack.
      points(untyped, name, help).put(key, new UnknownDataPointSnapshot(count, key, null));
    }
  }

  public void counter(String name, String help, long value, String... labels) {
    counter(name, help, (double) value, labels);
  }

  public void histogram(String name, String help, DurationHistogram values, String... labels) {
    var key = Labels.of(labels);
    points(histograms, name, help).put(key, values.snapshot(key));
  }

  private static <P> Map<Labels, P> points(Map<String, Family<P>> all, String name, String help) {
    return all.computeIfAbsent(name, _ -> new Family<>(help, new HashMap<>())).points();
  }

  /// Removes all samples that have this label.
  void removeLabelled(String label) {
    for (var families : List.of(gauges, counters, untyped, histograms)) {
      families
          .values()
          .forEach(each -> each.points().keySet().removeIf(key -> key.contains(label)));
      families.values().removeIf(each -> each.points().isEmpty());
    }
  }

  MetricSnapshots snapshots() {
    var all = new ArrayList<MetricSnapshot>();
    add(all, gauges, GaugeSnapshot::new);
    add(all, counters, CounterSnapshot::new);
    add(all, untyped, UnknownSnapshot::new);
    add(all, histograms, HistogramSnapshot::new);
    return new MetricSnapshots(all);
  }

  private static <P> void add(
      List<MetricSnapshot> all,
      Map<String, Family<P>> families,
      BiFunction<MetricMetadata, Collection<P>, MetricSnapshot> snapshot) {
    families.forEach((name, family) ->
        all.add(snapshot.apply(new MetricMetadata(name, family.help()), family.points().values())));
  }
}
