package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class FullDiskTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);

  /// The acknowledged writes.
  private final TreeMap<Bytes, Bytes> content = new TreeMap<>();

  private final List<ConcordException> refusals = new ArrayList<>();
  private int written;

  /// The number of submitted writes without a reply.
  private int unanswered;

  private static StoreWorld world(String engine) {
    var options = SMALL.withEngine(engine);
    if (engine.equals("lsm")) {
      options =
          options.withSetting("memtable-bytes", "64 KiB").withSetting("table-bytes", "64 KiB");
    }
    var world = new StoreWorld(1, options);
    world.simulation.withoutFaultSites();
    return world;
  }

  private void submit(StoreWorld world, WriteBatch batch) {
    unanswered++;
    world.submit(
        batch,
        ValidationSet.NONE,
        outcome -> {
          unanswered--;
          switch (outcome) {
            case Outcome.Done _ -> apply(batch);
            case Outcome.Rejected(var why) -> refusals.add(why);
            default -> throw new AssertionError(outcome);
          }
        });
  }

  private void apply(WriteBatch batch) {
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) -> content.put(key, value);
        case WriteBatch.Change.Delete(var key) -> content.remove(key);
        case WriteBatch.Change.DeleteRange(var range) -> content.keySet().removeIf(range::contains);
      }
    }
  }

  /// Writes until `refused` more writes are rejected. With 0, makes a number of writes that must
  /// all succeed.
  private void fill(StoreWorld world, int refused) {
    int before = refusals.size();
    for (int i = 0; i < (refused == 0 ? 20 : 2000) && refusals.size() <= before + refused; i++) {
      var value = new byte[3000];
      new SplittableRandom(written).nextBytes(value);
      var key = Bytes.of("key-%04d".formatted(written++));
      submit(world, new WriteBatch().put(key, Bytes.wrap(value)));
      world.runFor(Duration.ofMillis(20));
      assertThat(world.failures).isEmpty();
    }
  }

  private static void restart(StoreWorld world) {
    world.simulation.powerCut("n");
    assertThat(world.open(_ -> {})).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash", "jsonfile"})
  void a_store_on_a_full_disk_can_be_read_opened_and_emptied(String engine) {
    var world = world(engine);
    world.disk().limitSpace(600 << 10);
    world.open(_ -> {});
    for (int round = 0; round < 3; round++) {
      fill(world, 5);
      assertThat(refusals).allMatch(why -> why.code() == ErrorCode.NO_SPACE);
      assertThat(refusals.getLast()).hasMessageContaining("is full");
      world.runFor(Duration.ofSeconds(10));
      assertThat(world.content()).isEqualTo(content).hasSizeGreaterThan(20);

      restart(world);
      assertThat(world.content()).isEqualTo(content);
      submit(world, new WriteBatch().deleteRange(KeyRange.ALL));
      world.runFor(Duration.ofSeconds(20));
      assertThat(world.content()).isEmpty();

      // Only the store itself frees space.
      for (int tries = 0; content.size() < 25; tries++) {
        assertThat(tries).as("round " + round).isLessThan(10);
        fill(world, 0);
        world.runFor(Duration.ofSeconds(5));
      }
    }
    assertThat(world.failures).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash", "jsonfile"})
  void a_disk_filled_by_others_stops_only_the_writes(String engine) {
    int refused = 0;
    for (int room = 0; room < 60_000; room += 7_000) {
      var world = world(engine);
      content.clear();
      world.open(_ -> {});
      fill(world, 0);
      world.disk().limitSpace(room);
      fill(world, 3);
      world.runFor(Duration.ofSeconds(5));
      assertThat(unanswered).isZero();
      assertThat(world.content()).isEqualTo(content);
      restart(world);
      assertThat(world.content()).isEqualTo(content);
      fill(world, 1);
      submit(world, new WriteBatch().delete(content.firstKey()));
      world.runFor(Duration.ofSeconds(5));
      assertThat(world.content()).isEqualTo(content);

      refused = refusals.size();
      world.disk().limitSpace(Long.MAX_VALUE);
      world.runFor(Duration.ofSeconds(5));
      fill(world, 0);
      assertThat(refusals).hasSize(refused);
      assertThat(world.content()).isEqualTo(content);
      assertThat(world.failures).isEmpty();
    }
    assertThat(refused).isPositive();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash", "jsonfile"})
  void the_reserve_lets_a_store_open_on_a_full_disk(String engine) {
    var world = world(engine);
    world.open(_ -> {});
    fill(world, 0);
    world.runFor(Duration.ofSeconds(5));
    world.simulation.powerCut("n");
    world.disk().limitSpace(0);
    assertThat(world.open(_ -> {})).isTrue();
    assertThat(world.content()).isEqualTo(content);
    submit(world, new WriteBatch().delete(content.firstKey()));
    world.runFor(Duration.ofSeconds(5));
    assertThat(refusals).isEmpty();
    assertThat(world.content()).isEqualTo(content).hasSize(19);
    assertThat(world.failures).isEmpty();
  }

  @Test
  void the_reserve_lets_the_engine_flush_on_a_full_disk() {
    var world = world("lsm");
    world.open(_ -> {});
    fill(world, 0);
    world.runFor(Duration.ofSeconds(5));
    assertThat(world.store().replayBytes()).isGreaterThan(40 << 10);
    world.disk().limitSpace(0);
    fill(world, 1);
    world.runFor(Duration.ofSeconds(10));
    assertThat(world.store().replayBytes()).isLessThan(10 << 10);
    assertThat(unanswered).isZero();
    assertThat(world.failures).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"lsm,bplustree", "bplustree,lsm", "lsm,hash", "hash,jsonfile"})
  void a_migration_without_space_fails_and_the_store_continues(String from, String to) {
    int failed = 0;
    boolean moved = false;
    for (int room = 0; !moved; room += 11_000) {
      var world = world(from);
      content.clear();
      world.open(_ -> {});
      fill(world, 0);
      world.runFor(Duration.ofSeconds(5));
      var told = new ArrayList<Object>();
      world.disk().limitSpace(room);
      world
          .store()
          .migrate(
              new EngineMigration.Request(
                  to, Map.of(), (_, _, _) -> {}, () -> told.add("done"), told::add));
      world.runFor(Duration.ofSeconds(10));
      assertThat(world.failures).isEmpty();
      assertThat(told).hasSize(1);
      moved = told.getFirst().equals("done");
      if (!moved) {
        failed++;
        assertThat(told.getFirst())
            .isInstanceOfSatisfying(
                ConcordException.class,
                why -> assertThat(why.code()).isEqualTo(ErrorCode.NO_SPACE));
        assertThat(world.disk().openFiles(StoreLayout.ENGINE + "-1")).isZero();
        assertThat(world.disk().paths())
            .noneMatch(path -> path.startsWith(StoreLayout.ENGINE + "-1"));
      }
      world.disk().limitSpace(Long.MAX_VALUE);
      world.runFor(Duration.ofSeconds(5));
      fill(world, 0);
      assertThat(world.content()).isEqualTo(content);
    }
    assertThat(failed).isGreaterThan(2);
  }

  @Test
  void a_compaction_without_space_ends() {
    // The flush writes one table, which is larger than the reserve.
    var world = new StoreWorld(1, SMALL.withSetting("memtable-bytes", "64 KiB"));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    for (int i = 0; i < 9; i++) {
      written = i % 3 == 0 ? 0 : written; // so that there is something to be merged
      fill(world, 0);
    }
    world.disk().limitSpace(0);
    var told = new ArrayList<Object>();
    world.store().compact(new ManualCompaction.Request(_ -> {}, () -> told.add("done"), told::add));
    world.runFor(Duration.ofMinutes(1));
    assertThat(told)
        .singleElement()
        .isInstanceOfSatisfying(
            ConcordException.class, why -> assertThat(why.code()).isEqualTo(ErrorCode.NO_SPACE));
    assertThat(world.content()).isEqualTo(content);

    world.disk().limitSpace(Long.MAX_VALUE);
    world.runFor(Duration.ofSeconds(5));
    world.store().compact(new ManualCompaction.Request(_ -> {}, () -> told.add("done"), told::add));
    world.runFor(Duration.ofMinutes(1));
    assertThat(told).hasSize(2).contains("done");
    assertThat(world.failures).isEmpty();
  }
}
