package io.concordkv.node.cluster;

/// The ids of leases that belong to a whole sharded keyspace: 12 fixed bits, and 52 random ones.
/// The lowest 16 bits are a bucket, whose shard is the *home* of the lease.
///
/// Other leases in a shard were granted there directly, and need no other shard.
public final class ShardedLeaseIds {
  private static final int RANDOM_BITS = 52;
  private static final long MARK = 0x5a5;

  private ShardedLeaseIds() {}

  public static long of(long random) {
    return MARK << RANDOM_BITS | random >>> (Long.SIZE - RANDOM_BITS);
  }

  /// Returns a lease id, made from `random`, whose bucket belongs to the shard `home`.
  public static long in(ShardDescriptor home, long random) {
    long id = of(random);
    return id - bucket(id) + home.firstBucket() + bucket(id) % home.buckets();
  }

  public static boolean isSharded(long lease) {
    return lease >>> RANDOM_BITS == MARK;
  }

  public static int bucket(long lease) {
    return (int) (lease & (HashBuckets.COUNT - 1));
  }

  /// Whether `shard` can have only a copy of the lease.
  public static boolean isCopy(long lease, ShardDescriptor shard) {
    return isSharded(lease) && !shard.hasBucket(bucket(lease));
  }
}
