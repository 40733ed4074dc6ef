package io.concordkv.index.service;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.ShardQueryRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongFunction;

/// The shards of a sharded keyspace, on this member or on others.
record RoutedShards(ShardedRules rules, ShardRequests requests) implements KeyspaceQuery.Shards {
  /// The number of shards that work for a query at a time. Their responses wait in memory.
  private static final int WINDOW = 4;

  @Override
  public List<Long> all() {
    return rules.all();
  }

  @Override
  public void ask(
      List<Long> shards, LongFunction<ShardQueryRequest> request, KeyspaceQuery.Receiver receiver)
      throws StatusException {
    var sent = new ArrayDeque<ShardRequests.Answers<ShardQueryResponse>>();
    var unsent = shards.iterator();
    try {
      for (long shard : shards) {
        while (sent.size() < WINDOW && unsent.hasNext()) {
          long next = unsent.next();
          sent.add(requests.start(next, IndexesGrpc.getQueryShardMethod(), request.apply(next)));
        }
        try (var answers = sent.remove()) {
          receiver.accept(shard, answers.next());
        } catch (StatusException e) {
          // A split ends the index of a shard, with any error.
          throw all().contains(shard)
              ? naming(shard, e)
              : ErrorStatuses.of(ErrorCode.SHARD_IS_SPLIT).asException();
        }
      }
    } finally {
      sent.forEach(ShardRequests.Answers::close);
    }
  }

  private static StatusException naming(long shard, StatusException failure) {
    var code = ErrorStatuses.codeOf(failure.getStatus());
    boolean noQuorum = code == ErrorCode.TIMEOUT || code == ErrorCode.NO_LEADER;
    return noQuorum
        ? Status.UNAVAILABLE
            .withDescription(
                "concordkv: shard %d does not respond (%s). A serializable query needs no quorum"
                    .formatted(shard, failure.getStatus().getDescription()))
            .asException()
        : failure;
  }
}
