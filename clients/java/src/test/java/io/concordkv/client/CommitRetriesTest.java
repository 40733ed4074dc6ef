package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.header;
import static io.concordkv.client.ScriptedMember.pair;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The requests that follow a failed commit or lock request.
final class CommitRetriesTest extends ScriptedClient {
  private static final MethodDescriptor<CommitRequest, CommitResponse> COMMIT =
      StoreGrpc.getCommitMethod();
  private static final MethodDescriptor<TxnRequest, TxnResponse> TXN = KVGrpc.getTxnMethod();
  private static final CommitResponse COMMITTED =
      CommitResponse.newBuilder().setCommitted(true).build();

  private final AtomicInteger runs = new AtomicInteger();

  private int transact() {
    return client.transact(tx -> {
      tx.put("k", "v");
      return runs.incrementAndGet();
    });
  }

  /// Loses the response to the first request, and returns the second request.
  private CommitRequest resend(CommitRequest.Builder request) {
    member.on(COMMIT, failing(Status.UNAVAILABLE, "TIMEOUT"), responding(COMMITTED));
    assertThat(client.internal().store().commit(request.build())).isEqualTo(COMMITTED);
    var sent = member.received(COMMIT);
    assertThat(sent).hasSize(2);
    assertThat(sent.get(1).getIdempotencyKey())
        .hasSize(16)
        .isEqualTo(sent.get(0).getIdempotencyKey());
    assertThat(sent.get(1).getResent()).isTrue();
    return sent.get(1);
  }

  @Test
  void a_resent_commit_has_the_same_key_and_its_age() {
    assertThat(resend(CommitRequest.newBuilder()).getAgeMillis()).isPositive();
  }

  @Test
  void the_age_of_a_commit_includes_the_age_that_the_caller_has_given() {
    var request = CommitRequest.newBuilder().setResent(true).setAgeMillis(800_000);
    assertThat(resend(request).getAgeMillis()).isGreaterThan(800_000);
  }

  /// With a small age, a member would take a forgotten commit for one that it never received.
  @Test
  void an_unknown_age_stays_unknown() {
    assertThat(resend(CommitRequest.newBuilder().setResent(true)).getAgeMillis()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"KEYSPACE_NOT_FOUND", "KEYSPACE_CLOSING"})
  void a_commit_is_not_resent_to_the_successor_of_a_dropped_keyspace(String name) {
    member.on(
        COMMIT,
        failing(Status.UNAVAILABLE, "TIMEOUT"),
        failing(Status.FAILED_PRECONDITION, name),
        responding(COMMITTED));
    assertThatThrownBy(() -> client.internal().store().commit(CommitRequest.getDefaultInstance()))
        .isInstanceOf(ClientException.OutcomeUnknown.class);
    assertThat(member.received(COMMIT)).hasSize(2);
  }

  @Test
  void the_rejection_of_a_resent_commit_does_not_end_the_resends() {
    member.on(
        COMMIT,
        failing(Status.UNAVAILABLE, "TIMEOUT"),
        failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"),
        responding(COMMITTED));
    assertThat(client.internal().store().commit(CommitRequest.getDefaultInstance()))
        .isEqualTo(COMMITTED);
    assertThat(member.received(COMMIT))
        .hasSize(3)
        .map(CommitRequest::getIdempotencyKey)
        .containsOnly(member.received(COMMIT).get(0).getIdempotencyKey());
  }

  @Test
  void an_overloaded_member_gets_the_commit_again_without_another_run() {
    member.on(
        TXN,
        failing(Status.RESOURCE_EXHAUSTED, "TOO_MANY_REQUESTS"),
        responding(TxnResponse.newBuilder().setSucceeded(true).build()));
    assertThat(transact()).isEqualTo(1);
    assertThat(member.received(TXN)).hasSize(2).containsOnly(member.received(TXN).get(0));
  }

  @Test
  void a_block_with_an_unresolved_commit_does_not_run_again_and_offers_no_key() {
    member.on(TXN, failing(Status.UNKNOWN, "OUTCOME_FORGOTTEN"));
    assertThatThrownBy(this::transact)
        .isInstanceOfSatisfying(
            ClientException.OutcomeUnknown.class,
            unknown -> assertThat(unknown.idempotencyKey()).isEmpty());
    assertThat(runs).hasValue(1);
    assertThat(member.received(TXN)).hasSize(1);
  }

  @Test
  void a_rejected_transaction_is_not_committed_in_another_way() {
    member.on(TXN, failing(Status.INVALID_ARGUMENT, "TOO_MANY_OPERATIONS"));
    member.on(COMMIT, responding(COMMITTED));
    assertThatThrownBy(this::transact).hasMessageContaining("TOO_MANY_OPERATIONS");
    assertThat(member.received(COMMIT)).isEmpty();
  }

  @Test
  void a_lost_lock_response_is_a_conflict() {
    member.on(StoreGrpc.getLockMethod(), failing(Status.UNAVAILABLE, "TIMEOUT"));
    assertThatThrownBy(() -> client.internal().store().lock(LockRequest.getDefaultInstance()))
        .isInstanceOfSatisfying(
            ClientException.Rejected.class,
            rejected -> assertThat(client.internal().store().isConflict(rejected)).isTrue());
    assertThat(member.received(StoreGrpc.getLockMethod())).hasSize(1);
  }

  @Test
  void a_put_without_a_response_message_is_resent_with_its_key() throws Exception {
    var put = client.kv().putAsync(PutRequest.getDefaultInstance());
    var first = member.next(KVGrpc.getPutMethod()).call();
    first.fail(Status.OK, "");
    var second = member.next(KeyedKVGrpc.getPutMethod()).call();
    var key = Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER);
    assertThat(second.headers.get(key)).isNotNull().isEqualTo(first.headers.get(key));
    second.respond(PutResponse.newBuilder().setHeader(header(8)).build());
    assertThat(put.get().getHeader().getRevision()).isEqualTo(8);
  }

  @Test
  void a_run_whose_locks_fail_reads_again_and_validates_the_new_value() {
    member.on(StoreGrpc.getReadMethod(), responding(read("old", 5)), responding(read("new", 6)));
    member.on(StoreGrpc.getLockMethod(), failing(Status.UNAVAILABLE, "TIMEOUT"));
    member.on(COMMIT, responding(CommitResponse.getDefaultInstance()), responding(COMMITTED));
    var seen =
        client.transact(tx -> {
          var value = tx.in("a").get("k").orElseThrow();
          tx.in("a").put("k", value + "!");
          return value;
        });
    assertThat(seen).isEqualTo("new");
    assertThat(member.received(StoreGrpc.getLockMethod())).isNotEmpty();
    assertThat(member.received(COMMIT))
        .map(commit -> commit.getValidate(0).getRevision())
        .containsExactly(5L, 6L);
  }

  private static ReadResponse read(String value, long revision) {
    var result = RangeResult.newBuilder().addPairs(pair("k", value, revision)).setCount(1);
    return ReadResponse.newBuilder()
        .addResults(result.setRevision(revision))
        .setUnchanged(true)
        .build();
  }
}
