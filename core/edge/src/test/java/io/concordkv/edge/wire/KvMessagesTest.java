package io.concordkv.edge.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare.Result;
import io.concordkv.mvcc.Compare.Target;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Result.Committed;
import io.concordkv.mvcc.Result.PutDone;
import io.concordkv.mvcc.Result.Ranged;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.Compare.CompareResult;
import io.concordkv.proto.etcdserverpb.Compare.CompareTarget;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.grpc.Status;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KvMessagesTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @Test
  void bytes_share_their_memory_with_a_string_both_ways() {
    var array = "a key in a request".getBytes(java.nio.charset.StandardCharsets.UTF_8);
    var bytes = ByteStrings.of(UnsafeByteOperations.unsafeWrap(array, 2, 3));
    assertThat(bytes).isEqualTo(Bytes.of("key"));
    assertThat(bytes.sharedArray()).isSameAs(array);
    assertThat(ByteStrings.of(bytes)).isEqualTo(KEY);
  }

  @Test
  void a_string_of_several_arrays_is_joined() {
    var half = ByteString.copyFromUtf8("0123456789".repeat(100));
    assertThat(ByteStrings.of(half.concat(half)).toUtf8()).isEqualTo("0123456789".repeat(200));
  }

  @Test
  void a_range_keeps_every_option() {
    var query =
        KvRequests.range(
            RangeRequest.newBuilder()
                .setKey(KEY)
                .setRangeEnd(ByteString.copyFromUtf8("z"))
                .setLimit(1)
                .setRevision(2)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .setKeysOnly(true)
                .setMinModRevision(3)
                .setMaxModRevision(4)
                .setMinCreateRevision(5)
                .setMaxCreateRevision(6)
                .build());
    assertThat(query.toString())
        .isEqualTo(
            "RangeQuery[span=Span[key=key, end=z], limit=1, revision=2, order=DESCEND, target=MOD,"
                + " keysOnly=true, countOnly=false, minModRevision=3, maxModRevision=4,"
                + " minCreateRevision=5, maxCreateRevision=6, pageBytes=0]");
  }

  @Test
  void targets_and_results_map_by_name() {
    // etcd's API has no `COUNT` and no `SUM`.
    for (var target : EnumSet.complementOf(EnumSet.of(Target.COUNT, Target.SUM))) {
      for (var result : Result.values()) {
        if (result != Result.ANY) {
          var mapped =
              compare(
                  Compare.newBuilder()
                      .setKey(KEY)
                      .setTarget(CompareTarget.valueOf(target.name()))
                      .setResult(CompareResult.valueOf(result.name())));
          assertThat(mapped.target()).isEqualTo(target);
          assertThat(mapped.result()).isEqualTo(result);
        }
      }
    }
  }

  @Test
  void unknown_targets_and_results_match() {
    assertThat(compare(Compare.newBuilder().setKey(KEY).setTargetValue(9)).result())
        .isEqualTo(Result.ANY);
    assertThat(compare(Compare.newBuilder().setKey(KEY).setResultValue(-1)).result())
        .isEqualTo(Result.ANY);
  }

  @Test
  void a_number_of_another_target_is_zero() {
    var mapped =
        compare(Compare.newBuilder().setKey(KEY).setTarget(CompareTarget.MOD).setVersion(7));
    assertThat(mapped.number()).isZero();
    assertThat(mapped.value()).isEqualTo(Bytes.EMPTY);
  }

  @Test
  void headers_in_a_transaction_have_at_most_a_revision() {
    var pair = new KeyValue(Bytes.of("k"), 2, 3, 2, 5, Bytes.of("v"));
    var inner = new Committed(9, true, List.of(new Ranged(8, List.of(pair), true, 4)));
    var answer =
        KvAnswers.txn(
            ResponseHeader.newBuilder().setClusterId(1).setRevision(9).build(),
            new Committed(9, false, List.of(new PutDone(9, pair), inner)));
    assertThat(answer.getSucceeded()).isFalse();
    var put = answer.getResponses(0).getResponsePut();
    assertThat(put.getHeader()).isEqualTo(ResponseHeader.newBuilder().setRevision(9).build());
    assertThat(put.getPrevKv().getLease()).isEqualTo(5);
    var nested = answer.getResponses(1).getResponseTxn();
    assertThat(nested.hasHeader()).isTrue();
    assertThat(nested.getHeader()).isEqualTo(ResponseHeader.getDefaultInstance());
    var range = nested.getResponses(0).getResponseRange();
    assertThat(range.getHeader().getRevision()).isEqualTo(8);
    assertThat(range.getMore()).isTrue();
    assertThat(range.getCount()).isEqualTo(4);
    assertThat(range.getKvs(0).getValue().toStringUtf8()).isEqualTo("v");
  }

  @Test
  void a_watch_without_a_key_starts_at_the_first_key() {
    var request =
        WatchMessages.create(
            WatchCreateRequest.newBuilder()
                .addFilters(FilterType.NODELETE)
                .addFiltersValue(7)
                .build());
    assertThat(request.span().key()).isEqualTo(Bytes.of("\0"));
    assertThat(request.span().single()).isTrue();
    assertThat(request.noDelete()).isTrue();
    assertThat(request.noPut()).isFalse();
  }

  @Test
  void every_code_keeps_its_text() {
    for (var code : ErrorCode.values()) {
      var text = ErrorStatuses.of(code).getDescription();
      if (code.message().startsWith("concordkv: ")) {
        assertThat(text).startsWith(code.message());
      } else {
        assertThat(text).as("etcd's clients compare the whole text").isEqualTo(code.message());
      }
      assertThat(ErrorStatuses.of(code).isOk()).isFalse();
      assertThat(ErrorStatuses.codeOf(ErrorStatuses.of(code))).isEqualTo(code);
    }
    assertThat(ErrorStatuses.of(ErrorCode.COMPACTED).getCode()).isEqualTo(Status.Code.OUT_OF_RANGE);
    assertThat(ErrorStatuses.of(ErrorCode.CORRUPT).getCode()).isEqualTo(Status.Code.DATA_LOSS);
  }

  @Test
  void a_status_with_details_keeps_its_code_unless_a_part_of_the_call_was_executed() {
    var noLeader = ErrorStatuses.of(ErrorCode.NO_LEADER);
    var text = noLeader.getDescription();
    assertThat(ErrorStatuses.codeOf(noLeader.withDescription("keyspace a: " + text + ": shard 7")))
        .isEqualTo(ErrorCode.NO_LEADER);
    assertThat(
            ErrorStatuses.codeOf(
                noLeader.withDescription(text + ErrorCode.PARTLY_DELETED.message())))
        .isEqualTo(ErrorCode.PARTLY_DELETED);
    assertThat(ErrorStatuses.codeOf(noLeader.withDescription("the key " + text))).isNull();
    assertThat(ErrorStatuses.codeOf(Status.INTERNAL.withDescription(text))).isNull();
  }

  @Test
  void the_request_limit_includes_the_overhead_of_a_log_entry() {
    assertThat(RequestLimits.DEFAULT.exceededBy(1_572_864)).isTrue();
    assertThat(RequestLimits.DEFAULT.exceededBy(1_572_808)).isFalse();
    assertThat(RequestLimits.DEFAULT.receiveBytes()).isEqualTo(2_097_152);
  }

  private static io.concordkv.mvcc.Compare compare(Compare.Builder compare) {
    return KvRequests.txn(TxnRequest.newBuilder().addCompare(compare).build())
        .compares()
        .getFirst();
  }
}
