package io.concordkv.node.admission;

import static io.concordkv.node.admission.LoadModel.KEYSPACE;
import static io.concordkv.node.admission.LoadModel.ROWS_PER_SECOND;
import static io.concordkv.node.admission.LoadModel.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.admission.LoadModel.Call;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Goodput, fairness and recovery under lasting overload.
@Tag("scaled")
final class OverloadProperty {
  private static final int LIMIT = 100;
  private static final int SECONDS = 20;

  private static void check(int limit, Consumer<LoadModel> property) {
    for (long seed : Repetitions.seeds(1, 30).toArray()) {
      var model = new LoadModel(seed);
      model.admission.limit(KEYSPACE, new RateLimit(limit, false));
      try {
        property.accept(model);
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static double count(List<Call> calls, Predicate<Call> counted) {
    return (double) calls.stream().filter(counted).count();
  }

  /// The acknowledged calls per second in the second half of the load.
  private static double goodput(List<Call> calls) {
    long half = SECONDS * SECOND / 2;
    return count(calls, call -> call.acknowledged && call.endNanos / half == 1) * 2 / SECONDS;
  }

  /// Floods the member with `factor` times the `possible` calls per second.
  private static void flood(
      LoadModel model,
      int possible,
      int factor,
      int connections,
      int rows,
      int timeoutMillis,
      String limit) {
    var clients =
        IntStream.range(0, connections)
            .mapToObj(id ->
                model.openLoop(
                    factor * possible / connections,
                    SECONDS,
                    () -> model.call(id, rows, timeoutMillis)))
            .toList();
    model.run(SECONDS + 2);
    var later = model.openLoop(10, 1, () -> model.call(0, rows, 50));
    model.run(8);

    var all = clients.stream().flatMap(List::stream).toList();
    assertThat(goodput(all)).as("goodput").isBetween(0.9 * possible, 1.02 * possible);
    var settled = all.stream().filter(call -> call.sentNanos > 2 * SECOND).toList();
    assertThat(count(settled, call -> call.applied && !call.acknowledged))
        .as("applied calls that timed out")
        .isLessThan(0.01 * count(settled, call -> call.applied));
    var rejected = all.stream().filter(call -> call.failure != null).toList();
    assertThat(
            count(rejected, call -> call.applied || !String.valueOf(call.failure).contains(limit)))
        .as("rejections with an effect, or without the limit")
        .isZero();
    // With the shortest deadline, more calls expire in the queue.
    double immediate = timeoutMillis == 200 ? 0.65 : 0.9;
    assertThat(count(rejected, call -> call.millis() == 0))
        .as("immediate rejections")
        .isGreaterThan(immediate * rejected.size());
    var shares = clients.stream().mapToDouble(OverloadProperty::goodput).summaryStatistics();
    assertThat(shares.getMax()).as("largest share").isLessThanOrEqualTo(2 * shares.getMin());
    assertThat(count(later, call -> call.acknowledged)).as("fast calls afterwards").isEqualTo(10);
  }

  @ParameterizedTest
  @CsvSource({"2,1,5000", "10,1,5000", "2,50,5000", "10,50,1000", "2,5,200", "2,1,0"})
  void a_flood_gets_its_rate_limit(int factor, int connections, int timeoutMillis) {
    check(
        LIMIT,
        model -> flood(model, LIMIT, factor, connections, 1, timeoutMillis, "rate limit of 100"));
  }

  @ParameterizedTest
  @CsvSource({"2,1,5000", "2,20,2000", "5,5,1000", "2,5,400", "2,1,0"})
  void a_flood_gets_the_capacity_of_the_member(int factor, int connections, int timeoutMillis) {
    check(
        0,
        model ->
            flood(
                model,
                ROWS_PER_SECOND / 20,
                factor,
                connections,
                20,
                timeoutMillis,
                "member can serve"));
  }

  @Test
  void clients_that_await_their_responses_get_equal_shares_and_a_quiet_one_goes_first() {
    check(
        LIMIT,
        model -> {
          var clients = new ArrayList<List<Call>>();
          IntStream.range(0, 50)
              .forEach(id -> {
                var calls = new ArrayList<Call>();
                clients.add(calls);
                IntStream.range(0, 4)
                    .forEach(_ -> model.closedLoop(calls, () -> model.call(id, 1, 5000)));
              });
          model.run(3);
          var quiet = new ArrayList<Call>();
          for (int i = 0; i < SECONDS / 2; i++) {
            var one = model.openLoop(1, 1, () -> model.call(99, 1, 100));
            model.run(2);
            quiet.addAll(one);
          }

          for (var calls : clients) {
            assertThat(goodput(calls)).as("share").isBetween(1.8, 2.2);
          }
          assertThat(clients.stream().flatMap(List::stream)).allMatch(call -> call.failure == null);
          assertThat(quiet).allMatch(call -> call.acknowledged);
        });
  }

  @Test
  void a_new_connection_for_each_call_does_not_starve_a_lasting_one() {
    check(
        LIMIT,
        model -> {
          model.openLoop(2 * LIMIT, SECONDS, () -> model.call(model.now(), 1, 200));
          var lasting = model.openLoop(LIMIT, SECONDS, () -> model.call(-1, 1, 5000));
          model.run(SECONDS);

          assertThat(goodput(lasting)).isGreaterThan(1);
        });
  }

  @Test
  void a_flood_of_new_connections_with_hidden_deadlines_is_shed_and_spares_a_quiet_client() {
    check(
        20,
        model -> {
          var flood =
              model.openLoop(
                  40, 2 * SECONDS, () -> model.call(model.now(), 1, 5000).withHiddenDeadline());
          var quiet = model.openLoop(1, 2 * SECONDS, () -> model.call(-1, 1, 5000));
          model.run(2 * SECONDS + 8);

          Predicate<Call> settled = call -> call.sentNanos > SECONDS * SECOND;
          assertThat(count(flood, settled.and(call -> call.acknowledged)))
              .isGreaterThan(17 * SECONDS);
          assertThat(count(flood, settled.and(call -> call.millis() > 2000))).isZero();
          assertThat(count(quiet, settled.and(call -> !call.acknowledged))).isZero();
        });
  }

  @Test
  void a_flood_that_many_shards_divide_leaves_a_short_queue() {
    check(
        50,
        model -> {
          var shards = IntStream.range(0, 16).mapToObj(_ -> model.open(KEYSPACE)).toList();
          var random = new SplittableRandom(1);
          var calls =
              model.openLoop(
                  100, SECONDS, () -> model.call(1, 1, 5000).to(shards.get(random.nextInt(16))));
          model.run(SECONDS + 8);

          assertThat(goodput(calls)).isGreaterThan(45);
          assertThat(count(calls, call -> call.endNanos > (SECONDS + 2) * SECOND)).isZero();
        });
  }

  @Test
  void the_end_of_a_flood_does_not_blame_its_last_connection() {
    check(
        LIMIT,
        model -> {
          IntStream.range(0, 50)
              .forEach(id -> model.openLoop(10, 4, () -> model.call(id, 1, 1000)));
          model.run(3);
          model.openLoop(30, 2, () -> model.call(99, 1, 1000));
          model.run(6);

          assertThat(model.admission.overloads().getFirst().clientPercent()).isLessThan(20);
        });
  }

  @Test
  void shards_share_the_rate_limit_of_their_keyspace() {
    check(
        LIMIT,
        model -> {
          var second = model.open(KEYSPACE);
          var heavy = model.openLoop(5 * LIMIT, SECONDS, () -> model.call(1, 1, 1000));
          var light = model.openLoop(LIMIT, SECONDS, () -> model.call(2, 1, 1000).to(second));
          model.run(SECONDS);

          assertThat(goodput(heavy)).isBetween(45.0, 55.0);
          assertThat(goodput(light)).isBetween(45.0, 55.0);
        });
  }

  @Test
  void calls_with_several_requests_do_not_waste_the_rate_limit() {
    check(
        LIMIT,
        model -> {
          var calls =
              model.openLoop(
                  3 * LIMIT,
                  SECONDS,
                  () -> model.call(1, 1, 5000).to(model.queue, model.queue, model.queue));
          model.run(SECONDS);

          assertThat(goodput(calls)).isGreaterThan(0.9 * LIMIT / 3);
        });
  }

  @Test
  void below_the_limit_no_deadline_is_too_short_to_be_tried() {
    check(
        LIMIT,
        model -> {
          var calls = model.openLoop(LIMIT / 4, 5, () -> model.call(1, 100, 1));
          model.run(6);

          assertThat(calls).allMatch(call -> call.applied);
        });
  }
}
