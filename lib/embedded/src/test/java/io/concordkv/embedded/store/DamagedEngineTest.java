package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Writes and the closing of a store never wait for an engine or an archive that makes no progress.
final class DamagedEngineTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);
  private static final BackupOptions ARCHIVED =
      BackupOptions.DEFAULT.withArchive(Path.of("archive")).withArchiveLag(64 << 10);
  private static final Duration LONG = Duration.ofSeconds(10);

  private static StoreWorld opened(Options options) {
    var world = new StoreWorld(1, options);
    world.simulation.withoutFaultSites();
    assertThat(world.open(_ -> {})).isTrue();
    return world;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void writes_to_an_engine_stopped_by_damage_fail_and_the_store_closes(String engine) {
    var world = damaged(engine);
    var outcomes = new ArrayList<Outcome>();
    int last = 100;
    while (outcomes.isEmpty() || outcomes.getLast() instanceof Outcome.Done) {
      assertThat(++last).isLessThan(1000);
      int before = outcomes.size();
      world.submit(noise(last), ValidationSet.NONE, outcomes::add);
      world.runFor(Duration.ofSeconds(1));
      assertThat(outcomes).hasSize(before + 1);
    }

    assertThat(((Outcome.Damaged) outcomes.getLast()).error())
        .hasMessageContaining("damaged file " + StoreLayout.ENGINE)
        .hasMessageContaining("Restore a backup");
    assertThat(world.store().engine().damage()).isNotNull();
    assertThat(world.store().engine().get(key(last - 1))).isNotNull();
    close(world);
    assertThat(world.failures).isEmpty();
    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.published).isEqualTo(last - 1);
    assertThat(world.store().engine().get(key(last - 1))).isNotNull();
  }

  @Test
  void a_checkpoint_of_a_tree_reports_the_damage_that_it_finds() {
    var world = damaged("bplustree");
    assertThat(world.store().engine().damage()).isNull();
    var outcome = new ArrayList<Object>();
    world.store().checkpoint(() -> outcome.add(true), outcome::add);
    world.runFor(LONG);

    assertThat(outcome).singleElement().isInstanceOf(CorruptionError.class);
  }

  @Test
  void a_migration_fails_when_damage_stops_the_other_engine() {
    var world = opened(SMALL.withEngine("hash"));
    for (int i = 0; i < 100; i++) {
      world.submit(noise(i));
    }
    world.runFor(LONG);
    var told = new ArrayList<Object>();
    var behind = new ArrayList<Integer>();
    var small = Map.of("delta-bytes", "4KiB", "max-deltas", "1", "cache-bytes", "0");
    EngineCopy.Progress progress =
        (_, _, left) -> {
          behind.add(left);
          if (behind.size() == 1) {
            for (int i = 0; i < 100; i++) {
              world.submit(noise(i));
            }
          } else if (behind.size() == 2) {
            damage(world);
          }
        };
    world
        .store()
        .migrate(
            new EngineMigration.Request(
                "bplustree", small, progress, () -> told.add("done"), told::add));
    world.runFor(LONG);

    assertThat(behind.get(1)).isPositive();
    assertThat(told).singleElement().isInstanceOf(CorruptionError.class);
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  /// An open store whose engine is mostly damaged, but has not found the damage yet.
  private static StoreWorld damaged(String engine) {
    var buffer = engine.equals("lsm") ? "memtable-bytes" : "delta-bytes";
    var world = opened(SMALL.withEngine(engine).withSetting(buffer, "64KiB"));
    for (int i = 0; i < 100; i++) {
      world.submit(noise(i));
      world.runFor(Duration.ofMillis(5));
    }
    world.runFor(LONG);
    world.simulation.kill("n");
    damage(world);
    world.open(_ -> {});
    return world;
  }

  /// Damages all pages and blocks except the first ones, which the opening reads.
  private static void damage(StoreWorld world) {
    for (var path : world.disk().paths()) {
      if (path.endsWith(".sst") || path.endsWith(".tree")) {
        int size = world.disk().content(path).length;
        for (int at = path.endsWith(".sst") ? 100 : 20_000; at < size - 5000; at += 1000) {
          world.disk().flipBit(path, at, 3);
        }
      }
    }
  }

  @Test
  void a_store_closes_though_writes_wait_for_its_archive() {
    var world = opened(SMALL.withDurability(Durability.interval(LONG)).withBackup(ARCHIVED));
    // More than one group, each larger than the permitted lag of the archive.
    for (int i = 0; i < 1200; i++) {
      world.submit(noise(i));
    }
    world.simulation.runUntil(() -> world.store().retention().isStalled(), LONG);
    assertThat(world.acknowledged).isBetween(1L, 1199L);
    close(world);

    assertThat(world.acknowledged).isEqualTo(1200);
    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void an_archive_lag_smaller_than_a_segment_does_not_stop_writes() {
    for (var durability : List.of(Durability.EVERY_WRITE, Durability.interval(LONG))) {
      var options = SMALL.withLog(8 << 20, 1 << 20).withDurability(durability);
      var world = opened(options.withBackup(ARCHIVED));
      for (int i = 0; i < 400; i++) {
        world.submit(noise(i));
      }
      world.runFor(LONG);

      assertThat(world.acknowledged).isEqualTo(400);
      assertThat(world.store().retention().state().orElseThrow().lagBytes()).isLessThan(64 << 10);
    }
  }

  private static void close(StoreWorld world) {
    var closed = new ArrayList<Boolean>();
    world.closeView();
    world.store().close(() -> closed.add(true));
    world.runFor(LONG);
    assertThat(closed).hasSize(1);
  }

  private static Bytes key(int number) {
    return Bytes.of("key-" + number);
  }

  /// An incompressible batch.
  private static WriteBatch noise(int number) {
    var value = new byte[2000];
    new SplittableRandom(number).nextBytes(value);
    return new WriteBatch().put(key(number), Bytes.wrap(value));
  }
}
