package io.concordkv.node;

import io.concordkv.base.env.Scheduler;
import io.concordkv.node.cluster.ShardMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reports the shard map after each change of the map or of the replicas on this node. On the loop.
final class ShardMapObservers {
  /// An observer looks at every shard. While many replicas open, a report waits for a millisecond
  /// for this number of shards, so that reports take a small part of the time.
  private static final int SHARDS_PER_MILLI = 20;

  private final Scheduler loop;
  private final List<Consumer<ShardMap>> observers = new ArrayList<>();

  /// Whether a replica has started or stopped since the last report.
  private boolean due;

  /// Whether the report is posted.
  private boolean posted;

  private boolean closed;

  ShardMapObservers(Scheduler loop) {
    this.loop = loop;
  }

  void add(Consumer<ShardMap> observer, ShardMap map) {
    observers.add(observer);
    observer.accept(map);
  }

  void replicaChanged() {
    due = true;
  }

  boolean isDue() {
    return due;
  }

  void tell(ShardMap map) {
    due = false;
    observers.forEach(observer -> observer.accept(map));
  }

  /// Reports an opened replica.
  ///
  /// @param last whether no other replica is opening
  void tellSoon(Supplier<ShardMap> map, boolean last) {
    if (posted) {
      return;
    }
    posted = true;
    int shards = last ? 0 : map.get().shards().size();
    loop.after(
        Duration.ofMillis(shards / SHARDS_PER_MILLI),
        () -> {
          posted = false;
          if (due && !closed) {
            tell(map.get());
          }
        });
  }

  void close() {
    closed = true;
  }
}
