package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.KvAnswers;
import io.concordkv.index.QueryAllowance;
import io.concordkv.index.ReplicaIndex;
import io.concordkv.index.TermRange;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.proto.v1.IndexStatus;
import io.concordkv.proto.v1.ShardQueryRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of the local replica of a shard in one call. Its methods block.
///
/// 1. A linearizable read gives the revision with all acknowledged writes.
/// 2. The node names the keys that the caller may read.
/// 3. The query waits for a view with that revision, and searches these keys.
record ReplicaQuery(LocalIndexes indexes, HostedShard replica, QueryCall call) {
  private static final Duration BUILD_PATIENCE = Duration.ofSeconds(1);
  private static final Duration LAG_PATIENCE = Duration.ofSeconds(3);

  /// For queries that accept an older view.
  private static final Duration SHORT_PATIENCE = Duration.ofMillis(20);

  private static final int MAX_PAIRS = 1000;
  private static final int OBJECT_BYTES = 64;

  /// @param memory counts the response
  ShardQueryResponse answer(ShardQueryRequest request, QueryAllowance memory)
      throws InterruptedException {
    if (request.hasPairs()) {
      return pairs(request.getPairs());
    }
    if (!request.hasStatus() && request.getFormat() != ReplicaIndex.FORMAT_NUMBER) {
      throw otherFormat(replica.id());
    }
    var follower = indexes.await(replica.id(), request.getId(), BUILD_PATIENCE);
    if (follower == null) {
      throw notReady("this member has not opened it");
    }
    var query =
        switch (request.getPartCase()) {
          case SEARCH -> request.getSearch().getQuery();
          case AGGREGATE -> request.getAggregate().getQuery();
          case WORDS -> request.getWords();
          case STATUS, PAIRS, PART_NOT_SET -> request.getStatus();
        };
    var mark = follower.keys.mark(call.answers(), query.getSerializable());
    var readable = readable(follower.keys.span());
    var patience =
        !follower.views.isReady()
            ? BUILD_PATIENCE
            : query.getSerializable() ? SHORT_PATIENCE : LAG_PATIENCE;
    var threads = indexes.shared().threads;
    try (var version =
        request.getRevision() != 0
            ? follower.views.kept(request.getRevision())
            : follower.views.await(mark, request.hasStatus() ? SHORT_PATIENCE : patience)) {
      if (request.hasStatus()) {
        var status =
            version == null
                ? follower.progress()
                : call.compute(threads, version.view()::status)
                    .setLagRevisions(Math.max(0, mark.revision() - version.revision()));
        var shown = readable == null ? status.setTotalKeys(mark.keys()) : status.clear();
        return ShardQueryResponse.newBuilder().setStatus(shown.setReady(version != null)).build();
      }
      if (version == null && request.getRevision() != 0) {
        throw otherRevision(replica.id());
      } else if (version == null) {
        throw notReady(
            readable == null ? progress(follower.progress(), mark) : "it is being built");
      }
      if (!query.getSerializable() && request.getRevision() == 0 && !version.has(mark)) {
        throw notReady(
            "it is %d revisions behind the writes; a serializable query accepts this lag"
                .formatted(mark.revision() - version.revision()));
      }
      if (request.getSlices() > 1) {
        follower.views.keep(version);
      }
      // A waiting query keeps the deletion marks of its view.
      memory.reserve(version.view().keys() / Byte.SIZE);
      return call.compute(threads, () -> run(request, version, readable, memory));
    } catch (IOException e) {
      follower.damaged(e);
      throw notReady("a file is damaged, so it is built again");
    }
  }

  private ShardQueryResponse run(
      ShardQueryRequest request,
      PublishedViews.Version version,
      @Nullable List<TermRange> readable,
      QueryAllowance memory)
      throws IOException {
    memory.checkTime();
    ShardQueryResponse answer;
    try (var working = call.allowance()) {
      var found =
          request.hasAggregate()
              ? version
                  .view()
                  .aggregate(
                      request.getAggregate(),
                      request.getSlice(),
                      request.getSlices(),
                      readable,
                      working)
              : request.hasWords()
                  ? version.view().words(request.getWords(), readable, working)
                  : version.view().search(request.getSearch(), readable, working);
      answer = found.setFormat(ReplicaIndex.FORMAT_NUMBER).setRevision(version.revision()).build();
    }
    memory.reserve(memoryBytes(answer));
    return answer;
  }

  /// The estimated memory of a response, with its encoded form.
  static long memoryBytes(ShardQueryResponse answer) {
    long objects =
        answer.getHitsList().stream().mapToLong(hit -> 1 + hit.getValuesCount()).sum()
            + answer.getGroupsList().stream()
                .mapToLong(group -> 2 + group.getValuesCount() + group.getSummariesCount())
                .sum();
    return 2L * answer.getSerializedSize() + OBJECT_BYTES * objects;
  }

  /// Returns the parts of `span` that the caller may read, or null if it may read all keys.
  private @Nullable List<TermRange> readable(Span span) {
    var parts = call.readable(span);
    if (parts.isEmpty()) {
      throw call.denial();
    }
    return parts.equals(List.of(span))
        ? null
        : parts.stream().map(each -> new TermRange(each.key(), each.upper())).toList();
  }

  private static String progress(IndexStatus.Builder status, IndexedKeys.Mark mark) {
    return status.getProblem().isEmpty()
        ? "it has %d of %d keys".formatted(status.getIndexedKeys(), mark.keys())
        : status.getProblem();
  }

  /// Indexes of two formats find different keys, so their responses must not be merged.
  static ConcordException otherFormat(long shard) {
    return notReady(shard, "a member of another release has it, until all members are upgraded");
  }

  /// A key could count in two passes of an aggregation, or in none.
  static ConcordException otherRevision(long shard) {
    return notReady(shard, "the revision of the query's first pass is no longer available");
  }

  private ConcordException notReady(String reason) {
    return notReady(replica.id(), reason);
  }

  private static ConcordException notReady(long shard, String reason) {
    var code = ErrorCode.INDEX_NOT_READY;
    return new ConcordException(
        code, "%s: in shard %d, %s. Try again later".formatted(code.message(), shard, reason));
  }

  /// Reads the pairs of hits from the store, as the caller.
  private ShardQueryResponse pairs(ShardQueryRequest.Pairs wanted) {
    if (wanted.getKeysCount() > MAX_PAIRS) {
      throw new ConcordException(ErrorCode.BAD_QUERY);
    }
    var reads =
        wanted.getKeysList().stream()
            .<Operation>map(key ->
                new Operation.Range(
                    IndexedKeys.query(Span.of(ByteStrings.of(key)), wanted.getKeysOnly(), false)
                        .at(wanted.getRevision())))
            .toList();
    var answer = ShardQueryResponse.newBuilder();
    for (var result :
        ((Result.Committed) read(new Operation.GuardedCommit(List.of(), reads, List.of())).value())
            .results()) {
      ((Result.Ranged) result).pairs().forEach(pair -> answer.addPairs(KvAnswers.pair(pair)));
    }
    return answer.build();
  }

  private Answer<Result> read(Operation.GuardedCommit reads) {
    try {
      return call.answers().await(reply -> replica.readSerializable(reads, reply));
    } catch (ConcordException e) {
      if (e.code() != ErrorCode.FUTURE_REVISION) {
        throw e;
      }
      // The hits are from a replica that is ahead of this one.
      return call.answers().await(reply -> replica.write(reads, reply));
    }
  }
}
