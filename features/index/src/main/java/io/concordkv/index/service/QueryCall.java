package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.local.CallGroup;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.index.QueryAllowance;
import io.concordkv.mvcc.Span;
import io.concordkv.node.access.ReadableKeys;
import io.grpc.Context;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;

/// The caller, the memory and the time limit of one call of `Indexes`.
final class QueryCall {
  private static final Duration TIME_LIMIT = Duration.ofSeconds(30);

  final UnaryCall<?> client;

  /// The requests to other replicas.
  final CallGroup passed = new CallGroup(Context.current());

  final ShardRequests shards;
  private final String keyspace;
  private final MemoryAccount account;
  private final ReadableKeys rights;
  private final Semaphore turns;
  private final long endNanos = System.nanoTime() + TIME_LIMIT.toNanos();

  QueryCall(
      UnaryCall<?> client,
      String keyspace,
      ShardedCalls calls,
      MemoryAccount account,
      ReadableKeys rights,
      Semaphore turns) {
    this.keyspace = keyspace;
    this.turns = turns;
    this.client = client;
    this.account = account;
    this.rights = rights;
    shards = calls.of(client);
    client.whenSent(() -> passed.end(Status.CANCELLED));
  }

  NodeAnswers answers() {
    return new NodeAnswers(client, client::ended, client::whenSent);
  }

  /// Runs `work` on a thread for queries once this call has a slot. Blocks.
  <T> T compute(IndexThreads threads, Callable<T> work) throws IOException {
    turns.acquireUninterruptibly();
    try {
      return threads.query(work);
    } finally {
      turns.release();
    }
  }

  /// Close the result.
  QueryAllowance allowance() {
    return new QueryAllowance(account, () -> client.ended() || System.nanoTime() - endNanos > 0);
  }

  /// For memory that stays until the response has left.
  QueryAllowance untilSent() {
    var allowance = allowance();
    client.whenSent(allowance::close);
    return allowance;
  }

  /// The error for a caller who may read no key of an index. It does not reveal the index's prefix.
  ConcordException denial() {
    var code = ErrorCode.PERMISSION_DENIED;
    return new ConcordException(
        code,
        "%s: user %s lacks read permission for any key of this index in keyspace %s"
            .formatted(code.message(), client.principal().name(), keyspace));
  }

  /// The parts of `span` that the caller may read. Blocks.
  List<Span> readable(Span span) {
    return answers().await(reply -> rights.within(span, reply));
  }
}
