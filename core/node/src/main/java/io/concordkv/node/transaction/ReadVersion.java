package io.concordkv.node.transaction;

import io.concordkv.mvcc.Span;
import java.util.List;

/// What an earlier read found, to check that it is still true.
///
/// @param revision for a single key its `mod` revision, or 0 if it did not exist; for a range the
///   revision of the read
/// @param count the number of keys that the read found in a range
/// @param shards for a range of a sharded keyspace: what the read found in each shard, instead of
///   `revision` and `count`
public record ReadVersion(Span span, long revision, long count, List<InShard> shards) {
  /// What a read of a range found in one shard.
  public record InShard(long shard, long revision, long count) {}

  public ReadVersion {
    shards = List.copyOf(shards);
  }

  /// The version of a single key, or of a range within one shard.
  public static ReadVersion inOneShard(Span span, long revision, long count) {
    return new ReadVersion(span, revision, count, List.of());
  }

  /// The part of one shard. The read found nothing in a shard that it does not name, so the result
  /// is a version that is never true.
  ReadVersion in(long shard) {
    if (span.single() || shards.isEmpty()) {
      return this;
    }
    return shards.stream()
        .filter(each -> each.shard() == shard)
        .findFirst()
        .map(each -> ReadVersion.inOneShard(span, each.revision(), each.count()))
        .orElseGet(() -> ReadVersion.inOneShard(span, 0, -1));
  }
}
