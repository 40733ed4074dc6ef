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
import java.util.List;
import org.junit.jupiter.api.Test;

/// A request for progress that waits for a lagging watch.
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
          });

  private void apply(Mutation mutation) {
    var ready = (MvccStore.Prepared.Ready) store.prepare(List.of(mutation));
    var batch = new WriteBatch();
    var applied = store.apply(List.of(mutation), ready.loaded(), batch);
    engine.write(batch);
    hub.publish(applied.revisions());
  }

  @Test
  void it_is_answered_when_a_compaction_ends_that_watch() {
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
}
