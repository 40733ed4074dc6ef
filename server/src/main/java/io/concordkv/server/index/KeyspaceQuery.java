package io.concordkv.server.index;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.index.IndexSchema;
import io.concordkv.index.MergedGroups;
import io.concordkv.index.MergedHits;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.IndexStatus;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import io.concordkv.proto.v1.ShardQueryRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import io.grpc.StatusException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;

/// Asks each shard of a keyspace, and merges the answers. Its methods block. If one shard fails,
/// the query fails: there are no partial results.
///
/// @param id that of the declaration
record KeyspaceQuery(
    IndexSchema schema, long id, Shards shards, QueryCall call, IndexThreads threads) {
  private static final int ATTEMPTS = 3;

  /// The shards of the keyspace.
  interface Shards {
    List<Long> all();

    /// Sends each shard its request, and gives the answers to `receiver` one by one.
    void ask(List<Long> shards, LongFunction<ShardQueryRequest> request, Receiver receiver)
        throws StatusException;
  }

  interface Receiver {
    void accept(long shard, ShardQueryResponse answer) throws StatusException;
  }

  IndexStatus status(boolean serializable) throws StatusException {
    var sum = IndexStatus.newBuilder().setReady(true);
    askAll(
        ShardQueryRequest.newBuilder()
            .setStatus(IndexQuery.newBuilder().setSerializable(serializable)),
        (_, answer) -> {
          var part = answer.getStatus();
          sum.setReady(sum.getReady() && part.getReady())
              .setIndexedKeys(sum.getIndexedKeys() + part.getIndexedKeys())
              .setTotalKeys(sum.getTotalKeys() + part.getTotalKeys())
              .setInvalidKeys(sum.getInvalidKeys() + part.getInvalidKeys())
              .setLagRevisions(sum.getLagRevisions() + part.getLagRevisions())
              .setSizeBytes(sum.getSizeBytes() + part.getSizeBytes())
              .setProblem(part.getProblem().isEmpty() ? sum.getProblem() : part.getProblem());
        });
    return sum.build();
  }

  AggregateResponse aggregate(AggregateRequest request) throws StatusException {
    var memory = call.untilSent();
    var groups = new MergedGroups(schema, request, memory);
    try {
      askAll(
          ShardQueryRequest.newBuilder().setAggregate(request),
          (_, answer) ->
              compute(() -> {
                groups.add(answer);
                return groups;
              }));
    } catch (StatusException e) {
      // After a split, the call begins again.
      memory.close();
      throw e;
    }
    return compute(groups::rows);
  }

  /// Searches again if a compaction removes the revision of the hits before their pairs are read.
  SearchResponse search(SearchRequest request) throws StatusException {
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      var memory = call.untilSent();
      try {
        return search(request, new MergedHits(schema, request, memory));
      } catch (StatusException e) {
        memory.close();
        if (!ErrorCode.COMPACTED.message().equals(e.getStatus().getDescription())) {
          throw e;
        }
      }
    }
    throw new ConcordException(
        ErrorCode.INDEX_NOT_READY,
        ErrorCode.INDEX_NOT_READY.message() + ": compactions overtake it. Keep more history");
  }

  private SearchResponse search(SearchRequest request, MergedHits hits) throws StatusException {
    var revisions = new HashMap<Long, Long>();
    askAll(
        ShardQueryRequest.newBuilder().setSearch(request),
        (shard, answer) -> {
          revisions.put(shard, answer.getRevision());
          hits.add(shard, answer);
        });
    var keys = hits.keys();
    shards.ask(
        List.copyOf(keys.keySet()),
        shard ->
            ShardQueryRequest.newBuilder()
                .setPairs(
                    ShardQueryRequest.Pairs.newBuilder()
                        .addAllKeys(keys.get(shard))
                        .setRevision(Objects.requireNonNull(revisions.get(shard)))
                        .setKeysOnly(!hits.needsValues()))
                .build(),
        (_, answer) -> answer.getPairsList().forEach(hits::add));
    return compute(hits::page);
  }

  private void askAll(ShardQueryRequest.Builder part, Receiver receiver) throws StatusException {
    var request = part.setId(id).build();
    shards.ask(shards.all(), _ -> request, receiver);
  }

  /// For work that reads no file. It waits for no turn, because the call holds memory until its
  /// end.
  private <T> T compute(Callable<T> work) {
    try {
      return threads.query(work);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
