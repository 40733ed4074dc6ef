package io.concordkv.node.transaction;

import io.concordkv.node.cluster.ShardMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Tells the operator about commits that block keys for a long time.
final class BlockedKeys {
  private static final long AGE_MILLIS = 5000;
  private static final long PERIOD_NANOS = 30_000_000_000L;

  /// Time between two searches that find nothing.
  private static final long SEARCH_NANOS = 1_000_000_000;

  /// Gets the lines for the log.
  private Consumer<String> observer = _ -> {};

  /// The time of the next search.
  private long nextNanos;

  BlockedKeys(long nowNanos) {
    nextNanos = nowNanos;
  }

  void observe(Consumer<String> observer) {
    this.observer = observer;
  }

  boolean isDue(long nowNanos) {
    return nowNanos - nextNanos >= 0;
  }

  /// Reports the old commits among `open`, in one line for each coordinator.
  void report(List<OpenTransaction> open, ShardMap map, long nowNanos) {
    var old =
        open.stream()
            .filter(each -> !each.coordinator().isEmpty() && each.ageMillis() >= AGE_MILLIS)
            .collect(
                Collectors.groupingBy(
                    OpenTransaction::coordinator, TreeMap::new, Collectors.toList()));
    nextNanos = nowNanos + (old.isEmpty() ? SEARCH_NANOS : PERIOD_NANOS);
    old.forEach((coordinator, commits) ->
        observer.accept(
            ("commits block keys of %s, because their outcome from %s is missing: `concord"
                    + " transaction list` names the keys, `concord keyspace list` the keyspaces"
                    + " without a leader")
                .formatted(
                    commits.stream()
                        .map(each -> map.nameOfShard(each.shard()))
                        .distinct()
                        .collect(Collectors.joining(", ")),
                    coordinator)));
  }
}
