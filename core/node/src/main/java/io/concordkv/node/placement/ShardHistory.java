package io.concordkv.node.placement;

import io.concordkv.node.placement.LoadReport.Replica;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;

/// Derives a shard's request rates and its new replicas from successive reports. The rates are
/// exponentially weighted moving averages.
final class ShardHistory {
  /// The shortest time over which a rate is measured.
  private static final Duration SAMPLE = Duration.ofSeconds(1);

  private static final Duration TIME_CONSTANT = Duration.ofMinutes(1);

  /// Time for which a replica that has moved does not follow the traffic again.
  private static final Duration REST = Duration.ofMinutes(10);

  private final TreeMap<Long, Long> arrivalNanos = new TreeMap<>();

  /// The leader's report in the last sample.
  private Replica last;

  /// The time of that sample.
  private long lastNanos;

  /// The reads of all replicas since then.
  private long newReads;

  /// The weight of all samples. It approaches 1, and corrects the average of the first few.
  private double weight;

  /// The moving average of the log entries.
  private double entriesPerSecond;

  /// The moving average of the reads.
  private double readsPerSecond;

  ShardHistory(Replica leader, long nowNanos) {
    last = leader;
    lastNanos = nowNanos;
  }

  /// Counts the reads between two reports of any one replica. A restart resets its counter.
  void countReads(Replica before, Replica now) {
    newReads += Math.max(0, now.reads() - before.reads());
  }

  void sample(Replica leader, long nowNanos) {
    long elapsed = nowNanos - lastNanos;
    if (elapsed < SAMPLE.toNanos() || leader.term() < last.term()) {
      return;
    }
    double added = 1 - StrictMath.exp(-(double) elapsed / TIME_CONSTANT.toNanos());
    weight += added * (1 - weight);
    long entries = Math.max(0, leader.entries() - last.entries());
    entriesPerSecond += added / weight * (entries * 1e9 / elapsed - entriesPerSecond);
    readsPerSecond += added / weight * (newReads * 1e9 / elapsed - readsPerSecond);
    leader.voters().stream()
        .filter(node -> !last.voters().contains(node))
        .forEach(node -> arrivalNanos.put(node, nowNanos));
    arrivalNanos.values().removeIf(nanos -> nowNanos - nanos >= REST.toNanos());
    last = leader;
    lastNanos = nowNanos;
    newReads = 0;
  }

  ShardLoad load(long leader, long bytes, List<Long> outranked) {
    return new ShardLoad(
        leader,
        bytes,
        entriesPerSecond,
        outranked,
        readsPerSecond,
        List.copyOf(arrivalNanos.keySet()));
  }
}
