package io.concordkv.node.cluster;

import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// A value for each shard, such as its last known leader. Entries of dropped shards are removed
/// each time the size has doubled, so it stays proportional to the number of shards. Internal API.
public final class ShardNotes<V> {
  private final LongPredicate dropped;
  private final TreeMap<Long, V> notes = new TreeMap<>();

  /// The number of entries after the last removal. The next one is due at twice as many.
  private int prunedSize;

  /// @param dropped whether a shard has been dropped, by the latest shard map
  public ShardNotes(LongPredicate dropped) {
    this.dropped = dropped;
  }

  public @Nullable V get(long shard) {
    return notes.get(shard);
  }

  public V getOrDefault(long shard, V otherwise) {
    return notes.getOrDefault(shard, otherwise);
  }

  public void put(long shard, V note) {
    notes.put(shard, note);
    if (notes.size() > 2 * prunedSize) {
      notes.keySet().removeIf(dropped::test);
      prunedSize = notes.size();
    }
  }

  public void remove(long shard) {
    notes.remove(shard);
  }
}
