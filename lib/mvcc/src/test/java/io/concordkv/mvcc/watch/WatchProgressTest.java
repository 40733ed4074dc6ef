package io.concordkv.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.concordkv.base.Bytes;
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
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Progress notifications around a compaction.
final class WatchProgressTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);
  private final WatchHub hub =
      new WatchHub(
          store,
          simulation.env("node"),
          WatchOptions.DEFAULT,
          damage -> {
            throw damage;
          },
          () -> null);

  private void apply(Mutation mutation) {
    var ready = (MvccStore.Prepared.Ready) store.prepare(List.of(mutation));
    var batch = new WriteBatch();
    var applied = store.apply(List.of(mutation), ready.loaded(), batch);
    engine.write(batch);
    hub.publish(applied.revisions());
  }

  private static WatchRequest quiet(long id, boolean progressNotify) {
    return new WatchRequest(
        Span.of(Bytes.of("idle")), 0, id, false, progressNotify, false, false, false);
  }

  private void writeAndCompact() {
    for (int i = 0; i < 3; i++) {
      apply(new Operation.Put(Bytes.of("busy"), Bytes.EMPTY, 0, false, false, false));
    }
    apply(new Mutation.Compact(store.revision()));
  }

  @Test
  void a_compaction_reports_the_position_to_a_watch_that_wants_it_once_its_sink_has_room() {
    var answers = new ArrayList<WatchAnswer>();
    var sink = new BoundedSink(2, answers::add);
    var stream = hub.open(sink);
    sink.serve(stream);
    stream.create(quiet(1, true));
    stream.create(quiet(2, false));

    writeAndCompact();
    assertThat(sink.held()).isEqualTo(2);
    sink.drain(2);
    sink.drain(2);

    assertThat(answers.subList(2, answers.size()))
        .extracting(WatchAnswer::watchId, WatchAnswer::revision, WatchAnswer::compactRevision)
        .containsExactly(tuple(1L, store.revision(), 0L));
  }

  @Test
  void the_end_of_a_stream_reports_only_positions_that_clients_need() {
    var answers = new ArrayList<WatchAnswer>();
    var sink = new BoundedSink(100, answers::add);
    var stream = hub.open(sink);
    stream.create(quiet(1, false));
    writeAndCompact();
    stream.create(quiet(3, false));
    stream.create(quiet(4, true));
    apply(new Operation.Put(Bytes.of("other"), Bytes.EMPTY, 0, false, false, false));
    // The watch 5 lacks an event.
    stream.create(
        new WatchRequest(
            Span.of(Bytes.of("other")), store.revision(), 5, false, true, false, false, false));
    sink.drain(100);
    answers.clear();

    stream.reportPositions();
    sink.drain(100);

    assertThat(answers).extracting(WatchAnswer::watchId).containsExactly(1L, 4L);
  }

  @Test
  void a_request_is_answered_when_a_compaction_ends_a_lagging_watch() {
    var answers = new ArrayList<WatchAnswer>();
    var sink = new BoundedSink(2, answers::add);
    var stream = hub.open(sink);
    sink.serve(stream);
    for (var key : List.of("busy", "idle")) {
      stream.create(
          new WatchRequest(Span.of(Bytes.of(key)), 0, 0, false, false, false, false, false));
    }
    for (int i = 0; i < 3; i++) {
      apply(new Operation.Put(Bytes.of("busy"), Bytes.EMPTY, 0, false, false, false));
    }
    apply(new Mutation.Compact(store.revision()));
    stream.progress();

    for (int i = 0; i < 3; i++) {
      sink.drain(2);
      simulation.runFor(Duration.ofSeconds(1));
    }

    assertThat(answers.subList(2, answers.size()))
        .extracting(WatchAnswer::watchId, WatchAnswer::canceled, WatchAnswer::revision)
        .containsExactly(tuple(0L, true, 0L), tuple(-1L, false, store.revision()));
  }

  /// A position before its events would let a client that resumes there miss them.
  @Test
  void no_position_overtakes_an_event_that_waits_for_its_previous_pair() {
    var key = Bytes.of("busy");
    // The cache keeps no value of this size.
    apply(new Operation.Put(key, Bytes.wrap(new byte[5000]), 0, false, false, false));
    var answers = new ArrayList<WatchAnswer>();
    var sink = new BoundedSink(100, answers::add);
    var stream = hub.open(sink);
    stream.create(new WatchRequest(Span.of(key), 0, 1, true, false, false, false, false));
    stream.create(quiet(2, true));
    apply(new Operation.Put(key, Bytes.EMPTY, 0, false, false, false));
    apply(new Mutation.Compact(3));
    for (int i = 0; i < 40; i++) {
      stream.progress();
    }
    assertThat(sink.held()).isEqualTo(2);

    simulation.runFor(Duration.ofSeconds(1));
    sink.drain(100);

    var expected = new ArrayList<>(List.of(1L, 2L));
    expected.addAll(Collections.nCopies(32, -1L));
    assertThat(answers.subList(2, answers.size()))
        .allMatch(answer -> answer.revision() == 3)
        .extracting(WatchAnswer::watchId)
        .isEqualTo(expected);
  }
}
