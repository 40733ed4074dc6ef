package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.concordkv.base.ErrorCode;
import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The test responds for the leaders of two shards.
final class LockGatewayTest implements LockGateway.Leaders {
  private static final TransactionRank RANK =
      new TransactionRank(Priority.NORMAL, 1, GatewayWorld.SELF, 1);
  private static final LockAnswer GRANTED = new LockAnswer.Granted();

  private final GatewayWorld world = new GatewayWorld();
  private final long a = world.shard("a");
  private final long b = world.shard("b");
  private final LockGateway gateway =
      new LockGateway(
          world.env.clock(),
          GatewayWorld.SELF,
          new SplittableRandom(1),
          () -> world.map,
          this,
          new LocalOutcomes(world.env.loop(), _ -> null),
          0);
  private final List<InteractiveLock> requests = new ArrayList<>();
  private final List<Long> released = new ArrayList<>();
  private final List<Long> silent = new ArrayList<>();

  @Override
  public void send(long shard, LockMessage message) {
    if (message instanceof LockMessage.Request(var lock)) {
      requests.add(lock);
    } else if (message instanceof LockMessage.Release) {
      released.add(shard);
    }
  }

  @Override
  public void silent(long shard) {
    silent.add(shard);
  }

  private void lock(@Nullable TransactionRank rank, String... keyspaces) {
    gateway.lock(
        new LockKeysRequest(world.parts(keyspaces), Priority.NORMAL, rank, 10_000), world.reply());
  }

  private void answer(LockAnswer answer) {
    gateway.answered(requests.getLast().number(), answer);
  }

  @Test
  void a_repeated_grant_of_one_shard_does_not_count_for_the_next() {
    lock(RANK, "b", "a");
    answer(GRANTED);
    gateway.answered(requests.getFirst().number(), GRANTED);
    assertThat(world.results).isEmpty();
    assertThat(gateway.waitsIn(RANK)).isEqualTo(b);

    answer(GRANTED);
    answer(GRANTED);

    assertThat(world.results).containsExactly(RANK);
    assertThat(requests)
        .extracting(lock -> lock.part().shard(), InteractiveLock::holdsOthers)
        .containsExactly(tuple(a, false), tuple(b, true));
    assertThat(gateway.waitsIn(RANK)).isZero();
  }

  @Test
  void a_request_goes_to_the_next_leader_after_a_pause() {
    lock(RANK, "a");
    answer(new LockAnswer.Moved());
    assertThat(silent).containsExactly(a);
    world.pass(10, gateway::time);
    assertThat(requests).hasSize(1);

    world.pass(10, gateway::time);
    assertThat(requests).hasSize(2);
    answer(GRANTED);

    assertThat(world.results).containsExactly(RANK);
  }

  /// The leader may still grant the request. Earlier locks in its shard must stay.
  @ParameterizedTest
  @CsvSource({
    "LOCK_HELD, false",
    "LOCK_HELD, true",
    "CANCELED, false",
    "CANCELED, true",
    "STOPPED, false"
  })
  void an_unanswered_request_fails_once_and_releases_only_a_shard_without_earlier_locks(
      ErrorCode code, boolean earlier) {
    lock(RANK, earlier ? "b" : "a");
    answer(GRANTED);
    lock(RANK, "b");
    world.cancelled = code == ErrorCode.CANCELED;
    if (code == ErrorCode.STOPPED) {
      gateway.close();
    }

    world.pass(1250, gateway::time);
    answer(GRANTED);

    assertThat(world.results).containsExactly(RANK, code);
    assertThat(released).isEqualTo(earlier ? List.of() : List.of(b));
    released.clear();
    gateway.release(RANK);
    assertThat(released).containsExactly(earlier ? b : a);
  }

  @Test
  void a_new_request_replaces_the_waiting_one_and_ignores_its_grant() {
    lock(RANK, "a");
    lock(RANK, "b");
    gateway.answered(requests.getFirst().number(), GRANTED);
    assertThat(world.results).containsExactly(ErrorCode.CANCELED);
    assertThat(released).containsExactly(a);

    gateway.release(RANK);

    assertThat(world.results).containsExactly(ErrorCode.CANCELED, ErrorCode.CANCELED);
    assertThat(released).contains(b);
    assertThat(gateway.isIdle()).isTrue();
  }

  @Test
  void a_request_continues_behind_a_shard_that_no_longer_exists() {
    lock(RANK, "a", "b");
    world.map = world.map.with(world.map.drop(world.keyspace("a")));
    world.pass(10, gateway::time);
    assertThat(gateway.waitsIn(RANK)).isEqualTo(b);

    answer(GRANTED);

    assertThat(world.results).containsExactly(RANK);
  }

  @Test
  void a_full_gateway_serves_only_known_transactions_until_idle_ones_expire() {
    for (int i = 0; i < LockGateway.MAX_TRANSACTIONS; i++) {
      lock(i == 0 ? RANK : null, "a");
      answer(GRANTED);
    }
    world.results.clear();
    world.simulation.runFor(Duration.ofSeconds(5));

    lock(null, "b");
    lock(RANK, "b");
    answer(GRANTED);
    assertThat(world.results).containsExactly(ErrorCode.TOO_MANY_REQUESTS, RANK);

    world.simulation.runFor(Duration.ofSeconds(5));
    gateway.time();
    gateway.release(RANK);
    assertThat(released).containsExactly(a, b);
    assertThat(gateway.isIdle()).isTrue();
  }
}
