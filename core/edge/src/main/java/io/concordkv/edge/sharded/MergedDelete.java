package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// Deletes a range in several shards at once. The deletion is atomic in each shard only.
///
/// | the shards | the call |
/// |---|---|
/// | all apply it, but a response is missing | `RESPONSE_LOST` or `ANSWER_LEFT_OUT` |
/// | all reject it | that rejection |
/// | any other failure | `PARTLY_DELETED`. With its key, a repetition reaches only the other shards |
///
/// Of several rejections, the call reports a lasting one, since a repetition would meet it again.
final class MergedDelete {
  private static final Comparator<KeyValue> BY_KEY =
      Comparator.comparing(KeyValue::getKey, ByteString.unsignedLexicographicalComparator());

  /// These errors say all about the outcome, and a repetition of the call would not help.
  private static final Set<ErrorCode> OF_THE_KEY =
      EnumSet.of(ErrorCode.IDEMPOTENCY_KEY_REUSED, ErrorCode.OUTCOME_FORGOTTEN);

  /// After these errors, a shard has deleted its keys.
  private static final Set<ErrorCode> APPLIED =
      EnumSet.of(ErrorCode.RESPONSE_LOST, ErrorCode.ANSWER_LEFT_OUT);

  /// After these statuses, a shard may still delete its keys.
  private static final Set<Status.Code> UNCLEAR =
      EnumSet.of(
          Status.Code.UNAVAILABLE,
          Status.Code.CANCELLED,
          Status.Code.UNKNOWN,
          Status.Code.INTERNAL,
          Status.Code.DEADLINE_EXCEEDED);

  /// These rejections end by themselves, as do those with the status `ABORTED`.
  private static final Set<ErrorCode> TEMPORARY =
      EnumSet.of(ErrorCode.TOO_MANY_REQUESTS, ErrorCode.TOO_MANY_INTENTS);

  /// The errors of the shards that have deleted their keys without a response.
  private final List<Status> applied = new ArrayList<>();

  private final List<Status> rejections = new ArrayList<>();

  private MergedDelete() {}

  /// Blocks, so use it on a virtual thread.
  ///
  /// @param method the one that the client has called
  static DeleteRangeResponse run(
      ShardRequests requests,
      List<Long> shards,
      MethodDescriptor<?, DeleteRangeResponse> method,
      DeleteRangeRequest request,
      AssembledAnswer memory)
      throws StatusException {
    var failures = new MergedDelete();
    List<DeleteRangeResponse> answers;
    try {
      answers = requests.each(shards, method, request, memory, failures::note);
    } catch (StatusException e) {
      throw OF_THE_KEY.contains(ErrorStatuses.codeOf(e.getStatus()))
          ? e
          : partly(e.getStatus(), "");
    }
    if (!failures.rejections.isEmpty()) {
      var lasting = failures.rejections.stream().filter(MergedDelete::isLasting).findFirst();
      var rejection = lasting.orElse(failures.rejections.getFirst());
      throw answers.isEmpty() && failures.applied.isEmpty()
          ? rejection.asException()
          : partly(rejection, lasting.isPresent() ? "; correct this cause first" : "");
    } else if (!failures.applied.isEmpty()) {
      throw failures.applied.getFirst().asException();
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

  /// Keeps the failure of a shard, or throws it if the other shards cannot change the result.
  private void note(StatusException failure) throws StatusException {
    var status = failure.getStatus();
    var code = ErrorStatuses.codeOf(status);
    if (failure instanceof ShardRequests.ResponseDropped) {
      applied.add(ErrorStatuses.of(ErrorCode.ANSWER_LEFT_OUT));
    } else if (APPLIED.contains(code)) {
      applied.add(status);
    } else if (OF_THE_KEY.contains(code) || UNCLEAR.contains(status.getCode())) {
      throw failure;
    } else {
      rejections.add(status);
    }
  }

  private static boolean isLasting(Status rejection) {
    return rejection.getCode() != Status.Code.ABORTED
        && !TEMPORARY.contains(ErrorStatuses.codeOf(rejection));
  }

  /// The advice precedes the text of `PARTLY_DELETED`, which members and clients expect at the end.
  private static StatusException partly(Status ofShard, String advice) {
    return ofShard
        .withDescription(ofShard.getDescription() + advice + ErrorCode.PARTLY_DELETED.message())
        .asException();
  }
}
