package io.concordkv.node.maintenance;

import io.concordkv.base.env.Clock;
import io.concordkv.node.command.RevisionAges.Age;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Samples of the revision of a shard during one retention period, on the monotonic clock.
///
/// A sample is dropped if its neighbors are at most 1 % of the period apart. So there are at most
/// about 200, and a dropped one delays the expiry of its revision by at most that time.
final class RevisionTimeline {
  private static final int STEPS = 100;
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Clock clock;
  private final long periodNanos;

  /// In ascending order of both revision and time.
  private List<Sample> samples = new ArrayList<>();

  private record Sample(long revision, long nanos) {}

  RevisionTimeline(Clock clock, Duration period) {
    this.clock = clock;
    periodNanos = period.toNanos();
  }

  /// Adds samples from any replica. The higher age of a revision counts.
  void add(List<Age> ages) {
    long now = clock.nanos();
    ages.forEach(
        age -> samples.add(new Sample(age.revision(), now - age.millis() * NANOS_PER_MILLI)));
    samples.sort(Comparator.comparingLong(sample -> sample.nanos - now));
    var kept = new ArrayList<Sample>();
    for (var sample : samples) {
      if (!kept.isEmpty() && sample.revision <= kept.getLast().revision) {
        continue;
      } else if (now - sample.nanos >= periodNanos) {
        kept.clear();
      } else if (kept.size() > 1
          && sample.nanos - kept.get(kept.size() - 2).nanos <= periodNanos / STEPS) {
        kept.removeLast();
      }
      kept.add(sample);
    }
    samples = kept;
  }

  /// The newest revision that has existed for the whole period, or 0 if none is known.
  long expired() {
    long now = clock.nanos();
    return samples.stream()
        .filter(sample -> now - sample.nanos >= periodNanos)
        .mapToLong(Sample::revision)
        .max()
        .orElse(0);
  }

  /// The current ages of the sampled revisions after `revision`, oldest first.
  List<Age> agesAfter(long revision) {
    long now = clock.nanos();
    return samples.stream()
        .filter(sample -> sample.revision > revision)
        .map(sample -> new Age(sample.revision, (now - sample.nanos) / NANOS_PER_MILLI))
        .toList();
  }

  void clear() {
    samples.clear();
  }
}
