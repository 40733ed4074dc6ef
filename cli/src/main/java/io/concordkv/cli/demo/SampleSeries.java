package io.concordkv.cli.demo;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.SeriesPoints;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/// Invented measurements of the sample shop: two days of history, and then new points.
final class SampleSeries {
  static final String KEYSPACE = "metrics";

  private static final Duration HISTORY = Duration.ofDays(2);
  private static final long INTERVAL_MILLIS = 60_000;
  private static final List<String> ROOMS = List.of("freezer", "cooler", "hall");

  private SampleSeries() {}

  static void write(ConcordClient client, ClientOptions options) {
    client.series().create(KEYSPACE, Duration.ofDays(7));
    try (var metrics = ConcordClient.open(options.withKeyspace(KEYSPACE))) {
      metrics.series().append(points(HISTORY));
    }
  }

  /// The points from `age` ago until now.
  static List<SeriesPoints> points(Duration age) {
    var all = new ArrayList<SeriesPoints>();
    for (int i = 0; i < ROOMS.size(); i++) {
      all.add(
          wave(
              "requests_per_second",
              "service",
              SampleValues.SERVICES.get(i),
              120 - 35 * i,
              60 - 20 * i,
              age));
      all.add(wave("temperature", "room", ROOMS.get(i), 20 * i - 18, 1 + i, age));
    }
    return all;
  }

  private static SeriesPoints wave(
      String name, String label, String value, double mean, double swing, Duration age) {
    var series = SeriesPoints.newBuilder().setName(name).putLabels(label, value);
    long now = System.currentTimeMillis();
    for (long time = now - age.toMillis(); time <= now; time += INTERVAL_MILLIS) {
      double daily = -Math.cos(2 * Math.PI * time / Duration.ofDays(1).toMillis());
      series
          .addTimes(time)
          .addValues(
              Math.round(
                      10
                          * (mean
                              + swing * (daily + ThreadLocalRandom.current().nextGaussian(0, 0.1))))
                  / 10.0);
    }
    return series.build();
  }
}
