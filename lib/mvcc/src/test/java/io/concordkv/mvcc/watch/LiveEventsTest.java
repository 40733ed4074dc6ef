package io.concordkv.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The events of watches that have kept up, in batches and around long deletions and compactions.
final class LiveEventsTest {
  private static final int KEYS = 20;
  private static final Span WATCHED = Span.prefix(Bytes.of("k"));

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT.withLongDeletion(10));
  private final WatchHub hub =
      new WatchHub(
          store,
          simulation.env("node"),
          new WatchOptions(Duration.ofMinutes(10), 2 << 20, 5, 64, 8 << 20),
          damage -> {
            throw damage;
          },
          () -> null);

  private final class Client {
    final List<WatchAnswer> answers = new ArrayList<>();
    final BoundedSink sink;
    final WatchStream stream;

    Client(int capacity) {
      sink = new BoundedSink(capacity, answers::add);
      stream = hub.open(sink);
      sink.serve(stream);
    }

    Client watch(long from, boolean previous) {
      return watch(WATCHED, from, previous);
    }

    Client watch(Span span, long from, boolean previous) {
      stream.create(new WatchRequest(span, from, 0, previous, false, false, false, false));
      sink.drain(1);
      return this;
    }

    List<Event> read() {
      for (int i = 0; i < 10; i++) {
        simulation.runFor(Duration.ofMillis(100));
        sink.drain(100);
      }
      return answers.stream().flatMap(answer -> answer.events().stream()).toList();
    }
  }

  private void apply(Mutation... mutations) {
    var all = List.of(mutations);
    var loaded =
        switch (store.prepare(all)) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    var applied = store.apply(all, loaded, batch);
    engine.write(batch);
    hub.publish(applied.revisions());
  }

  private void purge() {
    for (var step = store.purgeStep(); step != null; step = store.purgeStep()) {
      var batch = new WriteBatch();
      store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
      engine.write(batch);
      hub.publish(List.of());
    }
  }

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, true, false, false);
  }

  private static Operation.Put put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
  }

  private void fill(int keys) {
    for (int i = 0; i < keys; i++) {
      apply(put("k" + i, "old"));
    }
  }

  private void deleteAndCompact() {
    apply(
        new Operation.DeleteRange(WATCHED, false),
        put("other"),
        put("k"),
        new Mutation.Compact(store.revision() + 3));
    purge();
  }

  /// Tries each batch of four puts on three keys, of which both watches have the middle one.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void watches_with_overlapping_ranges_get_only_their_own_events(boolean previous) {
    var clients = new LinkedHashMap<Span, Client>();
    for (var ends : List.of("ac", "bd")) {
      var span = new Span(Bytes.of(ends.substring(0, 1)), Bytes.of(ends.substring(1)));
      clients.put(span, new Client(1000).watch(span, 0, previous));
    }
    var written = new ArrayList<Bytes>();
    for (int batch = 0; batch < 81; batch++) {
      var puts = new ArrayList<Operation.Put>();
      for (int digit = 1; digit < 81; digit *= 3) {
        puts.add(put(Character.toString('a' + batch / digit % 3)));
        written.add(puts.getLast().key());
      }
      apply(puts.toArray(Mutation[]::new));
    }
    clients.forEach((span, client) ->
        assertThat(client.read().stream().map(event -> event.pair().key()))
            .containsExactlyElementsOf(written.stream().filter(span::contains).toList()));
  }

  @Test
  void the_revisions_of_a_batch_share_one_response_and_watches_share_its_events() {
    fill(1);
    var clients =
        List.of(
            new Client(9).watch(0, false),
            new Client(9).watch(0, true),
            new Client(9).watch(0, false),
            new Client(9).watch(0, true));

    apply(put("k0"), put("a"), put("k1"), put("k2"), put("b"));

    var responses = new ArrayList<WatchAnswer>();
    for (var client : clients) {
      assertThat(client.read()).hasSize(3);
      assertThat(client.answers).hasSize(2);
      assertThat(client.answers.getLast().revision()).isEqualTo(store.revision() - 1);
      responses.add(client.answers.getLast());
    }
    assertThat(responses.get(0).events()).isSameAs(responses.get(2).events());
    assertThat(responses.get(1).events()).isSameAs(responses.get(3).events());
    assertThat(responses.get(0).events().getFirst().previous()).isNull();
    assertThat(responses.get(1).events().getFirst().previous()).isNotNull();
  }

  @Test
  void watches_with_other_events_share_none() {
    var client = new Client(9);
    for (var key : List.of("k1", "k2")) {
      client.stream.create(
          new WatchRequest(Span.of(Bytes.of(key)), 0, 0, false, false, false, false, false));
    }

    apply(put("k1"), put("k2"));

    assertThat(client.read())
        .extracting(event -> event.pair().key())
        .containsExactly(Bytes.of("k1"), Bytes.of("k2"));
  }

  @Test
  void large_revisions_have_responses_of_their_own() {
    var client = new Client(9).watch(0, false);
    var large = "v".repeat(20 << 10);

    apply(put("k1", large), put("k2", large), put("k3"), put("k4", large + large), put("k5"));

    assertThat(client.read()).hasSize(5);
    assertThat(client.answers)
        .extracting(answer -> answer.events().size())
        .containsExactly(0, 1, 2, 1, 1);
  }

  @Test
  void a_watch_without_room_for_a_batch_continues_at_its_first_revision() {
    var client = new Client(1).watch(0, false).watch(0, false);

    apply(put("k1"), put("k2"), put("k3"));

    assertThat(hub.laggingWatchers()).isOne();
    assertThat(client.read()).hasSize(6);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_compaction_right_after_a_long_deletion_cancels_no_watch(boolean previous) {
    fill(KEYS);
    // The events of one watch fill the consumer's buffer, so the other one has to wait.
    var client = new Client(1).watch(0, previous).watch(0, previous);
    deleteAndCompact();

    var events = client.read();
    assertThat(client.answers).noneMatch(WatchAnswer::canceled);
    assertThat(events).hasSize(2 * (KEYS + 1));
    assertThat(events).filteredOn(each -> each.previous() != null).hasSize(previous ? 2 * KEYS : 0);
    assertThat(hub.laggingWatchers()).isZero();
    assertThat(engine.openViews()).isZero();
  }

  @Test
  void a_watch_may_wait_for_the_events_of_another_one_on_its_stream() {
    fill(2);
    var client = new Client(1).watch(0, false).watch(0, false);
    apply(new Operation.DeleteRange(WATCHED, false), put("a"), put("b"));
    apply(new Mutation.Compact(store.revision()));
    purge();

    assertThat(client.read()).hasSize(4);
  }

  @Test
  void a_new_watch_cannot_start_in_the_retained_history() {
    fill(KEYS);
    var _ = new Client(1).watch(0, false).watch(0, false);
    deleteAndCompact();

    var late = new Client(10).watch(store.compactRevision() - 1, false);
    assertThat(late.read()).isEmpty();
    assertThat(late.answers.getLast().canceled()).isTrue();
  }

  @Test
  void the_history_is_retained_only_for_a_moment() {
    fill(KEYS);
    var client = new Client(1).watch(0, false).watch(0, false);
    deleteAndCompact();

    simulation.runFor(CompactionGrace.PERIOD.plusSeconds(1));
    assertThat(engine.openViews()).isZero();
    assertThat(client.read()).hasSize(KEYS + 1);
    assertThat(client.answers).filteredOn(WatchAnswer::canceled).hasSize(1);
  }

  @Test
  void the_retained_history_ends_with_the_last_stream() {
    fill(KEYS);
    var client = new Client(1).watch(0, false).watch(0, false);
    deleteAndCompact();

    simulation.runFor(Duration.ofMillis(500));
    assertThat(engine.openViews()).isOne();
    client.stream.close();
    assertThat(engine.openViews()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, KEYS})
  void the_previous_pair_is_that_before_the_revision(int keys) {
    fill(keys);
    var live = new Client(100);
    live.stream.create(
        new WatchRequest(Span.of(Bytes.of("k0")), 0, 0, true, false, false, false, false));
    apply(
        new Operation.GuardedCommit(
            List.of(),
            List.of(put("k0", "new"), put("k0", "newer"), new Operation.DeleteRange(WATCHED, true)),
            List.of()));

    assertThat(live.read())
        .extracting(event -> Objects.requireNonNull(event.previous()).value())
        .containsExactly(Bytes.of("old"), Bytes.of("old"), Bytes.of("old"));
  }
}
