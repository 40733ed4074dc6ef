package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionPart;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// After an attempt that may have committed, each later one is marked as resent, and the gateway
/// reports no error that means "not committed". The test responds for the coordinator.
final class CommitGatewayTest implements CommitGateway.Coordinators {
  private static final int TIMEOUT_MILLIS = 1000;

  private final GatewayWorld world = new GatewayWorld();
  private final CommitGateway gateway =
      new CommitGateway(
          world.env.clock(), GatewayWorld.SELF, new SplittableRandom(1), () -> world.map, this, 0);
  private final List<CommitAttempt> attempts = new ArrayList<>();
  private long number;
  private long leader = 2;

  /// The ways in which a first attempt ends without a result.
  enum Interruption {
    NO_LEADER(false),
    LOCKED(false),
    INTERRUPTED(false),
    UNKNOWN(true),
    NEW_LEADER(true),
    SILENCE(true),
    EARLIER_REQUEST(true);

    final boolean mayCommit;

    Interruption(boolean mayCommit) {
      this.mayCommit = mayCommit;
    }
  }

  @Override
  public long send(long shard, long number, long limitMillis, CommitAttempt attempt) {
    this.number = number;
    attempts.add(attempt);
    return leader;
  }

  @Override
  public boolean replaced(long shard, long node) {
    return node != leader;
  }

  @Override
  public void silent(long shard) {}

  @Override
  public @Nullable String outage(List<TransactionPart> parts) {
    return null;
  }

  @Override
  public boolean isCutOff(List<TransactionPart> parts) {
    return false;
  }

  private void commit(boolean resent) {
    var key = Bytes.wrap(new byte[CommitRequest.KEY_BYTES]);
    var request =
        CommitRequest.withoutAge(
            world.parts("a", "b"), Priority.NORMAL, null, key, resent, TIMEOUT_MILLIS);
    gateway.commit(request, world.reply(), () -> {});
  }

  /// Runs a commit up to its second attempt. Returns the number of the first.
  private long interrupt(Interruption cause) {
    leader = cause == Interruption.NO_LEADER ? 0 : 2;
    commit(cause == Interruption.EARLIER_REQUEST);
    long first = number;
    switch (cause) {
      case NO_LEADER, NEW_LEADER -> leader = 3;
      case LOCKED, EARLIER_REQUEST -> gateway.ended(first, new AttemptResult.Again());
      case INTERRUPTED -> gateway.ended(first, new AttemptResult.Interrupted());
      case UNKNOWN -> gateway.ended(first, new AttemptResult.Unknown());
      case SILENCE -> {}
    }
    while (attempts.size() < 2 && world.results.isEmpty()) {
      world.pass(10, gateway::time);
    }
    return first;
  }

  @ParameterizedTest
  @EnumSource
  void the_next_attempt_tells_whether_the_first_may_commit_and_only_its_result_counts(
      Interruption cause) {
    long first = interrupt(cause);
    assertThat(attempts.getLast().resent()).isEqualTo(cause.mayCommit);

    gateway.ended(first, new AttemptResult.Refused(ErrorCode.NO_SPACE));
    gateway.ended(number, new AttemptResult.Committed(List.of()));
    gateway.ended(number, new AttemptResult.Committed(List.of()));

    assertThat(world.results)
        .containsExactly(
            new CommitOutcome.Committed(
                attempts.getFirst().rank(), Collections.emptySortedMap(), null));
  }

  @ParameterizedTest
  @EnumSource
  void a_cancelled_commit_has_an_unknown_outcome_only_if_an_attempt_may_commit(Interruption cause) {
    var _ = interrupt(cause);
    gateway.ended(number, new AttemptResult.Again());
    world.cancelled = true;

    world.pass(30, gateway::time);

    assertThat(attempts).hasSize(2);
    assertThat(world.results)
        .containsExactly(cause.mayCommit ? ErrorCode.TIMEOUT : ErrorCode.LOCK_TIMEOUT);
  }

  @ParameterizedTest
  @EnumSource
  void a_closing_keyspace_is_the_reason_of_a_failure_only_if_no_attempt_may_commit(
      Interruption cause) {
    var _ = interrupt(cause);
    gateway.ended(number, new AttemptResult.Again());
    world.map = world.map.with(world.map.put(world.keyspace("a").close()));

    world.pass(30, gateway::time);

    assertThat(world.results)
        .containsExactly(cause.mayCommit ? ErrorCode.TIMEOUT : ErrorCode.KEYSPACE_CLOSING);
  }

  @Test
  void a_full_or_closed_gateway_sends_no_attempt() {
    for (int i = 0; i <= CommitGateway.MAX_COMMITS; i++) {
      commit(false);
    }
    assertThat(world.results).containsExactly(ErrorCode.TOO_MANY_REQUESTS);
    world.results.clear();

    gateway.close();
    commit(false);

    assertThat(attempts).hasSize(CommitGateway.MAX_COMMITS);
    assertThat(world.results)
        .hasSize(CommitGateway.MAX_COMMITS + 1)
        .allMatch(ErrorCode.STOPPED::equals);
  }
}
