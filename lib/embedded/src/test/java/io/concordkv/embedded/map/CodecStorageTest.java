package io.concordkv.embedded.map;

import static io.concordkv.embedded.map.CodecCheckTest.assertOnlyLongs;
import static io.concordkv.embedded.map.CodecCheckTest.assertRejected;
import static io.concordkv.embedded.map.CodecCheckTest.doubles;
import static io.concordkv.embedded.map.CodecCheckTest.longs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.HostedStore;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the codec records on a simulated disk: crashes, a full disk, and their size and cost.
@Tag("heavy")
final class CodecStorageTest {
  private static final String NODE = "n";

  private Simulation simulation = new Simulation(1).withoutFaultSites();
  private Options options =
      Options.DEFAULT
          .withEngine("redblack")
          .withDurability(Durability.interval(Duration.ofHours(1)));

  /// Opens the store, runs `program`, and cuts the power. Returns whether the program finished.
  private boolean tryRun(Consumer<ConcordDb> program) {
    var env = simulation.env(NODE);
    var db = HostedStore.open(env, options).db();
    var finished = new AtomicBoolean();
    simulation
        .threads()
        .start(
            env,
            () -> {
              program.accept(db);
              finished.set(true);
            });
    boolean _ = simulation.runUntil(finished::get, Duration.ofSeconds(60));
    simulation.disk(NODE).spare();
    simulation.powerCut(NODE);
    simulation.threads().bury();
    return finished.get();
  }

  private void run(Consumer<ConcordDb> program) {
    assertThat(tryRun(program)).isTrue();
  }

  @Test
  void the_record_matches_the_entries_after_a_power_cut_at_any_operation() {
    int operation = 0;
    for (boolean finished = false; !finished; ) {
      int cut = ++operation;
      simulation = new Simulation(cut).withoutFaultSites();
      finished =
          tryRun(db -> {
            simulation.disk(NODE).powerCutAtOperation(cut);
            longs(db, "m").set("k", 1L);
            db.flush();
            longs(db, "m").clear();
            doubles(db, "m").set("k", 2.0);
            db.flush();
          });
      // These commits reuse the numbers of the lost ones.
      run(db -> {
        List.of("a", "b", "c").forEach(key -> db.put(Bytes.of(key), Bytes.EMPTY));
        db.flush();
      });
      run(db -> {
        var stored = StoredMap.of(db, "m", Codec.STRING, Codec.BYTES).get("k");
        if (Codec.LONG.encode(1L).equals(stored)) {
          assertOnlyLongs(db, "m");
        } else if (stored != null) {
          assertThat(doubles(db, "m").get("k")).isEqualTo(2.0);
          assertRejected(() -> longs(db, "m").get("k"));
        }
      });
    }
    assertThat(operation).isGreaterThan(10);
  }

  @Test
  void a_full_disk_rejects_the_first_entry_and_the_store_continues() {
    run(db -> {
      longs(db, "old").set("k", 1L);
      db.flush();
      simulation.disk(NODE).limitSpace(0);
      assertThatThrownBy(() -> doubles(db, "m").set("k", 2.0))
          .isInstanceOf(ConcordException.class)
          .hasMessageContaining("is full");
      simulation.disk(NODE).limitSpace(Long.MAX_VALUE);
      longs(db, "m").set("k", 1L);
      assertOnlyLongs(db, "m");
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "hash"})
  void the_records_of_dropped_maps_are_removed(String engine) {
    options = options.withEngine(engine);
    run(db -> {
      longs(db, "5-kept").set("k", 1L);
      for (int i = 0; i < 200; i++) {
        try (var tx = db.begin(Isolation.SNAPSHOT)) {
          longs(db, "refilled").in(tx).set("k", 1L);
          longs(db, "" + i).in(tx).set("k", 1L);
          tx.commit();
        }
        for (var name : List.of("refilled", "" + i)) {
          assertOnlyLongs(db, name);
          longs(db, name).clear();
        }
      }
      assertOnlyLongs(db, "5-kept");
      assertThat(simulation.disk(NODE).content("CODECS").length).isLessThan(2_000);
    });
  }

  @Test
  void maps_beyond_the_size_limit_work_without_a_record() {
    var name = "n".repeat(10_000);
    run(db -> {
      for (int i = 0; i < 10; i++) {
        longs(db, name + i).set("k", 1L);
      }
      db.flush();
    });
    run(db -> {
      assertOnlyLongs(db, name + 5);
      assertThat(longs(db, name + 9).get("k")).isOne();
      assertThat(simulation.disk(NODE).content("CODECS").length).isLessThan(64 << 10);
      db.deleteRange(KeyRange.ALL);
      for (int i = 10; i < 80; i++) {
        longs(db, name + i).set("k", 1L);
      }
      assertOnlyLongs(db, name + 70);
    });
  }

  @Test
  void refilling_a_map_with_the_same_codecs_does_not_rewrite_the_file() {
    run(db -> {
      longs(db, "m").set("k", 1L);
      simulation.disk(NODE).failWrites("CODECS.new", 1);
      longs(db, "m").clear();
      longs(db, "m").set("k", 1L);
      assertOnlyLongs(db, "m");
    });
  }
}
