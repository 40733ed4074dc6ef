package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Commits of disjoint keys on slow members: none conflicts, and an overload costs little.
@Tag("heavy")
final class SlowCommitsTest {
  /// The time for which a member works on the commit of a client with the default timeout.
  private static final long TIMEOUT_MILLIS = 4000;

  private final ShardedBank bank = new ShardedBank(6);
  private int sent;
  private int committed;
  private int conflicts;

  private void commit(long timeoutMillis, Runnable then) {
    bank.node(sent++)
        .transactions()
        .commit(
            bank.disjoint(timeoutMillis),
            Reply.from(
                outcome -> {
                  committed += outcome instanceof CommitOutcome.Committed ? 1 : 0;
                  conflicts += outcome instanceof CommitOutcome.Failed ? 1 : 0;
                  then.run();
                },
                _ -> then.run()));
  }

  private void commitUntil(long timeoutMillis, long endNanos) {
    if (bank.nodes.simulation.nanos() < endNanos) {
      commit(
          timeoutMillis,
          () -> bank.nodes.simulation.world().post(() -> commitUntil(timeoutMillis, endNanos)));
    }
  }

  /// Returns the commits a second of clients that each wait for their last one.
  private double closedLoop(int clients, long timeoutMillis, int seconds) {
    long end = bank.nodes.simulation.nanos() + Duration.ofSeconds(seconds).toNanos();
    int before = committed;
    for (int i = 0; i < clients; i++) {
      commitUntil(timeoutMillis, end);
    }
    bank.nodes.simulation.runUntil(end);
    return (double) (committed - before) / seconds;
  }

  /// Returns the commits a second while new ones arrive at `rate`.
  private double openLoop(double rate, int seconds) {
    int before = committed;
    for (int i = 0; i < rate * seconds; i++) {
      commit(TIMEOUT_MILLIS, () -> {});
      bank.nodes.simulation.runFor(Duration.ofNanos((long) (1e9 / rate)));
    }
    return (double) (committed - before) / seconds;
  }

  /// Each frame that the member sends takes this much of its processor, and each other event a
  /// twentieth. So rejecting a commit costs a few percent of executing it.
  private void slow(TestNodes.One member, long nanosPerFrame) {
    var busyUntil = new long[1];
    member.env().slow(nanosPerFrame / 20);
    member.delays =
        (_, _) -> {
          long now = bank.nodes.simulation.nanos();
          busyUntil[0] = Math.max(busyUntil[0], now) + nanosPerFrame;
          member.env().pause(Duration.ofNanos(busyUntil[0] - now));
          return Duration.ZERO;
        };
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 400, 900, 1500})
  void late_votes_are_no_conflicts(int millisPerHop) {
    for (var member : ShardedBank.MEMBERS) {
      bank.nodes.one(member).delays =
          (_, frame) -> Duration.ofMillis(TransactionTraffic.includes(frame) ? millisPerHop : 0);
    }
    closedLoop(12, 10_000, 40);
    assertThat(conflicts).isZero();
    assertThat(committed).isGreaterThan(sent / 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1000, 3000})
  void at_five_times_the_capacity_commits_continue_at_most_of_it(int microsPerFrame) {
    ShardedBank.MEMBERS.forEach(member -> slow(bank.nodes.one(member), microsPerFrame * 1000L));
    double capacity = closedLoop(48, 60_000, 10);
    openLoop(5 * capacity, 10);
    double rate = openLoop(5 * capacity, 8);
    assertThat(conflicts).isZero();
    assertThat(rate).isGreaterThan(0.8 * capacity);
  }
}
