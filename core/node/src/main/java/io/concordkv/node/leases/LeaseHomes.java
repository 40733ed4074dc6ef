package io.concordkv.node.leases;

import java.util.function.LongConsumer;

/// The way from a shard to the originals of its copies of leases. On the loop.
public interface LeaseHomes {
  /// Whether another shard decides on the end of `lease`.
  boolean isCopy(long lease);

  /// Asks that shard linearizably for the remaining seconds, which are -1 if the lease has ended.
  /// Without a response, `seconds` is never called.
  void askRemaining(long lease, LongConsumer seconds);
}
