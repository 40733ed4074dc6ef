package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.StatusException;
import java.util.List;

/// Deletes the history of shards up to their present revisions.
public final class ShardCompaction {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
  private static final RangeRequest COUNT =
      RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setCountOnly(true).build();

  private ShardCompaction() {}

  /// Blocks, so use it on a virtual thread.
  public static void run(ShardRequests requests, List<Long> shards) throws StatusException {
    var _ =
        requests.acrossSplits(() -> {
          compact(requests, shards.stream().map(requests::present).flatMap(List::stream).toList());
          return true;
        });
  }

  private static void compact(ShardRequests requests, List<Long> shards) throws StatusException {
    var counts = requests.all(shards, KVGrpc.getRangeMethod(), COUNT);
    for (int i = 0; i < shards.size(); i++) {
      var request =
          CompactionRequest.newBuilder()
              .setRevision(counts.get(i).getHeader().getRevision())
              .build();
      try (var answer = requests.start(shards.get(i), KVGrpc.getCompactMethod(), request)) {
        var _ = answer.next();
      } catch (StatusException e) {
        if (ErrorStatuses.codeOf(e.getStatus()) != ErrorCode.COMPACTED) {
          throw e;
        }
      }
    }
  }
}
