package io.concordkv.server.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.server.memory.AssembledAnswer;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Deletes a range in several shards at once. The deletion is atomic in each shard only. It is sent
/// once, so after an error some shards may have deleted their keys.
public final class MergedDelete {
  private static final Comparator<KeyValue> BY_KEY =
      Comparator.comparing(KeyValue::getKey, ByteString.unsignedLexicographicalComparator());

  private MergedDelete() {}

  /// With a budget of its own, for the whole heap. Blocks.
  ///
  /// @deprecated use the overload with an [AssembledAnswer]
  @Deprecated
  public static DeleteRangeResponse run(
      ShardRequests requests, List<Long> shards, DeleteRangeRequest request)
      throws StatusException {
    try (var memory = AssembledAnswer.ofHeap()) {
      return run(requests, shards, request, memory);
    }
  }

  /// Blocks, so use it on a virtual thread.
  public static DeleteRangeResponse run(
      ShardRequests requests, List<Long> shards, DeleteRangeRequest request, AssembledAnswer memory)
      throws StatusException {
    List<DeleteRangeResponse> answers;
    try {
      answers = requests.each(shards, KVGrpc.getDeleteRangeMethod(), request, memory);
    } catch (StatusException e) {
      var status = e.getStatus();
      throw status
          .withDescription(status.getDescription() + ErrorCode.PARTLY_DELETED.message())
          .asException();
    }
    var previous = new ArrayList<KeyValue>();
    answers.forEach(answer -> previous.addAll(answer.getPrevKvsList()));
    previous.sort(BY_KEY);
    return DeleteRangeResponse.newBuilder()
        .setHeader(ResponseHeader.getDefaultInstance())
        .setDeleted(answers.stream().mapToLong(DeleteRangeResponse::getDeleted).sum())
        .addAllPrevKvs(previous)
        .build();
  }
}
