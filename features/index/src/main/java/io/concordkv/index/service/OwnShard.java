package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.index.QueryAllowance;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.ShardQueryRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The one shard of an etcd keyspace, or a selected shard. If its index here is not ready, another
/// replica responds.
///
/// @param others the methods of the shard at each other member with a replica
record OwnShard(ReplicaQuery query, Supplier<List<LocalMethods>> others)
    implements KeyspaceQuery.Shards {
  @Override
  public List<Long> all() {
    return List.of(query.replica().id());
  }

  @Override
  public void ask(
      List<Long> shards, LongFunction<ShardQueryRequest> request, KeyspaceQuery.Receiver receiver)
      throws StatusException {
    for (long shard : shards) {
      try (var memory = query.call().allowance()) {
        receiver.accept(shard, answer(request.apply(shard), memory));
      }
    }
  }

  ShardQueryResponse answer(ShardQueryRequest request, QueryAllowance memory)
      throws StatusException {
    try {
      return query.answer(request, memory);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    } catch (ConcordException e) {
      var answer =
          e.code() == ErrorCode.INDEX_NOT_READY && !request.getPassed() ? pass(request) : null;
      if (answer == null) {
        throw ErrorStatuses.of(e).asException();
      }
      memory.reserve(ReplicaQuery.memoryBytes(answer));
      return answer;
    }
  }

  private @Nullable ShardQueryResponse pass(ShardQueryRequest request) {
    var method = IndexesGrpc.getQueryShardMethod();
    var client = query.call().client;
    var passed = request.toBuilder().setPassed(true).build();
    for (var other : others.get()) {
      var headers = new Metadata();
      headers.merge(client.headers());
      try (var answers =
          query.call().passed.open(other, method, headers, client.attributes(), passed)) {
        var answer = answers.next(method);
        if (answer != null && (request.hasStatus() || answer.getFormat() == request.getFormat())) {
          return answer;
        }
      } catch (StatusException _) {
        // The error of this member names the cause.
      }
    }
    return null;
  }
}
