package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.inBackground;
import static io.concordkv.client.ScriptedMember.responding;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.client.transaction.TransactionOptions;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A transaction with a chosen idempotency key never hides an earlier commit of that key.
final class KeyedBlockTest extends ScriptedClient {
  private static final String KEY = "order 7";
  private static final MethodDescriptor<CommitRequest, CommitResponse> COMMIT =
      StoreGrpc.getKeyedCommitMethod();
  private static final CommitRequest LOOKUP =
      CommitRequest.newBuilder().setOfBlock(true).setWantsEarlierResult(true).build();
  private static final CommitResponse COMMITTED =
      CommitResponse.newBuilder().setCommitted(true).build();

  private int write() {
    return client.transact(
        KEY,
        tx -> {
          tx.put("k", "v");
          return 1;
        });
  }

  private Throwable failWith(RuntimeException failure) {
    return catchThrowable(() ->
        client.transact(
            KEY,
            tx -> {
              throw failure;
            }));
  }

  private static void assertUnknown(Throwable failure) {
    assertThat(failure)
        .isInstanceOfSatisfying(
            ClientException.OutcomeUnknown.class,
            unknown -> assertThat(unknown.idempotencyKey()).contains(KEY));
  }

  private static void assertRejected(Throwable failure, String name) {
    assertThat(failure)
        .isInstanceOfSatisfying(
            ClientException.Rejected.class,
            rejected -> assertThat(rejected.errorName()).isEqualTo(name));
  }

  @Test
  void a_block_without_writes_returns_after_a_lookup_of_its_key() throws Exception {
    var result = inBackground(() -> client.transact(KEY, tx -> 7));
    var lookup = member.next(COMMIT);
    assertThat(lookup.message()).isEqualTo(LOOKUP);
    var header = Metadata.Key.of("idempotency-key-bin", Metadata.BINARY_BYTE_MARSHALLER);
    assertThat(lookup.call().headers.get(header)).asString(UTF_8).isEqualTo(KEY);
    lookup.call().respond(COMMITTED);
    assertThat(result.get()).isEqualTo(7);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALREADY_COMMITTED", "IDEMPOTENCY_KEY_REUSED", "UPGRADE_NOT_FINALIZED"})
  void a_rejected_key_replaces_the_result_and_the_exception_of_a_block(String name) {
    member.on(COMMIT, failing(Status.FAILED_PRECONDITION, name));
    assertRejected(catchThrowable(() -> client.transact(KEY, tx -> 7)), name);
    assertRejected(failWith(new IllegalStateException("out of stock")), name);
  }

  @Test
  void a_server_without_keys_rejects_a_block_without_writes() {
    member.on(COMMIT, failing(Status.UNIMPLEMENTED, ""));
    assertThatThrownBy(() -> client.transact(KEY, tx -> 7))
        .isInstanceOf(ClientException.Rejected.class)
        .hasMessageContaining("no idempotency keys");
  }

  @Test
  void the_exception_of_a_block_is_thrown_if_its_key_is_unused() {
    member.on(COMMIT, responding(COMMITTED));
    var failure = new IllegalStateException("out of stock");
    assertThat(failWith(failure)).isSameAs(failure);
    assertThat(member.received(COMMIT)).containsExactly(LOOKUP);
  }

  @Test
  void a_failed_lookup_leaves_the_outcome_unknown() {
    member.on(COMMIT, failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"));
    assertUnknown(catchThrowable(() -> client.transact(KEY, tx -> 7)));
    var failure = failWith(new IllegalStateException("out of stock"));
    assertUnknown(failure);
    assertThat(failure).hasMessageContaining("the run ended with: out of stock");
  }

  @Test
  void the_outcome_is_unknown_if_the_deadline_prevents_the_lookup() {
    assertUnknown(
        catchThrowable(() ->
            client.transact(
                TransactionOptions.DEFAULT.withIdempotencyKey(KEY).withTimeout(Duration.ofNanos(1)),
                tx -> 7)));
    assertThat(member.received(COMMIT)).isEmpty();
  }

  @Test
  void a_committed_block_does_not_find_its_own_commit() {
    member.on(
        COMMIT, responding(COMMITTED), failing(Status.FAILED_PRECONDITION, "ALREADY_COMMITTED"));
    assertThat(write()).isEqualTo(1);
  }

  @Test
  void a_rejected_commit_is_followed_by_a_lookup() {
    member.on(
        COMMIT,
        failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"),
        failing(Status.FAILED_PRECONDITION, "ALREADY_COMMITTED"));
    assertRejected(catchThrowable(this::write), "ALREADY_COMMITTED");
    assertThat(member.received(COMMIT)).hasSize(2).endsWith(LOOKUP);
  }

  @Test
  void no_lookup_follows_an_unresolved_commit_a_used_key_or_a_cancellation() {
    member.on(
        COMMIT,
        failing(Status.UNKNOWN, "OUTCOME_FORGOTTEN"),
        failing(Status.FAILED_PRECONDITION, "ALREADY_COMMITTED"));
    assertUnknown(catchThrowable(this::write));
    assertRejected(catchThrowable(this::write), "ALREADY_COMMITTED");
    assertThat(failWith(new CancellationException())).isInstanceOf(CancellationException.class);
    assertThat(member.received(COMMIT)).hasSize(2).doesNotContain(LOOKUP);
  }
}
