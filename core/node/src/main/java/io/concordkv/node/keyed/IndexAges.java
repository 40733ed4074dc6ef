package io.concordkv.node.keyed;

import java.time.Duration;
import java.util.ArrayDeque;

/// The times at which a replica has applied log indexes, by its own monotonic clock. They bound the
/// age of an entry from below. After a restart, all entries count as new.
final class IndexAges {
  private static final long PERIOD_NANOS = Duration.ofSeconds(2).toNanos();

  /// All entries up to `index` were applied at `nanos`.
  private record Sample(long nanos, long index) {}

  private final long keptNanos;

  /// The oldest first. Only the first one is older than `keptNanos`.
  private final ArrayDeque<Sample> samples = new ArrayDeque<>(0);

  IndexAges(Duration kept) {
    keptNanos = kept.toNanos();
  }

  void sample(long appliedIndex, long nowNanos) {
    var last = samples.peekLast();
    if (last == null || (last.index < appliedIndex && nowNanos - last.nanos >= PERIOD_NANOS)) {
      samples.add(new Sample(nowNanos, appliedIndex));
    }
    var first = samples.remove();
    while (!samples.isEmpty() && nowNanos - samples.getFirst().nanos >= keptNanos) {
      first = samples.remove();
    }
    samples.addFirst(first);
  }

  void clear() {
    samples.clear();
  }

  /// The highest index that is certain to have this age, or 0 if there is none.
  long olderThan(long ageNanos, long nowNanos) {
    long index = 0;
    for (var sample : samples) {
      if (nowNanos - sample.nanos < ageNanos) {
        break;
      }
      index = sample.index;
    }
    return index;
  }

  /// The age that the entry `index` is certain to have.
  long ageNanos(long index, long nowNanos) {
    for (var sample : samples) {
      if (sample.index >= index) {
        return nowNanos - sample.nanos;
      }
    }
    return 0;
  }
}
