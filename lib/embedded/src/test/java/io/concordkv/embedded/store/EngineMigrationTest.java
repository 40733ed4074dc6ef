package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.MigrationProgress;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.StoreConfigs;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EngineMigrationTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);

  private final List<String> told = new ArrayList<>();
  private final List<MigrationProgress> progress = new ArrayList<>();

  private void migrate(StoreWorld world, String engine, Map<String, String> settings) {
    world
        .store()
        .migrate(
            new EngineMigration.Request(
                engine,
                settings,
                (copied, pairs, behind) ->
                    progress.add(new MigrationProgress(copied, pairs, behind)),
                () -> told.add("done"),
                this::failed));
  }

  private void failed(Throwable why) {
    told.add(
        (why instanceof ConcordException refused ? refused.code() + " " : "") + why.getMessage());
  }

  @ParameterizedTest
  @CsvSource({
    "lsm,bplustree",
    "bplustree,lsm",
    "hash,jsonfile",
    "jsonfile,lsm",
    "array,redblack",
    "lsm,lsm",
    "skiplist,bplustree",
    "bplustree-memory,bplustree"
  })
  void a_store_migrates_during_writes(String from, String to) {
    var world = new StoreWorld(1, SMALL.withEngine(from));
    world.open(_ -> {});
    var gen = new Gen(3);
    write(world, gen, 50);
    migrate(world, to, Map.of());
    write(world, gen, 50);
    world.runFor(Duration.ofSeconds(10));
    assertThat(told).containsExactly("done");
    assertThat(progress.getLast().copied()).isPositive();
    assertThat(progress.getLast().behind()).isZero();
    write(world, gen, 20);
    world.runFor(Duration.ofSeconds(10));
    assertThat(world.acknowledged).isEqualTo(120);
    assertThat(world.content()).isEqualTo(world.contents.getLast());
    assertThat(engines(world)).as("the old one is gone").containsExactly(StoreLayout.ENGINE + "-1");

    world.simulation.powerCut("n");
    var moved = world.with(SMALL.withEngine(to));
    assertThat(moved.open(_ -> {})).isTrue();
    assertThat(moved.content()).isEqualTo(world.contents.getLast());
    assertThatThrownBy(() ->
            Store.open(
                world.simulation.env("n"), StoreConfigs.of(SMALL.withEngine("hash")), null, world))
        .hasMessageContaining("uses the engine");
  }

  @Test
  void the_old_engine_stays_until_its_readers_end() {
    var world = new StoreWorld(1, SMALL.withEngine("lsm"));
    world.open(_ -> {});
    write(world, new Gen(3), 20);
    world.runFor(Duration.ofSeconds(1));
    var reader = world.keepView();
    migrate(world, "bplustree", Map.of());
    world.runFor(Duration.ofSeconds(10));
    assertThat(told).containsExactly("done");
    assertThat(engines(world))
        .containsExactlyInAnyOrder(StoreLayout.ENGINE, StoreLayout.ENGINE + "-1");
    assertThat(reader.content()).isEqualTo(world.contents.getLast());
    migrate(world, "hash", Map.of());
    world.runFor(Duration.ofSeconds(10));
    assertThat(told.getLast())
        .contains("an older snapshot, cursor or transaction")
        .contains("close it");

    reader.close();
    world.runFor(Duration.ofSeconds(1));
    assertThat(engines(world)).containsExactly(StoreLayout.ENGINE + "-1");
  }

  @Test
  void a_migration_can_follow_another_one_at_once() {
    var world = new StoreWorld(1, SMALL.withEngine("lsm"));
    world.open(_ -> {});
    write(world, new Gen(3), 20);
    var next = new ArrayList<>(List.of("hash", "lsm", "bplustree"));
    var done = new ArrayList<String>();
    move(world, next, done);
    world.runFor(Duration.ofSeconds(10));
    assertThat(done).containsExactly("hash", "lsm", "bplustree");
    assertThat(engines(world)).containsExactly(StoreLayout.ENGINE + "-3");
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  /// Each migration begins in the task that reports the end of the previous one.
  private static void move(StoreWorld world, List<String> next, List<String> done) {
    if (!next.isEmpty()) {
      var engine = next.removeFirst();
      world
          .store()
          .migrate(
              new EngineMigration.Request(
                  engine,
                  Map.of(),
                  (_, _, _) -> {},
                  () -> {
                    done.add(engine);
                    move(world, next, done);
                  },
                  why -> done.add(why.toString())));
    }
  }

  @Test
  void a_damaged_block_stops_the_migration_and_not_the_store() {
    var world = new StoreWorld(1, SMALL.withEngine("lsm"));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    write(world, new Gen(3), 60);
    world.store().engine().flush();
    world.runFor(Duration.ofSeconds(1));
    write(world, new Gen(4), 1);
    var table = world.disk().paths().stream().filter(path -> path.endsWith(".sst")).findFirst();
    world.disk().flipBit(table.orElseThrow(), 100, 3);
    migrate(world, "bplustree", Map.of());
    world.runFor(Duration.ofSeconds(5));
    assertThat(told).singleElement().asString().contains(table.orElseThrow());
    assertThat(world.failures).isEmpty();
    assertThat(engines(world)).containsExactly(StoreLayout.ENGINE);
    long before = world.acknowledged;
    write(world, new Gen(5), 5);
    world.runFor(Duration.ofSeconds(1));
    assertThat(world.acknowledged).isEqualTo(before + 5);
  }

  @Test
  void a_store_keeps_its_engine_if_the_other_one_rejects_the_data() {
    var world = new StoreWorld(1, SMALL.withEngine("lsm"));
    world.open(_ -> {});
    write(world, new Gen(3), 60);
    migrate(world, "nonesuch", Map.of());
    world.runFor(Duration.ofSeconds(1));
    assertThat(told.getLast()).startsWith(ErrorCode.UNKNOWN_ENGINE.name());
    migrate(world, "lsm", Map.of("memtable-bytes", "7"));
    world.runFor(Duration.ofSeconds(1));
    assertThat(told.getLast()).startsWith(ErrorCode.BAD_SETTING.name());
    migrate(world, "jsonfile", Map.of("max-bytes", "4 KiB"));
    world.runFor(Duration.ofSeconds(10));
    assertThat(told).hasSize(3).doesNotContain("done");
    assertThat(engines(world)).containsExactly(StoreLayout.ENGINE);
    write(world, new Gen(4), 10);
    world.runFor(Duration.ofSeconds(1));
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void a_store_closed_during_a_migration_keeps_its_engine() {
    var world = new StoreWorld(1, SMALL.withEngine("lsm"));
    world.open(_ -> {});
    write(world, new Gen(3), 60);
    world.runFor(Duration.ofSeconds(1));
    migrate(world, "bplustree", Map.of());
    world.closeView();
    world.store().close(() -> told.add("closed"));
    world.runFor(Duration.ofSeconds(10));
    assertThat(told)
        .containsExactly(ErrorCode.CANCELED + " the store was closed before the end", "closed");
    assertThat(engines(world)).containsExactly(StoreLayout.ENGINE);
  }

  @ParameterizedTest
  @CsvSource({"lsm,bplustree", "hash,lsm", "bplustree,jsonfile"})
  void a_power_cut_at_any_file_operation_loses_nothing(String from, String to) {
    assertThat(dieEverywhere(from, to, SimDisk::powerCutAtOperation)).isGreaterThan(40);
  }

  @ParameterizedTest
  @CsvSource({"bplustree,lsm", "lsm,skiplist"})
  void a_kill_at_any_file_operation_loses_nothing(String from, String to) {
    assertThat(dieEverywhere(from, to, SimDisk::killAtOperation)).isGreaterThan(40);
  }

  private int dieEverywhere(String from, String to, BiConsumer<SimDisk, Long> death) {
    boolean ended = false;
    for (int operation = 1; ; operation++) {
      var world = new StoreWorld(operation, SMALL.withEngine(from));
      world.open(_ -> {});
      var gen = new Gen(5);
      write(world, gen, 30);
      death.accept(world.disk(), (long) operation);
      migrate(world, to, Map.of());
      write(world, gen, 30);
      if (world.alive()) {
        world.runFor(Duration.ofSeconds(10));
      }
      boolean died = !world.alive();
      world.disk().spare();
      world.simulation.powerCut("n");
      check(world, from, to, operation);
      if (!died) {
        assertThat(ended).isTrue();
        return operation;
      }
      ended |= told.contains("done");
      told.clear();
    }
  }

  /// The store has one engine, either of them, with all data.
  private static void check(StoreWorld world, String from, String to, int operation) {
    for (var engine : List.of(from, to)) {
      var again = world.with(SMALL.withEngine(engine));
      try {
        if (again.open(_ -> {})) {
          assertThat(again.published)
              .as("after the end at operation %d", operation)
              .isBetween(world.acknowledged, (long) world.contents.size() - 1);
          assertThat(again.content()).isEqualTo(world.contents.get((int) again.published));
          assertThat(engines(again)).hasSizeLessThan(2);
          return;
        }
      } catch (ConcordException other) {
        assertThat(other).hasMessageContaining("uses the engine");
        again.simulation.kill("n");
      }
    }
    throw new AssertionError("no engine opens after the end at operation " + operation);
  }

  private static List<String> engines(StoreWorld world) {
    return world.disk().paths().stream()
        .filter(path -> path.startsWith(StoreLayout.ENGINE))
        .map(path -> path.substring(0, path.indexOf('/')))
        .distinct()
        .toList();
  }

  private static void write(StoreWorld world, Gen gen, int commits) {
    for (int i = 0; i < commits && world.alive(); i++) {
      var batch = new WriteBatch();
      var keys = new TreeMap<String, String>();
      for (int j = gen.between(1, 4); j > 0; j--) {
        keys.put("key-" + gen.below(60), ("value-" + gen.below(1000)).repeat(gen.between(1, 30)));
      }
      keys.forEach((key, value) -> {
        if (gen.oneIn(4)) {
          batch.delete(Bytes.of(key));
        } else {
          batch.put(Bytes.of(key), Bytes.of(value));
        }
      });
      if (gen.oneIn(10)) {
        batch.deleteRange(KeyRange.prefix(Bytes.of("key-" + gen.below(60))));
      }
      world.submit(batch);
      if (gen.oneIn(3)) {
        world.runFor(Duration.ofMillis(2));
      }
    }
    if (world.alive()) {
      world.runFor(Duration.ofMillis(2));
    }
  }
}
