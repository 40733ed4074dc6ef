package io.concordkv.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The rules of admission, with calls that end when the test says so.
final class FairAdmissionTest {
  private static final CallCost LARGE = CallCost.of(CallCost.Kind.WRITE, 64, 100);
  private static final CallCost CLEANUP = CallCost.of(CallCost.Kind.CLEANUP, 1, 0);
  private static final int LARGE_CALLS = (int) (AdmissionWindow.LARGE_ROWS / LARGE.rows());

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final SimEnv env = simulation.env("n");
  private final FairAdmission admission =
      new FairAdmission(env, NodeConfig.builder().maxPending(2000).build());
  private boolean backlog;
  private final AdmissionQueue busy = admission.open(2, () -> backlog);
  private final AdmissionQueue quiet = admission.open(3, () -> false);

  /// The calls in the order of their start, and those that have yet to end.
  private final List<TestCall> started = new ArrayList<>();

  private final ArrayDeque<TestCall> running = new ArrayDeque<>();

  private static final class TestCall extends Caller implements Reply<Boolean> {
    final long connection;
    @Nullable Reply<Boolean> admitted;
    @Nullable ConcordException failure;
    Runnable cancellation = () -> {};
    Runnable afterwards = () -> {};
    boolean unread;
    long remainingNanos = Long.MAX_VALUE;

    TestCall(long connection) {
      this.connection = connection;
    }

    void end() {
      Objects.requireNonNull(admitted).done(true);
      admitted.whenSent(() -> {});
    }

    @Override
    public long connection() {
      return connection;
    }

    @Override
    public long remainingNanos() {
      return remainingNanos;
    }

    @Override
    public String describeClient() {
      return "client " + connection;
    }

    @Override
    public Caller caller() {
      return this;
    }

    @Override
    public void whenCancelled(Runnable task) {
      cancellation = task;
    }

    @Override
    public void whenSent(Runnable task) {
      if (!unread) {
        task.run();
        task.run();
      }
    }

    @Override
    public void done(Boolean answer) {
      afterwards.run();
    }

    @Override
    public void failed(ConcordException error) {
      assertThat(failure).isNull();
      failure = error;
    }
  }

  private TestCall send(AdmissionQueue queue, long connection, CallCost cost) {
    return send(queue, new TestCall(connection), cost);
  }

  private TestCall send(AdmissionQueue queue, TestCall call, CallCost cost) {
    queue.admit(
        cost,
        call,
        admitted -> {
          call.admitted = admitted;
          started.add(call);
          running.add(call);
        });
    return call;
  }

  private List<TestCall> send(int count, long connection, CallCost cost) {
    return IntStream.range(0, count).mapToObj(_ -> send(busy, connection, cost)).toList();
  }

  /// A client that sends its next call after each response.
  private void repeat(long connection, CallCost cost) {
    send(busy, connection, cost).afterwards = () -> env.loop().post(() -> repeat(connection, cost));
  }

  /// Ends the running calls again and again. The loop is late for 5 ms each time.
  private void overload(int millis) {
    for (int time = 0; time < millis; time += 5) {
      endRunning();
      env.pause(Duration.ofMillis(5));
      runFor(5);
    }
  }

  private void endRunning() {
    var ended = List.copyOf(running);
    running.clear();
    ended.forEach(TestCall::end);
  }

  private void runFor(long millis) {
    simulation.runFor(Duration.ofMillis(millis));
  }

  private long count(Count count) {
    return Objects.requireNonNull(admission.counts().get(2)).get(count);
  }

  private long startsOf(long connection) {
    return started.stream().filter(call -> call.connection == connection).count();
  }

  @Test
  void without_overload_calls_start_at_once_and_leave_no_task() {
    for (int i = 0; i < 1000; i++) {
      send(busy, i, CallCost.GET).end();
      send(quiet, i, CallCost.GRANT).end();
    }

    assertThat(simulation.step()).isFalse();
    assertThat(List.of(count(Count.READS), count(Count.DELAYED))).containsExactly(1000L, 0L);
  }

  @Test
  void one_large_list_delays_no_call_of_its_connection() {
    send(busy, 1, CallCost.ofRead(1L << 30));

    assertThat(send(busy, 1, CallCost.GRANT).admitted).isNotNull();
  }

  @Test
  void a_flood_waits_while_another_keyspace_and_the_cluster_pass() {
    send(1000, 1, LARGE);
    var ofCluster = new ArrayList<Reply<Boolean>>();

    busy.admit(
        CallCost.ofRead(1 << 30), Reply.<Boolean>ofCluster(_ -> {}, _ -> {}), ofCluster::add);

    assertThat(started).hasSize(LARGE_CALLS);
    assertThat(ofCluster).hasSize(1);
    assertThat(send(quiet, 2, LARGE).admitted).isNotNull();
    assertThat(count(Count.WAITING)).isEqualTo(1000 - LARGE_CALLS);
  }

  @Test
  void a_late_loop_shrinks_the_window_only_if_somebody_gains() {
    IntStream.range(0, 200).forEach(client -> repeat(client % 10, LARGE));
    overload(1000);
    assertThat(running).hasSize(LARGE_CALLS);

    send(quiet, 20, CallCost.GET);
    overload(500);

    assertThat(running).hasSize(1);
  }

  @Test
  void small_calls_get_as_many_rows_as_one_large_call_of_another_keyspace() {
    IntStream.range(0, 100)
        .forEach(client -> repeat(client, CallCost.of(CallCost.Kind.WRITE, 1000, 0)));
    send(quiet, -1, CallCost.GET);
    overload(1000);

    IntStream.range(0, 1500).forEach(_ -> send(quiet, -2, CallCost.GET));
    overload(10);

    assertThat(startsOf(-2)).isGreaterThanOrEqualTo(1000);
  }

  @Test
  void a_loop_that_is_late_without_much_work_keeps_a_larger_window() {
    IntStream.range(0, 50).forEach(client -> repeat(client, LARGE));
    int most = 0;
    for (int round = 0; round < 25; round++) {
      send(quiet, -1, CallCost.GET);
      overload(5);
      env.pause(Duration.ofMillis(100));
      runFor(100);
      most = round < 15 ? 0 : Math.max(most, running.size());
    }

    assertThat(most).isBetween(4, 12);
  }

  @Test
  void an_idle_loop_lets_calls_start_that_only_wait_for_others() {
    var calls = send(1000, 1, LARGE);

    runFor(50);

    assertThat(started).isEqualTo(calls);
  }

  /// The loop of a follower is idle while its calls wait for a saturated leader.
  @Test
  void beside_another_keyspace_the_window_grows_slowly_while_no_call_ends() {
    send(quiet, 2, CallCost.GET).end();
    send(1000, 1, LARGE);
    runFor(100);

    assertThat(running.size()).isBetween(LARGE_CALLS + 4, 2 * LARGE_CALLS);

    runFor(1000);

    assertThat(startsOf(1)).isEqualTo(1000);
  }

  @Test
  void beside_another_keyspace_the_window_grows_with_each_round_trip() {
    send(quiet, -1, CallCost.GET).end();
    IntStream.range(0, 1000).forEach(client -> repeat(client % 10, LARGE));

    for (int round = 0; round < 10; round++) {
      endRunning();
      runFor(10);
    }

    assertThat(running.size()).isBetween(8 * LARGE_CALLS, 16 * LARGE_CALLS);
  }

  @Test
  void a_small_window_recovers_at_once() {
    IntStream.range(0, 200).forEach(client -> repeat(client % 10, LARGE));
    send(quiet, 20, CallCost.GET);
    overload(1000);
    assertThat(running).hasSize(1);

    runFor(30);

    assertThat(running.size()).isBetween(8, 14);
  }

  @Test
  void the_window_does_not_grow_for_a_shard_with_a_backlog() {
    backlog = true;
    send(1000, 1, LARGE);

    runFor(1000);

    assertThat(started).hasSizeLessThan(2 * LARGE_CALLS);
  }

  @Test
  void the_shards_of_a_keyspace_divide_its_window() {
    var second = admission.open(2, () -> false);
    send(100, 1, LARGE);

    IntStream.range(0, 100).forEach(_ -> send(second, 2, LARGE));

    assertThat(startsOf(2)).isEqualTo(LARGE_CALLS / 2);
  }

  @Test
  void connections_get_equal_rows_whatever_the_number_and_size_of_their_calls() {
    var half = CallCost.of(CallCost.Kind.WRITE, 32, 0);
    IntStream.range(0, 1000).forEach(_ -> repeat(1, LARGE));
    IntStream.range(0, 100).forEach(_ -> repeat(2, half));
    overload(300);
    started.clear();

    overload(500);

    assertThat(startsOf(2) / (double) startsOf(1)).isBetween(1.9, 2.1);
  }

  @Test
  void a_light_client_passes_a_full_window_but_not_without_a_bound() {
    send(1000, 1, LARGE);
    started.clear();

    IntStream.range(2, 1000).forEach(connection -> send(busy, connection, CallCost.GET));

    assertThat(started).hasSize((int) AdmissionQueue.MAX_LIGHT_ROWS);
    List.copyOf(started).forEach(TestCall::end);
    runFor(1);
    assertThat(startsOf(2 + AdmissionQueue.MAX_LIGHT_ROWS)).isEqualTo(1);
  }

  @Test
  void a_connection_below_its_share_does_not_wait_for_a_round_of_large_calls() {
    IntStream.range(0, 1000).forEach(client -> repeat(client % 50, LARGE));
    overload(100);
    send(quiet, 1, CallCost.GET);
    overload(500);

    for (int i = 0; i < 100; i++) {
      assertThat(send(5, -1, CallCost.GET)).allMatch(call -> call.admitted != null);
      overload(10);
    }
  }

  @Test
  void a_large_answer_counts_until_it_has_left_but_at_most_for_100_ms() {
    backlog = true;
    var lists = send(80, 1, CallCost.ofRead(1 << 30));
    runFor(10);
    int first = started.size();
    lists.forEach(call -> call.unread = true);
    List.copyOf(running).forEach(TestCall::end);

    runFor(90);
    assertThat(started).hasSize(first);
    runFor(20);

    assertThat(started).hasSize(first + 16);
  }

  @Test
  void the_calls_of_a_connection_keep_their_order() {
    var random = new SplittableRandom(1);
    var sent = new ArrayList<TestCall>();
    for (int round = 0; round < 50; round++) {
      for (int i = 0; i < 40; i++) {
        var cost = List.of(LARGE, LARGE, CallCost.ofRead(1 << 20), CallCost.GET, CLEANUP);
        sent.add(send(busy, random.nextInt(1 + random.nextInt(8)), cost.get(random.nextInt(5))));
      }
      overload(5);
    }
    overload(500);
    runFor(2000);

    var byConnection = Comparator.comparingLong(TestCall::connection);
    assertThat(count(Count.DELAYED)).isGreaterThan(1000);
    assertThat(started.stream().sorted(byConnection).toList())
        .isEqualTo(sent.stream().sorted(byConnection).toList());
  }

  @Test
  void reads_that_end_at_once_leave_the_loop_to_others() {
    var ended = new ArrayList<Long>();
    for (int i = 0; i < 100; i++) {
      busy.admit(
          CallCost.ofRead(1 << 20),
          new TestCall(i),
          reply -> {
            ended.add(simulation.nanos());
            reply.done(true);
          });
    }

    runFor(100);

    assertThat(ended).hasSize(100);
    assertThat(ended.stream().distinct().count()).isGreaterThan(4);
  }

  @Test
  void a_rate_limit_delays_calls_and_rejects_those_that_would_wait_beyond_the_timeout() {
    admission.limit(2, new RateLimit(10, false));
    var calls = send(100, 1, CallCost.GRANT);
    assertThat(started).hasSize(10);
    assertThat(count(Count.REFUSED)).isEqualTo(20);
    runFor(2050);
    assertThat(started).hasSize(30);
    assertThat(admission.overloads())
        .singleElement()
        .satisfies(each -> assertThat(each.exceeded()).isEqualTo(new RateLimit(10, false)));

    runFor(5000);

    assertThat(started.size()).isBetween(79, 80);
    assertThat(calls.getLast().failure).hasMessageContaining("rate limit of 10 calls");
    assertThat(count(Count.REFUSED)).isEqualTo(100 - started.size());
    assertThat(count(Count.RATE_LIMITED)).isEqualTo(90);
    assertThat(count(Count.WAITING)).isZero();
  }

  @Test
  void the_last_wait_for_a_rate_limit_is_no_overload_of_the_member() {
    admission.limit(2, new RateLimit(2, false));
    send(8, 1, CallCost.GRANT);

    runFor(4000);

    assertThat(started).hasSize(8);
    assertThat(admission.overloads())
        .singleElement()
        .satisfies(each -> assertThat(each.exceeded()).isEqualTo(new RateLimit(2, false)));
  }

  @Test
  void a_limit_that_only_reports_delays_nothing() {
    admission.limit(2, new RateLimit(10, true));

    send(100, 1, CallCost.GET);

    assertThat(started).hasSize(100);
    assertThat(count(Count.RATE_LIMITED)).isEqualTo(90);
    runFor(300);
    assertThat(admission.overloads())
        .containsExactly(new KeyspaceOverload(2, new RateLimit(10, true), 0, "client 1", 100));
  }

  @Test
  void the_removal_of_a_limit_starts_the_waiting_calls() {
    admission.limit(2, new RateLimit(1, false));
    send(5, 1, CallCost.GET);

    admission.limit(2, RateLimit.NONE);
    runFor(10);

    assertThat(started).hasSize(5);
  }

  @Test
  void a_denied_call_does_not_use_the_rate_limit() {
    admission.limit(2, new RateLimit(1, false));

    Objects.requireNonNull(send(busy, 1, CallCost.GET).admitted)
        .failed(new ConcordException(ErrorCode.USER_EMPTY));

    assertThat(send(busy, 2, CallCost.GET).admitted).isNotNull();
  }

  @Test
  void a_revocation_waits_only_for_its_own_connection() {
    admission.limit(2, new RateLimit(1, false));
    var second = send(2, 1, CallCost.GRANT).getLast();
    var own = send(busy, 1, CLEANUP);

    assertThat(send(busy, 2, CLEANUP).admitted).isNotNull();
    assertThat(own.admitted).isNull();
    second.cancellation.run();
    second.cancellation.run();

    assertThat(own.admitted).isNotNull();
    assertThat(second.admitted).isNull();
    assertThat(second.failure).hasMessage(ErrorCode.CANCELED.message());
  }

  @Test
  void a_full_queue_refuses_the_flood_but_no_light_client() {
    var calls = send(LARGE_CALLS + 2001, 1, LARGE);

    assertThat(calls.stream().filter(call -> call.failure != null))
        .containsExactly(calls.getLast());
    assertThat(send(busy, 2, CallCost.GET).admitted).isNotNull();
    assertThat(send(busy, 1, CLEANUP).failure).isNull();
  }

  @Test
  void a_release_overtakes_its_connection_after_a_quarter_of_its_deadline() {
    admission.limit(2, new RateLimit(1, false));
    send(6, 1, CallCost.GRANT);
    var release = new TestCall(1);
    release.remainingNanos = 1_000_000_000;
    send(busy, release, CLEANUP);

    runFor(240);
    assertThat(release.admitted).isNull();
    runFor(30);

    assertThat(release.admitted).isNotNull();
  }

  @Test
  void the_durations_of_a_stall_are_forgotten() {
    send(100, 1, CallCost.GRANT);
    runFor(3000);
    List.copyOf(running).forEach(TestCall::end);
    runFor(2100);
    send(200, 1, CallCost.GRANT);
    var urgent = new TestCall(2);
    urgent.remainingNanos = 10_000_000;

    assertThat(send(busy, urgent, CallCost.GRANT).admitted).isNotNull();
  }

  @Test
  void a_closed_shard_fails_its_waiting_calls_and_stops_the_timer() {
    var last = send(100, 1, LARGE).getLast();

    busy.close();
    runFor(20);

    assertThat(last.failure).hasMessage(ErrorCode.STOPPED.message());
    assertThat(simulation.step()).isFalse();
  }

  @Test
  void a_lasting_overload_is_reported_with_its_heaviest_client() {
    IntStream.range(0, 1900).forEach(_ -> send(busy, 7, LARGE));
    overload(250);
    assertThat(admission.overloads()).isEmpty();
    send(quiet, 1, CallCost.GET);
    IntStream.range(0, 500).forEach(_ -> send(busy, 7, LARGE));
    overload(1500);

    assertThat(admission.overloads())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.keyspace()).isEqualTo(2);
          assertThat(each.client()).isEqualTo("client 7");
          assertThat(each.waitMillis()).isGreaterThan(1000);
        });
    busy.close();
    assertThat(admission.overloads()).isEmpty();
  }

  @Test
  void a_report_ends_after_30_seconds() {
    admission.limit(2, new RateLimit(1, true));
    send(2, 1, CallCost.GET);
    runFor(29_000);
    assertThat(admission.overloads()).hasSize(1);

    runFor(2000);

    assertThat(admission.overloads()).isEmpty();
  }

  @Test
  void keyspaces_beyond_the_bound_share_their_counts() {
    for (int id = 10; id < 310; id++) {
      send(admission.open(id, () -> false), 1, CallCost.GET);
    }

    assertThat(admission.counts()).hasSize(FairAdmission.MAX_COUNTED_KEYSPACES);
    assertThat(admission.otherCounts().get(Count.READS))
        .isEqualTo(300 - (FairAdmission.MAX_COUNTED_KEYSPACES - 1));
  }
}
