package io.concordkv.edge.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The error of a deletion in two shards. Each responds with `ok`, with more than the member can
/// hold (`large`), or with an error.
final class MergedDeleteTest {
  private static final long BUDGET_BYTES = 256 << 20;

  private static LocalMethods shard(String fate) {
    var pair = KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20])).build();
    var pairs = Collections.nCopies(fate.equals("large") ? (int) (BUDGET_BYTES >> 20) : 0, pair);
    var service =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(
                KVGrpc.getDeleteRangeMethod(),
                (call, _) -> {
                  if (fate.equals("ok") || fate.equals("large")) {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(DeleteRangeResponse.newBuilder().addAllPrevKvs(pairs).build());
                    call.close(Status.OK, new Metadata());
                  } else {
                    call.close(ErrorStatuses.of(ErrorCode.valueOf(fate)), new Metadata());
                  }
                  return new ServerCall.Listener<>() {};
                });
    return new LocalMethods(List.of(service.build()));
  }

  @ParameterizedTest
  @CsvSource({
    "RESPONSE_LOST, RESPONSE_LOST, RESPONSE_LOST",
    "RESPONSE_LOST, ok, RESPONSE_LOST",
    "ANSWER_LEFT_OUT, ok, ANSWER_LEFT_OUT",
    "large, ok, ANSWER_LEFT_OUT",
    "RESPONSE_LOST, NO_LEADER, PARTLY_DELETED",
    "large, TOO_MANY_REQUESTS, PARTLY_DELETED",
    "TOO_MANY_REQUESTS, ok, PARTLY_DELETED",
    "UPGRADE_NOT_FINALIZED, ok, PARTLY_DELETED",
    "TIMEOUT, PERMISSION_DENIED, PARTLY_DELETED",
    "PERMISSION_DENIED, PERMISSION_DENIED, PERMISSION_DENIED",
    "INVALID_AUTH_TOKEN, INVALID_AUTH_TOKEN, INVALID_AUTH_TOKEN",
    "OUTCOME_FORGOTTEN, ok, OUTCOME_FORGOTTEN",
    "IDEMPOTENCY_KEY_REUSED, IDEMPOTENCY_KEY_REUSED, IDEMPOTENCY_KEY_REUSED"
  })
  void the_error_holds_for_all_shards_in_any_order(String one, String other, ErrorCode expected) {
    assertThat(failures(one, other)).extracting(ErrorStatuses::codeOf).containsOnly(expected);
  }

  @ParameterizedTest
  @CsvSource({"PERMISSION_DENIED, ok", "NO_SPACE, RESPONSE_LOST", "UPGRADE_NOT_FINALIZED, large"})
  void a_lasting_rejection_must_be_corrected_before_the_repetition(ErrorCode cause, String other) {
    var advice =
        cause.message() + "; correct this cause first" + ErrorCode.PARTLY_DELETED.message();
    assertThat(failures(cause.name(), other))
        .extracting(Status::getDescription)
        .containsOnly(advice);
    assertThat(failures("TOO_MANY_REQUESTS", cause.name(), other))
        .extracting(Status::getDescription)
        .containsOnly(advice);
  }

  @ParameterizedTest
  @CsvSource({"TOO_MANY_REQUESTS", "TOO_MANY_INTENTS", "LOCK_HELD", "NO_LEADER"})
  void a_temporary_failure_needs_only_the_repetition(ErrorCode cause) {
    assertThat(failures(cause.name(), "ok"))
        .extracting(Status::getDescription)
        .containsOnly(cause.message() + ErrorCode.PARTLY_DELETED.message());
  }

  /// The failures of two calls, which ask shards with these fates in opposite orders.
  private static List<Status> failures(String... fates) {
    var shards = LongStream.rangeClosed(1, fates.length).boxed().toList();
    var names = shards.stream().map(shard -> ShardName.of("s", shard)).toList();
    var methods = new KeyspaceMethods();
    methods.searchWith((name, found, _) -> found.accept(shard(fates[names.indexOf(name)])));
    return List.of(failure(methods, shards), failure(methods, shards.reversed()));
  }

  private static Status failure(KeyspaceMethods methods, List<Long> shards) {
    var requests = new ShardRequests(methods, "s", new Metadata(), Attributes.EMPTY);
    try (var memory =
        new AssembledAnswer(MemoryBudget.ofHeap(BUDGET_BYTES).account(MemoryUse.ANSWERS, ""))) {
      var request = DeleteRangeRequest.getDefaultInstance();
      return catchThrowableOfType(
              StatusException.class,
              () ->
                  MergedDelete.run(
                      requests, shards, KVGrpc.getDeleteRangeMethod(), request, memory))
          .getStatus();
    }
  }
}
