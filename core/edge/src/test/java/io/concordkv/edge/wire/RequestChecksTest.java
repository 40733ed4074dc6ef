package io.concordkv.edge.wire;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestChecksTest {
  private static final int OPERATIONS = 128;
  private static final int KEY_BYTES = 1000;

  @Test
  void the_limit_for_keys_follows_the_budget_of_the_node() {
    var small = RequestLimits.DEFAULT.within(MemoryBudget.ofHeap(64 << 20));
    var large = RequestLimits.DEFAULT.within(MemoryBudget.ofHeap(1 << 30));
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k".repeat(200_000))).build();
    var txn = TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put)).build();

    refused(ErrorCode.MEMORY_LIMIT, () -> RequestChecks.check(put, small.keyBytes()));
    refused(ErrorCode.MEMORY_LIMIT, () -> RequestChecks.check(txn, OPERATIONS, small.keyBytes()));
    assertThatCode(() -> RequestChecks.check(put, large.keyBytes())).doesNotThrowAnyException();
  }

  @Test
  void every_request_needs_a_key() {
    refused(ErrorCode.KEY_EMPTY, () -> RequestChecks.check(RangeRequest.getDefaultInstance()));
    refused(
        ErrorCode.KEY_EMPTY, () -> RequestChecks.check(PutRequest.getDefaultInstance(), KEY_BYTES));
    refused(
        ErrorCode.KEY_EMPTY, () -> RequestChecks.check(DeleteRangeRequest.getDefaultInstance()));
    refused(
        ErrorCode.KEY_EMPTY,
        TxnRequest.newBuilder().addCompare(Compare.getDefaultInstance()).build());
    refused(ErrorCode.KEY_EMPTY, success(put("")));
  }

  @Test
  void an_unknown_order_is_refused() {
    refused(
        ErrorCode.INVALID_SORT_OPTION,
        () -> RequestChecks.check(range("a").toBuilder().setSortOrderValue(9).build()));
    refused(
        ErrorCode.INVALID_SORT_OPTION,
        () -> RequestChecks.check(range("a").toBuilder().setSortTargetValue(5).build()));
  }

  @Test
  void an_ignored_value_or_lease_must_be_empty() {
    var value = PutRequest.newBuilder().setKey(bytes("a")).setValue(bytes("b"));
    refused(
        ErrorCode.VALUE_PROVIDED,
        () -> RequestChecks.check(value.setIgnoreValue(true).build(), KEY_BYTES));
    var lease = PutRequest.newBuilder().setKey(bytes("a")).setLease(1);
    refused(
        ErrorCode.LEASE_PROVIDED,
        () -> RequestChecks.check(lease.setIgnoreLease(true).build(), KEY_BYTES));
  }

  @Test
  void an_empty_operation_is_a_key_not_found() {
    refused(ErrorCode.KEY_NOT_FOUND, success(RequestOp.getDefaultInstance()));
  }

  @Test
  void an_empty_transaction_is_valid() {
    accepted(TxnRequest.getDefaultInstance());
  }

  @Test
  void the_longest_list_counts() {
    accepted(success(Collections.nCopies(OPERATIONS, read("a"))));
    refused(ErrorCode.TOO_MANY_OPERATIONS, success(Collections.nCopies(OPERATIONS + 1, read("a"))));
    refused(ErrorCode.TOO_MANY_OPERATIONS, failure(Collections.nCopies(OPERATIONS + 1, read("a"))));
  }

  @Test
  void an_inner_transaction_gets_the_rest_of_the_outer_limit() {
    var two = List.of(txn(success(put("a"), put("b"))), put("c"));
    accepted(success(two), 4);
    refused(ErrorCode.TOO_MANY_OPERATIONS, () -> RequestChecks.check(success(two), 3, KEY_BYTES));
  }

  @Test
  void inner_transactions_have_a_total_bound() {
    int most = 100_000;
    var half = txn(success(Collections.nCopies(most / 4 - 1, read("a"))));
    accepted(success(half, half), most);
    refused(
        ErrorCode.TOO_MANY_OPERATIONS,
        () ->
            RequestChecks.check(
                success(half, half, read("a"), read("a"), read("a")), most, KEY_BYTES));
    refused(
        ErrorCode.TOO_MANY_OPERATIONS,
        () ->
            RequestChecks.check(
                success(Collections.nCopies(most + 1, read("a"))), 1 << 20, KEY_BYTES));
  }

  @Test
  void many_puts_are_checked_against_many_deletions() {
    var operations = new ArrayList<RequestOp>();
    for (int i = 0; i < 40_000; i++) {
      operations.add(delete("d%05d".formatted(i), "d%05d0".formatted(i)));
      operations.add(put("p%05d".formatted(i)));
    }
    accepted(success(operations), 1 << 20);
    operations.add(put("d20000"));
    refused(
        ErrorCode.DUPLICATE_KEY,
        () -> RequestChecks.check(success(operations), 1 << 20, KEY_BYTES));
  }

  @Test
  void overlapping_deletions_cover_their_union() {
    var overlapping =
        List.of(delete("b", "d"), delete("f", "h"), delete("c", "g"), delete("a", ""));
    for (var key : List.of("a", "b", "c", "d", "e", "f", "g")) {
      var all = new ArrayList<>(overlapping);
      all.add(put(key));
      refused(
          ErrorCode.DUPLICATE_KEY, () -> RequestChecks.check(success(all), OPERATIONS, KEY_BYTES));
    }
    var beside = new ArrayList<>(overlapping);
    beside.addAll(List.of(put("aa"), put("h")));
    accepted(success(beside), 1 << 20);
  }

  @Test
  void a_key_may_be_put_only_once() {
    refused(ErrorCode.DUPLICATE_KEY, success(put("a"), put("a")));
    refused(ErrorCode.DUPLICATE_KEY, failure(List.of(put("a"), put("a"))));
    accepted(success(put("a"), put("b")));
  }

  @Test
  void a_key_cannot_be_both_put_and_deleted() {
    refused(ErrorCode.DUPLICATE_KEY, success(put("a"), delete("a", "")));
    refused(ErrorCode.DUPLICATE_KEY, success(delete("a", "c"), put("b")));
    accepted(success(delete("a", "c"), put("c")));
    accepted(success(delete("a", ""), delete("a", "")));
  }

  @Test
  void a_deletion_up_to_the_last_key_conflicts_with_nothing() {
    accepted(success(put("z"), delete("a", "\0")));
  }

  @Test
  void the_branches_of_an_inner_transaction_exclude_one_another() {
    var both = TxnRequest.newBuilder().addSuccess(put("a")).addFailure(put("a")).build();
    accepted(success(txn(both)));
    refused(ErrorCode.DUPLICATE_KEY, success(txn(both), put("a")));
    refused(ErrorCode.DUPLICATE_KEY, success(txn(both), txn(success(put("a")))));
    refused(ErrorCode.DUPLICATE_KEY, success(delete("a", ""), txn(both)));
  }

  @Test
  void a_deletion_in_an_inner_transaction_conflicts_with_later_puts() {
    refused(
        ErrorCode.DUPLICATE_KEY, success(txn(success(delete("a", ""))), txn(success(put("a")))));
    accepted(success(txn(success(put("a"))), txn(success(delete("a", "")))));
    refused(ErrorCode.DUPLICATE_KEY, success(put("a"), txn(success(delete("a", "")))));
  }

  private static void accepted(TxnRequest request) {
    accepted(request, OPERATIONS);
  }

  private static void accepted(TxnRequest request, int operations) {
    assertThatCode(() -> RequestChecks.check(request, operations, KEY_BYTES))
        .doesNotThrowAnyException();
  }

  private static void refused(ErrorCode code, TxnRequest request) {
    refused(code, () -> RequestChecks.check(request, OPERATIONS, KEY_BYTES));
  }

  private static void refused(ErrorCode code, Runnable check) {
    assertThatThrownBy(check::run)
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal -> org.assertj.core.api.Assertions.assertThat(refusal.code()).isEqualTo(code));
  }

  private static TxnRequest success(RequestOp... operations) {
    return success(List.of(operations));
  }

  private static TxnRequest success(List<RequestOp> operations) {
    return TxnRequest.newBuilder().addAllSuccess(operations).build();
  }

  private static TxnRequest failure(List<RequestOp> operations) {
    return TxnRequest.newBuilder().addAllFailure(operations).build();
  }

  private static RangeRequest range(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key)).build();
  }

  private static RequestOp read(String key) {
    return RequestOp.newBuilder().setRequestRange(range(key)).build();
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes(key))).build();
  }

  private static RequestOp delete(String key, String end) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)))
        .build();
  }

  private static RequestOp txn(TxnRequest inner) {
    return RequestOp.newBuilder().setRequestTxn(inner).build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
