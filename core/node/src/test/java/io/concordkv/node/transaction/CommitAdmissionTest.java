package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CommitAdmissionTest {
  private static final List<Priority> CLASSES =
      List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH);

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final List<Executing> executing = new ArrayList<>();
  private final CommitAdmission admission =
      new CommitAdmission(
          simulation.env("n").clock(),
          (request, reply, waits) -> executing.add(new Executing(request, reply, waits)));

  private int open;

  private record Executing(CommitRequest request, Reply<CommitOutcome> reply, Runnable waits) {
    void end() {
      reply.done(
          new CommitOutcome.Committed(
              new TransactionRank(request.priority(), 0, 0, 0),
              Collections.emptySortedMap(),
              null));
    }
  }

  private static CommitRequest request(Priority priority) {
    var part = new CommitRequest.Part(2, Principal.NOBODY, List.of(), List.of(), List.of());
    var key = Bytes.wrap(new byte[CommitRequest.KEY_BYTES]);
    return CommitRequest.withoutAge(List.of(part), priority, null, key, false, 10_000);
  }

  private void enter(Priority priority, int count) {
    for (int i = 0; i < count; i++) {
      admission.enter(request(priority), Reply.from(_ -> {}, _ -> {}));
    }
  }

  private void pass(Duration time) {
    simulation.runFor(time);
    admission.time();
  }

  @Test
  void commits_are_executed_at_once_while_there_are_places() {
    enter(Priority.LOW, ConcurrencyLimit.FIRST);
    assertThat(executing).hasSize(ConcurrencyLimit.FIRST);
    assertThat(admission.isIdle()).isTrue();
    enter(Priority.HIGH, 1);
    assertThat(executing).hasSize(ConcurrencyLimit.FIRST);
    executing.getFirst().end();
    assertThat(executing).hasSize(ConcurrencyLimit.FIRST + 1);
  }

  /// Keeps `callers` commits of one priority open for a time. Each takes `latency`.
  private void load(int callers, Duration latency, Duration time) {
    enter(Priority.LOW, callers - open);
    open = callers;
    for (long i = time.dividedBy(latency); i > 0; i--) {
      pass(latency);
      var ending = List.copyOf(executing);
      executing.clear();
      ending.forEach(Executing::end);
      enter(Priority.LOW, ending.size());
    }
  }

  @Test
  void quick_commits_of_one_priority_get_more_places_until_another_priority_arrives() {
    load(2000, Duration.ofMillis(20), Duration.ofSeconds(20));
    assertThat(executing).hasSize(CommitAdmission.UNORDERED_PLACES);
    enter(Priority.HIGH, 1);
    load(2000, Duration.ofMillis(20), Duration.ofMillis(20));
    assertThat(executing).hasSizeLessThanOrEqualTo(ConcurrencyLimit.MOST);
  }

  @Test
  void a_sudden_flood_gets_no_more_places_than_have_proved_quick() {
    load(50, Duration.ofMillis(20), Duration.ofSeconds(20));
    enter(Priority.LOW, 2000);
    assertThat(executing).hasSize(100);
  }

  @Test
  void the_further_places_end_when_commits_get_slow() {
    load(500, Duration.ofMillis(20), Duration.ofSeconds(20));
    assertThat(executing).hasSize(500);
    load(500, Duration.ofSeconds(3), Duration.ofSeconds(6));
    assertThat(executing).hasSizeLessThanOrEqualTo(ConcurrencyLimit.MOST);
  }

  @Test
  void a_commit_that_waits_for_locks_needs_no_place() {
    enter(Priority.LOW, ConcurrencyLimit.FIRST + 2);
    var first = executing.getFirst();
    first.waits.run();
    assertThat(executing).hasSize(ConcurrencyLimit.FIRST + 1);
    first.waits.run();
    first.end();
    assertThat(executing).hasSize(ConcurrencyLimit.FIRST + 1);
  }

  @Test
  void the_classes_share_free_places_8_to_4_to_1() {
    enter(Priority.NORMAL, ConcurrencyLimit.FIRST);
    CLASSES.forEach(priority -> enter(priority, 100));
    var first = List.copyOf(executing);
    executing.clear();
    first.stream().limit(26).forEach(Executing::end);
    var counts = new EnumMap<Priority, Integer>(Priority.class);
    executing.forEach(each -> counts.merge(each.request.priority(), 1, Integer::sum));
    assertThat(counts).isEqualTo(Map.of(Priority.HIGH, 16, Priority.NORMAL, 8, Priority.LOW, 2));
  }

  @Test
  void a_commit_of_the_cluster_never_waits() {
    enter(Priority.LOW, ConcurrencyLimit.FIRST + 1);
    enter(Priority.SYSTEM, 1);
    assertThat(executing.getLast().request.priority()).isEqualTo(Priority.SYSTEM);
  }

  @Test
  void a_commit_rises_by_one_class_every_2_s() {
    enter(Priority.NORMAL, ConcurrencyLimit.FIRST);
    enter(Priority.LOW, 1);
    pass(Duration.ofSeconds(2));
    pass(Duration.ofSeconds(2));
    enter(Priority.HIGH, 100);
    executing.getFirst().end();
    assertThat(executing.getLast().request.priority()).isEqualTo(Priority.LOW);
  }

  @Test
  void a_wait_counts_for_the_time_limit() {
    var failures = new ArrayList<ErrorCode>();
    enter(Priority.LOW, ConcurrencyLimit.FIRST);
    admission.enter(
        request(Priority.HIGH), Reply.from(_ -> {}, failure -> failures.add(failure.code())));
    enter(Priority.HIGH, 1);
    pass(Duration.ofSeconds(4));
    executing.removeLast().end();
    assertThat(executing.getLast().request.timeoutMillis()).isEqualTo(6000);
    admission.enter(
        request(Priority.HIGH), Reply.from(_ -> {}, failure -> failures.add(failure.code())));
    pass(Duration.ofSeconds(10));
    assertThat(failures).containsExactly(ErrorCode.TOO_MANY_REQUESTS);
  }

  /// A server with 1,000 commits a second and 600 clients, each with one commit after the other.
  @Test
  void high_priority_has_a_third_of_the_latency_under_overload() {
    var low = new ArrayList<Long>();
    var high = new ArrayList<Long>();
    for (int i = 0; i < 200; i++) {
      client(Priority.LOW, low);
      client(Priority.NORMAL, new ArrayList<>());
      client(Priority.HIGH, high);
    }
    for (int millis = 0; millis < 30_000; millis++) {
      pass(Duration.ofMillis(1));
      executing.removeFirst().end();
    }
    assertThat(3 * p99(high)).isLessThan(p99(low));
    // The server itself has few of them, and works at its full rate. A share of 1/13 would be
    // 2,300.
    assertThat(executing).hasSizeLessThanOrEqualTo(ConcurrencyLimit.FIRST);
    assertThat(low).hasSizeGreaterThan(2000);
  }

  private void client(Priority priority, List<Long> latencies) {
    long start = simulation.nanos();
    admission.enter(
        request(priority),
        Reply.from(
            _ -> {
              latencies.add(simulation.nanos() - start);
              client(priority, latencies);
            },
            (ConcordException failure) -> {
              throw failure;
            }));
  }

  private static long p99(List<Long> latencies) {
    return latencies.stream().sorted().skip(latencies.size() * 99L / 100).findFirst().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_that_is_cancelled_in_the_queue_is_never_executed(boolean swept) {
    var caller = new GatewayWorld();
    enter(Priority.LOW, ConcurrencyLimit.FIRST);
    admission.enter(request(Priority.HIGH), caller.reply());
    enter(Priority.LOW, 1);
    caller.cancelled = true;

    if (swept) {
      pass(Duration.ofSeconds(1));
    }
    executing.removeFirst().end();

    assertThat(caller.results).containsExactly(ErrorCode.CANCELED);
    assertThat(executing)
        .hasSize(ConcurrencyLimit.FIRST)
        .allMatch(each -> each.request.priority() == Priority.LOW);
    assertThat(admission.isIdle()).isTrue();
  }
}
