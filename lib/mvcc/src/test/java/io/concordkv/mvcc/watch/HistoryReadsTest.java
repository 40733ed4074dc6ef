package io.concordkv.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Watches that need rows of the engine: past events, and previous pairs that are not cached.
final class HistoryReadsTest {
  private static final Span ALL = Span.prefix(Bytes.of("k"));

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final SimEnv env = simulation.env("node");
  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(
          engine, MvccOptions.DEFAULT.withPurgeBatch(7).withRecentPairs(4).withSizes(4, 2, 500));
  private final List<CorruptionError> damages = new ArrayList<>();
  private final WatchHub hub =
      new WatchHub(store, env, WatchOptions.DEFAULT, damages::add, () -> null);

  private final class Client {
    private final List<WatchAnswer> answers = new ArrayList<>();
    private final BoundedSink sink = new BoundedSink(1000, answers::add);
    private final WatchStream stream = hub.open(sink);

    Client(Span span, long from, boolean previous) {
      sink.serve(stream);
      stream.create(new WatchRequest(span, from, 0, previous, false, false, false, false));
    }

    List<Event> read() {
      simulation.runFor(Duration.ofSeconds(1));
      sink.drain(1000);
      return answers.stream().flatMap(answer -> answer.events().stream()).toList();
    }
  }

  private void apply(Mutation... mutations) {
    hub.publish(WatchHubProperty.apply(store, engine, List.of(mutations)));
  }

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  @Test
  void a_damaged_history_is_reported_once_and_never_sent() {
    for (int i = 0; i < 20; i++) {
      apply(put("k" + i, "intact"));
    }
    var damage = new WriteBatch();
    engine.content().entrySet().stream()
        .filter(row -> row.getValue().toUtf8().endsWith("intact"))
        .forEach(row -> damage.delete(row.getKey()));
    engine.write(damage);

    var client = new Client(ALL, 2, false);

    assertThat(client.read()).isEmpty();
    assertThat(damages).hasSize(1);
    assertThat(client.answers).noneMatch(WatchAnswer::canceled);
    assertThat(hub.laggingWatchers()).isOne();
  }

  @Test
  void an_oversized_revision_cancels_only_the_watches_that_it_exceeds() {
    env.limitMemory(64 << 20);
    var large = "v".repeat((int) env.memory().limitBytes(MemoryUse.WATCHES) / 3);
    apply(put("k", "first"));
    apply(
        new Operation.GuardedCommit(
            List.of(), List.of(put("k0", large), put("k1", large), put("k2", "small")), List.of()));
    // The first watch starts a read, during which the others form one group.
    var _ = new Client(Span.of(Bytes.of("k")), 2, false);
    var wide = new Client(ALL, 3, false);
    var narrow = new Client(Span.of(Bytes.of("k2")), 3, false);

    assertThat(narrow.read()).hasSize(1);
    assertThat(narrow.answers).noneMatch(WatchAnswer::canceled);
    assertThat(wide.read()).isEmpty();
    assertThat(wide.answers.getLast().cancelReason()).contains("revision 3 exceed");
    assertThat(hub.laggingWatchers()).isZero();
  }

  @Test
  void a_watch_of_previous_pairs_does_not_fall_behind_while_they_are_read() {
    int keys = 40;
    for (int i = 0; i < keys; i++) {
      apply(put("k" + i, "old" + i));
    }
    var client = new Client(ALL, 0, true);
    new Client(ALL, 0, true).stream.close();

    for (int i = 0; i < keys; i += 2) {
      apply(put("k" + i, "new"), put("k" + (i + 1), "new"));
    }

    assertThat(hub.published()).as("revisions wait for a worker").isLessThan(store.revision());
    assertThat(client.read())
        .hasSize(keys)
        .allSatisfy(event ->
            assertThat(Objects.requireNonNull(event.previous()).value())
                .isEqualTo(Bytes.of("old" + (event.pair().createRevision() - 2))));
    assertThat(simulation.marks()).doesNotContain("watch/fell-behind");
  }

  @Test
  void an_event_whose_previous_pair_is_damaged_is_not_sent_without_it() {
    // The cache keeps no value of this size.
    apply(put("k", "v".repeat(5000)));
    var row = engine.content().firstKey();
    engine.write(new WriteBatch().put(row, Bytes.of("unknown flags")));
    var client = new Client(ALL, 0, true);

    apply(put("k", "new"));

    assertThat(client.read()).isEmpty();
    assertThat(damages).hasSize(1);
  }

  @Test
  void watches_that_try_an_oversized_revision_one_by_one_all_get_their_turn() {
    env.limitMemory(64 << 20);
    var large = "v".repeat((int) env.memory().limitBytes(MemoryUse.WATCHES) / 3);
    apply(put("k", "first"));
    apply(
        new Operation.GuardedCommit(
            List.of(), List.of(put("k0", large), put("k1", large)), List.of()));
    var _ = new Client(Span.of(Bytes.of("k")), 2, false);

    var clients =
        Stream.of("k0", "k1", "k0")
            .map(key -> new Client(Span.of(Bytes.of(key)), 3, false))
            .toList();
    apply(put("k0", "next"), put("k1", "next"));

    for (var client : clients) {
      assertThat(client.read())
          .extracting(event -> event.pair().modRevision() == 3)
          .containsExactly(true, false);
    }
  }
}
