package io.concordkv.edge.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.grpc.Attributes;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BoundWriteTest {
  private static final class DeadlineCaller extends Caller implements Reply<String> {
    private final long remainingNanos;

    DeadlineCaller(long remainingNanos) {
      this.remainingNanos = remainingNanos;
    }

    @Override
    public long remainingNanos() {
      return remainingNanos;
    }

    @Override
    public Caller caller() {
      return this;
    }

    @Override
    public void done(String response) {}

    @Override
    public void failed(ConcordException error) {}
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_rejection_stands_if_its_release_fails_or_gets_no_response(boolean fails) {
    var methods = new KeyspaceMethods();
    methods.searchWith((_, _, refused) -> {
      if (fails) {
        refused.accept(new ConcordException(ErrorCode.NO_LEADER));
      }
    });
    var responded = new CompletableFuture<String>();
    var calls =
        new KeyspaceCalls(
            methods, "k", new Metadata(), Attributes.EMPTY, _ -> responded.complete("failure"));
    var key = IdempotencyKey.parse(Bytes.of("order"), IdempotencyKey.FIRST);
    new BoundWrite(calls, "k", key, 2, false)
        .respond(
            true,
            new DeadlineCaller(fails ? Long.MAX_VALUE : 1_000_000),
            () -> responded.complete("rejection"));
    assertThat(responded).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("rejection");
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "TIMEOUT",
        "TIMEOUT_LEADER_FAILED",
        "TIMEOUT_CONNECTION_LOST",
        "LEADER_CHANGED",
        "STOPPED",
        "CANCELED",
        "DEADLINE_EXCEEDED",
        "ANSWER_LEFT_OUT",
        "RESPONSE_LOST",
        "OUTCOME_FORGOTTEN"
      })
  void a_write_that_may_take_effect_keeps_its_key(ErrorCode code) {
    assertThat(BoundWrite.isRejection(code)).isFalse();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "PERMISSION_DENIED",
        "NO_SPACE",
        "TOO_MANY_REQUESTS",
        "SHARD_IS_SPLIT",
        "LOCK_TIMEOUT",
        "UNHEALTHY"
      })
  void a_rejected_write_releases_its_key(ErrorCode code) {
    assertThat(BoundWrite.isRejection(code)).isTrue();
  }
}
