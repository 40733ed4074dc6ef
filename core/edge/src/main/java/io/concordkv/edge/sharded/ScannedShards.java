package io.concordkv.edge.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;
import java.util.List;

/// Finds the shards for a read of a client that does not know splits: the shard that it has
/// selected, or the descendants of this shard.
///
/// A scan that began before the split names a revision, which all descendants have. The pages of a
/// later scan show the latest state, and have no revision. Their header names no member either, so
/// the client reads the list of the shards again.
record ScannedShards(ShardedRules rules, KeyspaceMethods methods, long selected) {
  /// With this code, a client with several endpoints also reads the shards again.
  static final Status FORGOTTEN =
      Status.UNIMPLEMENTED.withDescription(
          "concordkv: a shard of this scan was split. Open the client again, or upgrade the Java client");

  /// Returns none if this member has started since the split, and does not know the descendants.
  List<Long> of(RangeRequest request) {
    var present = rules.shards(request.getKey(), request.getRangeEnd());
    if (present.contains(selected)) {
      return List.of(selected);
    } else if (present.size() == 1) {
      // The client repeats the read without a shard, which is right for the keys of a single one.
      throw new ConcordException(
          rules.all().contains(selected)
              ? ErrorCode.KEY_OF_OTHER_SHARD
              : ErrorCode.SHARD_OF_OTHER_KEYSPACE);
    }
    var descendants =
        methods
            .successors(selected, KvRequests.span(request.getKey(), request.getRangeEnd()))
            .stream()
            .map(ShardDescriptor::id)
            .toList();
    return rules.all().containsAll(descendants) ? descendants : List.of();
  }
}
