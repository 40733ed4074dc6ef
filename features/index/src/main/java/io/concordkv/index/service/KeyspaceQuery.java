package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.index.IndexSchema;
import io.concordkv.index.MergedGroups;
import io.concordkv.index.MergedHits;
import io.concordkv.index.ReplicaIndex;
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
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;

/// Asks each shard of a keyspace, and merges the responses. Its methods block. If one shard fails,
/// the query fails: there are no partial results.
///
/// @param id that of the declaration
record KeyspaceQuery(
    IndexSchema schema, long id, Shards shards, QueryCall call, IndexThreads threads) {
  private static final int ATTEMPTS = 3;
  private static final int MORE_SLICES = 8;
  private static final int MAX_SLICES = 64;

  /// The shards of the keyspace.
  interface Shards {
    List<Long> all();

    /// Sends each shard its request, and gives the responses to `receiver` one by one.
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

  /// If the groups do not fit into memory, it finds the top ones slice by slice. All slices of a
  /// shard are from one revision.
  AggregateResponse aggregate(AggregateRequest request) throws StatusException {
    for (int slices = 1; ; slices *= MORE_SLICES) {
      try {
        return aggregate(request, slices);
      } catch (StatusException | ConcordException e) {
        if (slices == MAX_SLICES
            || !MergedGroups.needsSlices(request, String.valueOf(e.getMessage()))) {
          throw e;
        }
      }
    }
  }

  private AggregateResponse aggregate(AggregateRequest request, int slices) throws StatusException {
    var memory = call.untilSent();
    try {
      var groups = new MergedGroups(schema, request, memory);
      var part = ShardQueryRequest.newBuilder().setAggregate(request).setSlices(slices);
      var revisions = new HashMap<Long, Long>();
      collect(part, revisions, groups);
      for (int slice = 1; slice < slices; slice++) {
        try (var _ = memory) {
          memory = call.untilSent();
          var previous = groups;
          var next = new MergedGroups(schema, request, memory);
          groups =
              compute(() -> {
                next.continueAfter(previous);
                return next;
              });
        }
        memory.checkTime();
        collect(part.setSlice(slice), revisions, groups);
      }
      return compute(groups::rows);
    } catch (StatusException | ConcordException e) {
      // The call may begin again, also after a split.
      memory.close();
      throw e;
    }
  }

  /// @param revisions that of each shard's first slice, which fills the map
  private void collect(
      ShardQueryRequest.Builder part, Map<Long, Long> revisions, MergedGroups groups)
      throws StatusException {
    var request = part.build();
    ask(
        revisions.isEmpty() ? shards.all() : List.copyOf(revisions.keySet()),
        shard -> request.toBuilder().setRevision(revisions.getOrDefault(shard, 0L)),
        (shard, answer) -> {
          // A member of release 1.2 responds with its latest revision.
          if (revisions.computeIfAbsent(shard, _ -> answer.getRevision()) != answer.getRevision()) {
            throw ReplicaQuery.otherRevision(shard);
          }
          compute(() -> {
            groups.add(answer);
            return groups;
          });
        });
  }

  /// Searches again if a compaction removes the revision of the hits before their pairs are read.
  SearchResponse search(SearchRequest request) throws StatusException {
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      var memory = call.untilSent();
      try {
        return search(request, new MergedHits(schema, request, memory));
      } catch (StatusException e) {
        memory.close();
        if (ErrorStatuses.codeOf(e.getStatus()) != ErrorCode.COMPACTED) {
          throw e;
        }
      }
    }
    throw new ConcordException(
        ErrorCode.INDEX_NOT_READY,
        ErrorCode.INDEX_NOT_READY.message()
            + ": compactions remove revisions before it has indexed them. Keep more history");
  }

  private SearchResponse search(SearchRequest request, MergedHits hits) throws StatusException {
    if (hits.needsWords() && shards.all().size() > 1) {
      askAll(
          ShardQueryRequest.newBuilder().setWords(request.getQuery()),
          (_, answer) -> hits.addWords(answer.getWords()));
    }
    var revisions = new HashMap<Long, Long>();
    askAll(
        ShardQueryRequest.newBuilder().setSearch(hits.shardRequest()),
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
    ask(shards.all(), _ -> part, receiver);
  }

  private void ask(
      List<Long> asked, LongFunction<ShardQueryRequest.Builder> part, Receiver receiver)
      throws StatusException {
    shards.ask(
        asked,
        shard -> part.apply(shard).setId(id).setFormat(ReplicaIndex.FORMAT_NUMBER).build(),
        (shard, answer) -> {
          if (!answer.hasStatus() && answer.getFormat() != ReplicaIndex.FORMAT_NUMBER) {
            throw ReplicaQuery.otherFormat(shard);
          }
          receiver.accept(shard, answer);
        });
  }

  /// For work that reads no file. It waits for no slot, because the call holds memory until its
  /// end.
  private <T> T compute(Callable<T> work) {
    try {
      return threads.query(work);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
