package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.KeyRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The clock moves only when a test moves it, so a wrong wait never ends.
@Timeout(60)
final class TransactionTurnTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final AtomicLong nowNanos = new AtomicLong();
  private final HotKeyQueues queues = new HotKeyQueues(nowNanos::get);
  private final List<String> served = new ArrayList<>();

  private record Waiter(Thread thread, FutureTask<TransactionTurn> turn) {}

  private static KeyRange key(String name) {
    return KeyRange.newBuilder().setKey(ByteString.copyFromUtf8(name)).build();
  }

  private static List<KeyRange> keys(String... names) {
    return Stream.of(names).map(TransactionTurnTest::key).toList();
  }

  private TransactionTurn begin() {
    return new TransactionTurn(queues, TIMEOUT, () -> Long.MAX_VALUE, () -> true);
  }

  private TransactionTurn holderOf(String... names) {
    var turn = begin();
    assertThat(turn.beforeRerun(1, keys(names))).as("a free turn needs no wait").isFalse();
    return turn;
  }

  /// Starts a transaction that reads and writes `name`, and returns when it waits for its turn.
  private Waiter waiter(String label, String name) {
    var task =
        new FutureTask<>(() -> {
          var turn = begin();
          assertThat(turn.beforeRead("", key(name).getKey())).isTrue();
          served.add(label);
          turn.wrote(() -> keys(name));
          return turn;
        });
    return new Waiter(start(label, task, true), task);
  }

  private static Thread start(String label, FutureTask<?> task, boolean waits) {
    var thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    while (waits && thread.getState() != Thread.State.TIMED_WAITING) {
      assertThat(task).as("%s must wait", label).isNotDone();
      Thread.onSpinWait();
    }
    return thread;
  }

  static Stream<String> scenarios() throws IOException {
    var file = Path.of(System.getProperty("concord.root", "../.."), "clients/contract/turns.tsv");
    return Stream.of(Files.readString(file).split("\n\n")).skip(1);
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void a_scenario_of_the_contract_holds(String scenario) throws Exception {
    var turns = new HashMap<String, TransactionTurn>();
    var waits = new HashMap<String, FutureTask<Boolean>>();
    for (var line : scenario.lines().skip(1).toList()) {
      var columns = line.split("\t");
      var name = columns[1];
      var event = columns[2];
      var keys = keys(columns[3].split(""));
      var expected = columns[4];
      nowNanos.set(Duration.ofMillis(Long.parseLong(columns[0])).toNanos());
      var turn = turns.computeIfAbsent(name, _ -> begin());
      if (event.equals("write")) {
        turn.wrote(() -> keys);
      } else if (event.equals("end")) {
        turn.close();
      } else if (!event.equals("wake")) {
        var task =
            new FutureTask<>(() ->
                event.equals("read")
                    ? turn.beforeRead("", keys.get(0).getKey())
                    : turn.beforeRerun(1, keys));
        waits.put(name, task);
        if (name.equals("outer") || name.equals("nested")) {
          task.run();
        } else {
          start(line, task, expected.equals("waits"));
        }
      }
      if (expected.equals("holds") || expected.equals("passes")) {
        Objects.requireNonNull(waits.get(name)).get();
        assertThat(turn.isHeld()).as(line).isEqualTo(expected.equals("holds"));
      }
    }
  }

  @Test
  void the_transactions_of_a_group_are_served_first_in_first_out() throws Exception {
    var holder = holderOf("a", "b");
    var waiters = List.of(waiter("1", "b"), waiter("2", "a"), waiter("3", "b"));

    holder.close();
    for (var waiter : waiters) {
      waiter.turn().get().close();
    }

    assertThat(served).containsExactly("1", "2", "3");
  }

  @Test
  void keys_join_the_first_existing_group_and_never_leave_theirs() {
    var first = queues.noteConflict(keys("a"));
    var second = queues.noteConflict(keys("b"));

    assertThat(queues.noteConflict(keys("c", "b", "a"))).isSameAs(second).isNotSameAs(first);
    assertThat(keys("a", "b", "c"))
        .map(queues::awaitedGroup)
        .containsExactly(first, second, second);
  }

  @Test
  void a_group_has_at_most_16_keys() {
    var many = IntStream.range(0, 17).mapToObj(i -> key("k" + i)).toList();
    queues.noteConflict(many);

    assertThat(many).filteredOn(key -> queues.awaitedGroup(key) != null).hasSize(16);
  }

  @Test
  void the_oldest_of_more_than_1000_keys_is_forgotten() {
    IntStream.range(0, 1000).forEach(i -> queues.noteConflict(keys("k" + i)));
    queues.noteConflict(keys("k0"));
    queues.noteConflict(keys("new"));

    assertThat(keys("k0", "k1", "k2"))
        .map(key -> queues.awaitedGroup(key) != null)
        .containsExactly(true, false, true);
  }

  @Test
  void a_key_is_forgotten_5_seconds_after_its_last_conflict() {
    queues.noteConflict(keys("a", "b"));
    nowNanos.set(1);
    queues.noteConflict(keys("a"));
    nowNanos.set(HotKeyQueues.REMEMBERED_NANOS);

    assertThat(queues.awaitedGroup(key("a"))).isNotNull();
    assertThat(queues.awaitedGroup(key("b"))).isNull();
  }

  @Test
  void a_waiter_passes_a_stuck_holder_and_leaves_it_the_turn() throws Exception {
    var holder = holderOf("a");
    nowNanos.set(HotKeyQueues.MAX_HOLD_NANOS - 1_000_000);
    var waiter = waiter("1", "a");
    nowNanos.set(HotKeyQueues.MAX_HOLD_NANOS);

    waiter.turn().get().close();
    holder.close();
    holderOf("a").close();
  }

  @Test
  void a_waiter_leaves_after_half_of_the_time_until_its_deadline() throws Exception {
    try (var _ = holderOf("a");
        var turn = new TransactionTurn(queues, TIMEOUT, () -> 400, () -> true)) {
      nowNanos.set(Duration.ofMillis(200).toNanos());
      var task = new FutureTask<>(() -> turn.beforeRead("", key("a").getKey()));
      start("a waiter", task, false);
      assertThat(task.get()).isTrue();
      assertThat(turn.isHeld()).isFalse();
    }
  }

  @Test
  void each_holder_has_a_second_of_its_own() throws Exception {
    var holder = holderOf("a");
    var second = waiter("1", "a");
    nowNanos.set(HotKeyQueues.MAX_HOLD_NANOS / 2);
    holder.close();
    var secondTurn = second.turn().get();
    nowNanos.set(HotKeyQueues.MAX_HOLD_NANOS);

    var third = waiter("2", "a");
    secondTurn.close();
    third.turn().get().close();
  }

  @Test
  void an_interrupted_waiter_leaves_the_queue() throws Exception {
    var holder = holderOf("a");
    var interrupted = waiter("1", "a");
    var next = waiter("2", "a");

    interrupted.thread().interrupt();
    assertThatThrownBy(interrupted.turn()::get).hasCauseInstanceOf(CancellationException.class);
    assertThat(interrupted.thread().isInterrupted()).isTrue();
    var last = waiter("3", "a");
    holder.close();
    next.turn().get().close();
    last.turn().get().close();

    assertThat(served).containsExactly("2", "3");
  }

  @Test
  void a_transaction_holds_at_most_one_turn() {
    try (var _ = holderOf("a");
        var other = holderOf("b")) {
      assertThat(other.beforeRead("", key("a").getKey())).isFalse();
      assertThat(other.beforeRerun(2, keys("a"))).isFalse();
    }
  }

  @Test
  void a_reader_stops_the_waiting_for_its_key_until_the_next_conflict() {
    holderOf("a", "b").close();
    try (var writer = begin()) {
      writer.beforeRead("", key("a").getKey());
      writer.wrote(() -> keys("b"));
    }
    assertThat(queues.awaitedGroup(key("a"))).isNotNull();

    try (var reader = begin()) {
      reader.beforeRead("", key("a").getKey());
      reader.wrote(() -> keys("elsewhere"));
    }
    assertThat(queues.awaitedGroup(key("a"))).isNull();
    assertThat(queues.awaitedGroup(key("b"))).isNotNull();

    holderOf("a").close();
    assertThat(queues.awaitedGroup(key("a"))).isNotNull();
  }

  @Test
  void a_transaction_that_may_not_wait_takes_no_turn() {
    try (var _ = holderOf("a");
        var urgent = new TransactionTurn(queues, TIMEOUT, () -> Long.MAX_VALUE, () -> false)) {
      assertThat(urgent.beforeRead("", key("a").getKey())).isFalse();
      assertThat(urgent.beforeRerun(1, keys("a"))).isFalse();
    }
  }
}
