package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;

/// The keys of a sharded keyspace that one shard has.
///
/// @param from the first key; if the keyspace is sharded by hash, the first bucket as two bytes
/// @param to the exclusive end, or empty if the range has no end
public record ShardRange(Partitioning partitioning, Bytes from, Bytes to) {
  public static ShardRange of(KeyspaceDescriptor keyspace, ShardDescriptor shard) {
    return new ShardRange(keyspace.partitioning(), shard.from(), shard.to());
  }

  /// Whether the shard may have keys of `span`. False for a single key of another shard.
  public boolean mayHave(Span span) {
    if (span.isEmpty()) {
      return true;
    }
    if (!partitioning.hash()) {
      var end = span.upper();
      return (to.isEmpty() || span.key().compareTo(to) < 0)
          && (end == null || end.compareTo(from) > 0);
    }
    var bucket = new HashBuckets(partitioning).commonBucket(span);
    return bucket == null || has(HashBuckets.place(bucket));
  }

  private boolean has(Bytes place) {
    return place.compareTo(from) >= 0 && (to.isEmpty() || place.compareTo(to) < 0);
  }
}
