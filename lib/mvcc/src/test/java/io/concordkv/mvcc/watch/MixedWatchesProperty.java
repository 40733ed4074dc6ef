package io.concordkv.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A few different watches on the same keys, with batches, cancellations and slow workers.
///
/// [WatchHubProperty] has many watches, so the last one of a kind rarely ends. Here watches end as
/// often as they start, and previous values are seldom cached. [WatchedClient] checks each
/// response.
@Tag("scaled")
final class MixedWatchesProperty {
  private static final List<Span> SPANS =
      List.of(
          Span.prefix(Bytes.of("k")),
          Span.prefix(Bytes.of("k")),
          new Span(key(0), key(4)),
          new Span(key(2), key(6)),
          Span.of(key(2)),
          Span.of(key(3)));

  private static Bytes key(int number) {
    return Bytes.of("k" + number);
  }

  @Test
  void no_watch_changes_the_events_of_another() {
    RareCases.check(Repetitions.of(80, 1000), (gen, cases) -> new Run(gen, cases).run());
  }

  private static final class Run {
    private final Gen gen;
    private final RareCases cases;
    private final Simulation simulation;
    private final EtcdModel model = new EtcdModel();
    private final MapEngine engine = new MapEngine();
    private final MvccStore store;
    private final WatchHub hub;
    private final List<WatchedClient> clients = new ArrayList<>();
    private final List<Open> open = new ArrayList<>();
    private final int maxWatches;
    private final int largeValueBytes;
    private long ids;

    private record Open(WatchedClient client, WatchRequest request) {}

    Run(Gen gen, RareCases cases) {
      this.gen = gen;
      this.cases = cases;
      maxWatches = gen.oneOf(2, 3, 4, 14);
      largeValueBytes = gen.oneOf(50, 50, 12_000);
      simulation = new Simulation(gen.seed()).withoutFaultSites();
      var env = simulation.env("node");
      env.slowWork(Duration.ofMillis(gen.oneOf(1, 20)).toNanos());
      store =
          MvccStore.open(
              engine,
              MvccOptions.DEFAULT
                  .withPurgeBatch(7)
                  .withRecentPairs(gen.oneOf(4, 4, 64))
                  .withSizes(4, 2, gen.oneOf(40, 500, 1 << 20))
                  .withLongDeletion(gen.oneOf(2, 100)));
      var options =
          new WatchOptions(
              Duration.ofMillis(300),
              200,
              gen.oneOf(2, 6, 100),
              gen.oneOf(1, 64),
              gen.oneOf(1000, 40_000, 8 << 20));
      hub =
          new WatchHub(
              store,
              env,
              options,
              damage -> {
                throw damage;
              },
              () -> null);
      connect();
      connect();
    }

    private void connect() {
      var client = new WatchedClient(model, gen.oneOf(2, 8, 1000));
      client.stream = hub.open(client.sink);
      client.sink.serve(client.stream());
      clients.add(client);
    }

    void run() {
      for (int step = 0; step < 150; step++) {
        var client = gen.oneOf(clients);
        switch (gen.weighted(25, 12, 10, 1, 15, 25, 4, 2, 3)) {
          case 0 -> applyBatch();
          case 1 -> create(client);
          case 2 -> cancel();
          case 3 -> reconnect(client);
          case 4 -> client.sink.drain(gen.between(1, 20));
          case 5 -> simulation.step();
          case 6 -> client.stream().progress();
          case 7 -> purge();
          default -> checkDelivery(client);
        }
        cases.cover("more watches lag than one task serves", hub.laggingWatchers() > 8);
        cases.cover(
            "a watch lags while revisions wait", revisionsWait() && hub.laggingWatchers() > 0);
      }
      checkDelivery(clients.getFirst());
      clients.forEach(client -> client.stream().close());
      simulation.runFor(Duration.ofSeconds(1));
      assertThat(hub.watchers()).isZero();
      assertThat(engine.openViews()).isZero();
      for (var mark : List.of("watch/fell-behind", "watch/compacted")) {
        cases.cover(mark, simulation.marks().contains(mark));
      }
    }

    /// Whether applied revisions wait for their previous values.
    private boolean revisionsWait() {
      return hub.published() < store.revision();
    }

    private Operation.Put put(int key) {
      var value = model.revision + "v".repeat(gen.flag() ? largeValueBytes : gen.below(9));
      return new Operation.Put(key(key), Bytes.of(value), 0, false, false, false);
    }

    private Mutation mutation() {
      var delete = new Operation.DeleteRange(gen.oneOf(SPANS), false);
      var puts = IntStream.range(gen.below(7), 8).<Operation>mapToObj(this::put).toList();
      return switch (gen.weighted(20, 6, 3, 2, 1)) {
        case 0 -> put(gen.below(8));
        case 1 -> new Operation.GuardedCommit(List.of(), puts, List.of());
        case 2 -> delete;
        case 3 ->
            new Operation.GuardedCommit(
                List.of(),
                List.of(put(0), new Operation.DeleteRange(new Span(key(1), key(7)), false), put(7)),
                List.of());
        default -> new Mutation.Compact(model.revision - gen.below(6));
      };
    }

    private void applyBatch() {
      var mutations = new ArrayList<Mutation>();
      for (int i = gen.oneOf(1, 1, 2, 6); i > 0; i--) {
        mutations.add(mutation());
        model.apply(mutations.getLast());
      }
      boolean waited = revisionsWait();
      long compacted = store.compactRevision();
      var revisions = WatchHubProperty.apply(store, engine, mutations);
      hub.publish(revisions);
      cases.cover(
          "a batch follows the end of the last prev_kv watch while revisions wait",
          waited && !open.isEmpty() && open.stream().noneMatch(each -> each.request.previous()));
      cases.cover("too many revisions wait", waited && !revisionsWait());
      cases.cover(
          "a compaction while revisions wait", waited && store.compactRevision() > compacted);
      cases.cover(
          "a batch needs several responses",
          TouchedWatches.endOfRun(revisions, 0) < revisions.size());
    }

    private void purge() {
      WatchHubProperty.purge(store, engine);
    }

    private void create(WatchedClient client) {
      long start = gen.flag() ? 0 : Math.max(1, store.revision() + 3 - gen.below(12));
      for (int i = gen.oneOf(1, 1, maxWatches); i > 0 && open.size() < maxWatches; i--) {
        var request =
            new WatchRequest(
                gen.oneOf(SPANS),
                start,
                ++ids,
                gen.flag(),
                gen.oneIn(4),
                gen.oneIn(3),
                gen.oneIn(6),
                gen.oneIn(6));
        open.add(new Open(client, request));
        client.create(request);
        cases.cover("a watch starts while revisions wait", revisionsWait());
      }
    }

    private void cancel() {
      if (!open.isEmpty()) {
        var watch = open.remove(gen.below(open.size()));
        watch.client.cancel(watch.request.watchId());
      }
    }

    private void reconnect(WatchedClient client) {
      client.stream().close();
      client.sink.drain(Integer.MAX_VALUE);
      clients.remove(client);
      open.removeIf(each -> each.client.equals(client));
      connect();
    }

    /// Without a further write, all events arrive, and a progress request confirms them.
    private void checkDelivery(WatchedClient asking) {
      boolean started =
          open.stream().allMatch(each -> each.request.startRevision() <= model.revision + 1);
      asking.stream().progress();
      int rounds = 0;
      do {
        assertThat(++rounds).as("rounds until all watches are synced").isLessThan(2000);
        clients.forEach(client -> client.sink.drain(Integer.MAX_VALUE));
        simulation.runFor(Duration.ofMillis(50));
      } while (revisionsWait()
          || hub.laggingWatchers() > 0
          || clients.stream().anyMatch(client -> client.sink.held() > 0));
      clients.forEach(WatchedClient::hasEverything);
      assertThat(hub.watchers())
          .isEqualTo(clients.stream().mapToInt(client -> client.following.size()).sum());
      if (started) {
        assertThat(asking.following.values())
            .allMatch(watch -> watch.through == model.revision, "has the progress notification");
      }
    }
  }
}
