package io.concordkv.node.intent;

import java.util.ArrayDeque;

/// The time for which a replica is certain to have all idempotency keys.
///
/// A full [CommitOutcomes] drops its oldest keys before they expire. A resent commit whose key is
/// missing may then have been applied, and must not run again. It is safe only if it is younger
/// than all dropped keys. Each replica bounds their age by its own clock, so a new leader knows it,
/// too.
final class OutcomeWindow {
  /// A table that has dropped keys has more than this. The keys of one entry are dropped together,
  /// and a split or a backup gives an entry far fewer than the rest.
  static final int NEARLY_FULL = CommitOutcomes.MAX_KEYS / 8 * 7;

  private static final int SAMPLED_FROM = CommitOutcomes.MAX_KEYS / 2;
  private static final long PERIOD_NANOS = 5_000_000_000L;

  /// These cover more than the 15 minutes after which keys expire.
  private static final int MAX_SAMPLES = 200;

  /// All entries up to `index` were applied at `nanos`.
  private record Sample(long nanos, long index) {}

  /// The oldest first.
  private final ArrayDeque<Sample> samples = new ArrayDeque<>(0);

  /// Call it several times a second.
  void sample(CommitOutcomes outcomes, long appliedIndex, long nowNanos) {
    if (outcomes.size() < SAMPLED_FROM) {
      samples.clear();
      return;
    }
    samples.removeIf(sample -> sample.index < outcomes.oldest());
    if (samples.isEmpty()
        || (samples.size() < MAX_SAMPLES && nowNanos - samples.getLast().nanos >= PERIOD_NANOS)) {
      samples.add(new Sample(nowNanos, appliedIndex));
    }
  }

  /// The minimum age of the keys that a nearly full table has dropped.
  long nanos(CommitOutcomes outcomes, long nowNanos) {
    return samples.stream()
        .filter(sample -> sample.index >= outcomes.oldest())
        .findFirst()
        .map(sample -> nowNanos - sample.nanos)
        .orElse(0L);
  }
}
