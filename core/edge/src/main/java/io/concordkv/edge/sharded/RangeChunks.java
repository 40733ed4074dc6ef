package io.concordkv.edge.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.RangeStreamResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.StatusException;
import java.util.List;
import java.util.Map;

/// Reads a range of several shards as a stream of messages. Only the last one has the header, the
/// count and the `more` flag.
public final class RangeChunks {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int CHUNK_PAIRS = 10_000;

  /// Takes the messages. It may block.
  public interface Sink {
    void send(RangeStreamResponse message) throws StatusException;
  }

  /// The memory with which a stream begins. It cannot wait for more behind its first message.
  private static final int STREAM_BYTES = 2 * MergedScan.BYTES;

  private RangeChunks() {}

  private static MergedScan open(
      ShardRequests requests, List<Long> shards, RangeRequest request, AssembledAnswer memory)
      throws StatusException {
    var plain = request.toBuilder().clearSortOrder().clearSortTarget().build();
    while (true) {
      try {
        var spare = memory.part();
        spare.resize(STREAM_BYTES);
        spare.resize(2 * CHUNK_BYTES);
        var scan = new MergedScan(requests, shards, plain, memory, false, Map.of());
        memory.trim(MergedScan.BYTES);
        return scan;
      } catch (ConcordException e) {
        memory.awaitRetry(ErrorStatuses.of(e));
      } catch (StatusException e) {
        memory.awaitRetry(e.getStatus());
      }
    }
  }

  /// Blocks, so use it on a virtual thread.
  public static void read(
      ShardRequests requests,
      List<Long> shards,
      RangeRequest request,
      ResponseHeader header,
      AssembledAnswer memory,
      Sink sink)
      throws StatusException {
    long left = request.getLimit() <= 0 ? Long.MAX_VALUE : request.getLimit();
    try (var scan = open(requests, shards, request, memory)) {
      var chunk = RangeResponse.newBuilder();
      long bytes = 0;
      while (!request.getCountOnly() && scan.hasNext() && left > 0) {
        if (bytes > CHUNK_BYTES || chunk.getKvsCount() == CHUNK_PAIRS) {
          sink.send(RangeStreamResponse.newBuilder().setRangeResponse(chunk).build());
          chunk.clear();
          bytes = 0;
        }
        var pair = scan.next();
        chunk.addKvs(pair);
        bytes += pair.getSerializedSize();
        left--;
      }
      chunk.setHeader(header).setCount(scan.count()).setMore(scan.hasNext());
      sink.send(RangeStreamResponse.newBuilder().setRangeResponse(chunk).build());
    }
  }
}
