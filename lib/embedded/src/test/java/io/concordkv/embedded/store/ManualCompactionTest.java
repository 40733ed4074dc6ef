package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ManualCompactionTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(1 << 20, 16 << 10).withBatchBytes(8 << 10);
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path directory;

  private final List<Long> progress = new ArrayList<>();
  private final List<Throwable> failures = new ArrayList<>();
  private boolean done;

  /// 4 KiB that cannot be compressed.
  private static Bytes noise(long seed) {
    var noise = new byte[4 << 10];
    new SplittableRandom(seed).nextBytes(noise);
    return Bytes.wrap(noise);
  }

  private StoreWorld filled(Options options) {
    var world = new StoreWorld(5, options);
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    for (int round = 0; round < 20; round++) {
      for (int i = 0; i < 8; i++) {
        world.submit(new WriteBatch().put(Bytes.of("key-" + i), noise(100 * round + i)));
      }
      world.runFor(Duration.ofMillis(200));
    }
    return world;
  }

  private void compact(StoreWorld world) {
    var request = new ManualCompaction.Request(progress::add, () -> done = true, failures::add);
    world.after(Duration.ZERO, () -> world.store().compact(request));
  }

  private static long bytes(StoreWorld world) {
    return world.disk().paths().stream()
        .filter(path -> !path.equals(DiskSpace.RESERVE))
        .mapToLong(path -> world.disk().content(path).length)
        .sum();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash"})
  void the_files_are_small_after_a_compaction(String engine) {
    var world = filled(SMALL.withEngine(engine));
    assertThat(bytes(world)).isGreaterThan(600 << 10);

    compact(world);
    world.simulation.runUntil(() -> done, LONG);

    assertThat(done).isTrue();
    assertThat(failures).isEmpty();
    assertThat(progress).isNotEmpty();
    // The live data has 32 KiB. The log has the current segment and the next one.
    assertThat(bytes(world)).isLessThan(150 << 10);
    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  /// A store with data in its engine's files, which the last commit has deleted. The published view
  /// refers to these files.
  private StoreWorld emptied(String engine) {
    var world = new StoreWorld(5, SMALL.withEngine(engine));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    for (int i = 0; i < 100; i++) {
      world.submit(new WriteBatch().put(Bytes.of("key-" + i), noise(i)));
      world.runFor(Duration.ofMillis(200));
    }
    compact(world);
    world.runFor(LONG);
    done = false;
    world.submit(new WriteBatch().deleteRange(KeyRange.ALL));
    world.runFor(LONG);
    assertThat(bytes(world)).isGreaterThan(400 << 10);
    return world;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash"})
  void the_replaced_files_are_deleted_before_the_end_is_reported(String engine) {
    var world = emptied(engine);
    // Longer than the interval between two checks of the compaction.
    world.slowWork(Duration.ofMillis(50));

    compact(world);
    world.simulation.runUntil(() -> done, LONG);

    assertThat(done).isTrue();
    assertThat(bytes(world)).isLessThan(100 << 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void a_compaction_in_the_background_frees_space_without_a_further_write(String engine) {
    var world = emptied(engine);

    world.after(Duration.ZERO, () -> world.store().engine().reclaim());
    world.runFor(LONG);

    assertThat(bytes(world)).isLessThan(100 << 10);
  }

  @Test
  void closing_the_store_cancels_a_compaction_and_loses_nothing() {
    var world = filled(SMALL.withSetting("memtable-bytes", "65536"));
    var closed = new ArrayList<Boolean>();
    compact(world);
    world.after(Duration.ofNanos(1), () -> world.store().close(() -> closed.add(true)));
    world.simulation.runUntil(() -> !closed.isEmpty() && !failures.isEmpty(), LONG);

    assertThat(closed).hasSize(1);
    assertThat(done).isFalse();
    assertThat(failures).singleElement().isInstanceOf(ConcordException.class);
    world.simulation.kill("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void damage_is_reported() {
    var world = filled(SMALL.withSetting("memtable-bytes", "65536"));
    var table =
        world.disk().paths().stream()
            .filter(path -> path.endsWith(".sst"))
            .findFirst()
            .orElseThrow();
    world.disk().flipBit(table, 20, 1);
    compact(world);
    world.simulation.runUntil(() -> done || !failures.isEmpty(), LONG);

    assertThat(done).isFalse();
    assertThat(failures).singleElement().isInstanceOf(CorruptionError.class);
  }

  @Test
  void a_compaction_frees_overwritten_data_during_writes() {
    try (var db = open()) {
      for (int round = 0; round < 8; round++) {
        for (int i = 0; i < 64; i++) {
          var noise = new byte[8 << 10];
          new SplittableRandom(1000 * round + i).nextBytes(noise);
          db.put(Bytes.of("key-" + i), Bytes.wrap(noise));
        }
      }
      db.compact();
      for (int i = 0; db.metrics().sizes().disk() > 1 << 20 && i < 10_000; i++) {
        db.put(Bytes.of("beside"), Bytes.of("" + i));
      }

      assertThat(db.metrics().sizes().disk()).isBetween(512L << 10, 1L << 20);
      assertThat(db.count(KeyRange.prefix(Bytes.of("key-")))).isEqualTo(64);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void the_space_is_free_while_the_store_is_still_open(String engine) throws IOException {
    var options = SMALL.withEngine(engine);
    try (var db = ConcordDb.open(directory, options)) {
      for (int i = 0; i < 100; i++) {
        db.put(Bytes.of("key-" + i), noise(i));
      }
      db.compact(_ -> {});
      db.deleteRange(KeyRange.ALL);
    }
    try (var db = ConcordDb.open(directory, options)) {
      db.compact(_ -> {});

      try (var paths = Files.walk(directory)) {
        var files = paths.filter(path -> Files.isRegularFile(path) && !path.endsWith("reserve"));
        assertThat(files.mapToLong(path -> path.toFile().length()).sum()).isLessThan(100 << 10);
      }
    }
  }

  @Test
  void the_progress_of_a_compaction_is_reported_in_the_calling_thread() {
    var threads = new HashSet<Thread>();
    try (var db = open()) {
      for (int i = 0; i < 64; i++) {
        db.put(Bytes.of("key-" + i), Bytes.wrap(new byte[8 << 10]));
      }
      db.compact(_ -> threads.add(Thread.currentThread()));
      assertThat(threads).containsExactly(Thread.currentThread());

      var thrown = new IllegalStateException("not now");
      db.put(Bytes.of("one"), Bytes.of("more"));
      assertThatThrownBy(() ->
              db.compact(_ -> {
                throw thrown;
              }))
          .isSameAs(thrown);
      assertThat(db.get(Bytes.of("one"))).isEqualTo(Bytes.of("more"));
    }
  }

  private ConcordDb open() {
    return ConcordDb.open(directory.resolve("db"), Options.DEFAULT.withLog(1 << 20, 256 << 10));
  }
}
