package io.concordkv.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.PurgeRows;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PurgeSearchTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final SimEnv env = simulation.env("n");
  private final LsmEngine engine = LsmEngine.open(env, "data", LsmOptions.DEFAULT);
  private final AtomicInteger views = new AtomicInteger();
  private final MvccStore store =
      MvccStore.open(counted(), MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(16));
  private final PurgeSearch search = new PurgeSearch(env, store, () -> 0, new HashingLimit());

  @Test
  void no_search_begins_after_the_end() {
    compactTwentyRevisions("k");
    search.start();
    var step = Objects.requireNonNull(store.purgeStep());
    var batch = new WriteBatch();
    store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
    engine.write(batch);
    search.close();
    engine.close();
    int before = views.get();
    simulation.runFor(Duration.ofSeconds(10));
    assertThat(store.purgeStep()).isNotNull().isNotEqualTo(step);
    assertThat(views).hasValue(before);
  }

  @Test
  void long_keys_shorten_a_step_and_a_member_without_a_search_finds_the_same_rows() {
    compactTwentyRevisions("k".repeat(600_000));
    var proposed = new ArrayList<PurgeStep>();
    int versions = 0;
    while (store.purgeStep() != null) {
      search.await(() -> proposed.add(Objects.requireNonNull(search.next())));
      simulation.runFor(Duration.ofSeconds(10));
      var step = proposed.getLast();
      var expected = Objects.requireNonNull(store.purge(step)).get();
      var found = new ArrayList<PurgeRows>();
      assertThat(search.find(step, found::add, _ -> {})).isTrue();

      assertThat(found)
          .singleElement()
          .usingRecursiveComparison()
          .withEqualsForType(Bytes::equals, Bytes.class)
          .isEqualTo(expected);
      var batch = new WriteBatch();
      store.purged(found.getFirst(), batch);
      engine.write(batch);
      versions += expected.versions();
    }
    assertThat(proposed.subList(0, 9)).allMatch(step -> step.rows() == 2);
    assertThat(versions).isEqualTo(18);
  }

  /// The engine, with a count of its views.
  private Engine counted() {
    return (Engine)
        Proxy.newProxyInstance(
            Engine.class.getClassLoader(),
            new Class<?>[] {Engine.class},
            (_, method, arguments) -> {
              if (method.getName().equals("view")) {
                views.incrementAndGet();
              }
              return method.invoke(engine, arguments);
            });
  }

  private void compactTwentyRevisions(String key) {
    var mutations = new ArrayList<Mutation>();
    for (int i = 0; i < 20; i++) {
      mutations.add(new Operation.Put(Bytes.of(key), Bytes.of("v"), 0, false, false, false));
    }
    mutations.add(new Mutation.Compact(20));
    var batch = new WriteBatch();
    var _ = store.apply(mutations, LoadedValues.NOTHING, batch);
    engine.write(batch);
  }
}
