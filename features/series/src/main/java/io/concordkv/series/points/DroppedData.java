package io.concordkv.series.points;

import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/// Counts the data that a write does not store, and warns of it in the log. Each warning appears at
/// most once a minute. Any thread may call it.
public final class DroppedData implements MetricSource {
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Seconds since 1970 that are read as milliseconds give a time before this one, in 1973.
  private static final long LIKELY_SECONDS = 100_000_000_000L;

  private enum Kind {
    EXPIRED(
        "concordkv_series_dropped_expired_samples_total",
        "Samples that were not stored, because they were older than the retention."),
    HISTOGRAMS(
        "concordkv_series_dropped_histograms_total",
        "Native histograms in remote writes, which are not stored."),
    EXEMPLARS(
        "concordkv_series_dropped_exemplars_total",
        "Exemplars in remote writes, which are not stored."),
    METADATA(
        "concordkv_series_dropped_metadata_total",
        "Metadata entries in remote writes, which are not stored.");

    private final String metric;
    private final String help;

    Kind(String metric, String help) {
      this.metric = metric;
      this.help = help;
    }
  }

  private record Subject(Kind kind, String keyspace) {}

  private final LongSupplier nanos;
  private final Consumer<String> log;
  private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);

  /// The times of recent warnings. Each new warning removes those that are older than the pause.
  private final Map<Subject, Long> warnedNanos = new HashMap<>();

  public DroppedData() {
    this(System::nanoTime, line -> LoggerFactory.getLogger(DroppedData.class).warn("{}", line));
  }

  DroppedData(LongSupplier nanos, Consumer<String> log) {
    this.nanos = nanos;
    this.log = log;
  }

  /// Records samples before the retention of a keyspace.
  ///
  /// @param name the name of a series with such a sample
  /// @param millis the time of that sample
  public void expired(String keyspace, long samples, String name, long millis) {
    if (add(Kind.EXPIRED, keyspace, samples)) {
      log.accept(
          "dropped samples that are older than the retention keyspace=%s samples=%d series=%s time=%s: %s"
              .formatted(
                  keyspace,
                  samples,
                  SelectorText.of(new SeriesName(name, Map.of())).replaceAll("\\p{Cc}", "?"),
                  Instant.ofEpochMilli(millis),
                  millis >= 0 && millis < LIKELY_SECONDS
                      ? "send times in milliseconds, not in seconds"
                      : "check the clock of the sender, or use `concord series alter --retention`"));
    }
  }

  /// Records the parts of a remote write that a series cannot hold. Metadata causes no warning,
  /// because Prometheus sends it by default.
  public void unsupported(long histograms, long exemplars, long metadata) {
    if (add(Kind.HISTOGRAMS, "", histograms)) {
      log.accept(
          "dropped native histograms of a remote write count=%d: send classic histograms instead"
              .formatted(histograms));
    }
    if (add(Kind.EXEMPLARS, "", exemplars)) {
      log.accept(
          "dropped exemplars of a remote write count=%d: turn off send_exemplars"
              .formatted(exemplars));
    }
    boolean _ = add(Kind.METADATA, "", metadata);
  }

  /// Returns whether a warning is due.
  private boolean add(Kind kind, String keyspace, long count) {
    if (count == 0) {
      return false;
    }
    synchronized (this) {
      counts.merge(kind, count, Long::sum);
      long now = nanos.getAsLong();
      var subject = new Subject(kind, keyspace);
      var last = warnedNanos.get(subject);
      if (last != null && now - last < PAUSE_NANOS) {
        return false;
      }
      warnedNanos.values().removeIf(each -> now - each >= PAUSE_NANOS);
      warnedNanos.put(subject, now);
      return true;
    }
  }

  /// The counters start at 0, so that `increase` sees the first drop.
  @Override
  public synchronized void collect(MetricSamples samples) {
    for (var kind : Kind.values()) {
      samples.counter(kind.metric, kind.help, counts.getOrDefault(kind, 0L));
    }
  }
}
