package io.concordkv.sim.transaction;

import java.util.Comparator;

/// A key of one shard.
public record ShardKey(long shard, String key) implements Comparable<ShardKey> {
  private static final Comparator<ShardKey> ORDER =
      Comparator.comparingLong(ShardKey::shard).thenComparing(ShardKey::key);

  @Override
  public int compareTo(ShardKey other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return shard + "/" + key;
  }
}
