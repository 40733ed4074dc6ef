package io.concordkv.bench.soak;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/// The samples of one resource, and the test for its growth.
///
/// The first third of a run is the warm-up. The test compares the lowest samples of the other two
/// thirds: memtables, logs and backups come and go, but a leak raises the minimum.
final class ResourceSeries {
  /// The number of samples that the test needs.
  static final int MIN_SAMPLES = 9;

  final String name;
  final List<Double> samples = new ArrayList<>();
  private final double slack;
  private final double slackShare;

  /// The minimum may rise by `slack`, plus `slackShare` of itself.
  ResourceSeries(String name, double slack, double slackShare) {
    this.name = name;
    this.slack = slack;
    this.slackShare = slackShare;
  }

  boolean grows() {
    return minimum(2) > minimum(1) * (1 + slackShare) + slack;
  }

  String verdict() {
    return String.format(
        Locale.ROOT,
        "%s: %s, from %.1f to %.1f",
        name,
        grows() ? "GROWS" : "level",
        minimum(1),
        minimum(2));
  }

  private double minimum(int third) {
    return Collections.min(
        samples.subList(third * samples.size() / 3, (third + 1) * samples.size() / 3));
  }
}
