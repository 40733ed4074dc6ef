package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.CompactionResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.StatusException;
import java.util.List;

/// Ranges and compactions over several shards of an ordered keyspace. Each uses one revision in all
/// shards. The methods block, so use them on a virtual thread.
final class OrderedRequests {
  private static final int MAX_ATTEMPTS = 3;

  private OrderedRequests() {}

  static RangeResponse range(
      KeyspaceRevisions revisions,
      ShardRequests requests,
      List<Long> shards,
      RangeRequest request,
      AssembledAnswer memory)
      throws StatusException {
    for (int attempt = 1; ; attempt++) {
      long newest = revisions.newest();
      try {
        var found = MergedRange.read(requests, shards, ofShards(request, newest), memory);
        return found.toBuilder().setHeader(header(newest)).build();
      } catch (StatusException e) {
        // A compaction may overtake the newest revision.
        if (request.getRevision() > 0 || !isCompacted(e) || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        memory.clear();
      }
    }
  }

  /// Sends a range as a stream of messages.
  static void stream(
      KeyspaceRevisions revisions,
      ShardRequests requests,
      List<Long> shards,
      RangeRequest request,
      AssembledAnswer memory,
      RangeChunks.Sink sink)
      throws StatusException {
    long newest = revisions.newest();
    RangeChunks.read(requests, shards, ofShards(request, newest), header(newest), memory, sink);
  }

  /// A read at a revision is exact on every replica, so it needs no further confirmation.
  private static RangeRequest ofShards(RangeRequest request, long newest) throws StatusException {
    checkExists(request.getRevision(), newest);
    long revision = request.getRevision() > 0 ? request.getRevision() : newest;
    return request.toBuilder().setRevision(revision).setSerializable(true).build();
  }

  /// The repetition of a failed compaction completes it in the remaining shards.
  static CompactionResponse compact(
      KeyspaceRevisions revisions,
      ShardRequests requests,
      List<Long> shards,
      CompactionRequest request,
      AssembledAnswer memory)
      throws StatusException {
    long newest = revisions.newest();
    // The compaction of one shard takes a revision, which the next shard would accept.
    checkExists(request.getRevision(), newest);
    var compacted =
        requests.each(
            shards,
            KVGrpc.getCompactMethod(),
            request,
            memory,
            failure -> {
              if (!isCompacted(failure)) {
                throw failure;
              }
            });
    if (compacted.isEmpty()) {
      throw ErrorStatuses.of(ErrorCode.COMPACTED).asException();
    }
    return CompactionResponse.newBuilder().setHeader(header(newest)).build();
  }

  private static void checkExists(long revision, long newest) throws StatusException {
    if (revision > newest) {
      throw ErrorStatuses.of(ErrorCode.FUTURE_REVISION).asException();
    }
  }

  private static boolean isCompacted(StatusException failure) {
    return ErrorStatuses.codeOf(failure.getStatus()) == ErrorCode.COMPACTED;
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }
}
