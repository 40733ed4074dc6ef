package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.StoreConfigs;
import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);
  private static final Duration LONG = Duration.ofSeconds(10);

  @Test
  void a_failed_sync_stops_the_store_and_nothing_is_acknowledged() {
    var world = new StoreWorld(1, SMALL);
    world.open(_ -> {});
    world.disk().failSyncs(StoreLayout.LOG, 1);
    world.submit(put("a", "1"));
    world.submit(put("b", "2"));
    world.runFor(LONG);

    assertThat(world.alive()).isFalse();
    assertThat(world.failures).singleElement().isInstanceOf(FileException.class);
    assertThat(world.acknowledged).isZero();
    assertThat(world.published).isZero();
  }

  @Test
  void a_write_is_visible_when_it_is_durable() {
    var world = new StoreWorld(1, SMALL);
    world.open(_ -> {});
    world.submit(put("a", "1"));

    assertThat(world.content()).isEmpty();
    world.runFor(LONG);
    assertThat(world.content()).isEqualTo(world.contents.get(1));
  }

  @Test
  void commits_that_come_together_share_a_sync_unless_each_is_to_have_its_own() {
    assertThat(operations(Durability.GROUPED, 40)).isLessThan(20);
    assertThat(operations(Durability.EVERY_WRITE, 40)).isGreaterThan(80);
  }

  private static long operations(Durability durability, int commits) {
    var world = new StoreWorld(1, SMALL.withDurability(durability));
    world.open(_ -> {});
    long before = world.disk().operations();
    for (int i = 0; i < commits; i++) {
      world.submit(put("key-" + i, "value"));
    }
    assertThat(world.simulation.runUntil(() -> world.acknowledged == commits, LONG)).isTrue();
    return world.disk().operations() - before;
  }

  @Test
  void a_conflict_is_reported_when_the_other_commit_is_visible() {
    var world = new StoreWorld(1, SMALL);
    world.open(_ -> {});
    var seen = new ArrayList<Long>();
    world.submit(put("a", "1"));
    world.submit(
        put("a", "2"),
        new ValidationSet(0, List.of(Bytes.of("a")), List.of()),
        outcome -> {
          assertThat(outcome).isInstanceOf(Outcome.Conflicted.class);
          seen.add(world.published);
        });
    world.runFor(LONG);

    assertThat(seen).containsExactly(1L);
    assertThat(world.content()).isEqualTo(world.contents.get(1));
  }

  @Test
  void a_full_disk_rejects_writes_and_permits_reads() {
    var world = new StoreWorld(3, SMALL);
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    world.runFor(LONG);
    world.disk().limitSpace(2 << 10);
    var refused = new ArrayList<Outcome>();
    for (int i = 0; i < 100 && refused.isEmpty() && world.alive(); i++) {
      world.submit(
          noise("key-" + i, i),
          ValidationSet.NONE,
          outcome -> {
            if (outcome instanceof Outcome.Rejected) {
              refused.add(outcome);
            }
          });
      world.runFor(Duration.ofMillis(50));
    }

    assertThat(world.failures).isEmpty();
    assertThat(refused)
        .singleElement()
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            outcome -> assertThat(outcome.error().code()).isEqualTo(ErrorCode.NO_SPACE));
    assertThat(world.content()).isNotEmpty();
  }

  @Test
  void a_checkpoint_without_space_fails_and_the_store_continues() {
    var world = new StoreWorld(3, SMALL);
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    for (int i = 0; i < 5; i++) {
      world.submit(noise("key-" + i, i));
    }
    world.runFor(LONG);
    for (long room = 0; room < 2000; room += 100) {
      // Flush everything to tables, so that only the copy needs space.
      assertThat(checkpoint(world, Long.MAX_VALUE)).containsExactly(true);
      CheckpointJob.discard(new FileSystemDirectory(world.env().files(), CheckpointJob.DIRECTORY));
      var outcome = checkpoint(world, room);
      assertThat(world.failures).isEmpty();
      assertThat(outcome)
          .singleElement()
          .isInstanceOfAny(FileException.class, Boolean.class)
          .isNotEqualTo(false);
      world.disk().limitSpace(Long.MAX_VALUE);
      world.submit(put("more-" + room, "1"));
      world.runFor(LONG);
    }
    assertThat(checkpoint(world, Long.MAX_VALUE)).containsExactly(true);
    CheckpointJob.discard(new FileSystemDirectory(world.env().files(), CheckpointJob.DIRECTORY));
    assertThat(checkpoint(world, 0)).singleElement().isInstanceOf(FileException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "array", "jsonfile"})
  void a_file_error_ends_a_checkpoint_and_not_the_store(String engine) {
    var world = new StoreWorld(3, SMALL.withEngine(engine));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    world.submit(noise("key", 1));
    world.runFor(LONG);
    for (int i = 0; i < 2; i++) {
      world.disk().failWrites(CheckpointJob.DIRECTORY, 1);
      assertThat(checkpoint(world, Long.MAX_VALUE))
          .singleElement()
          .isInstanceOf(FileException.class);
      world.disk().failSyncs(CheckpointJob.DIRECTORY, 1);
      assertThat(checkpoint(world, Long.MAX_VALUE))
          .singleElement()
          .isInstanceOf(FileException.class);
      assertThat(checkpoint(world, Long.MAX_VALUE)).containsExactly(true);
    }
    world.submit(put("more", "1"));
    world.runFor(LONG);
    assertThat(world.failures).isEmpty();
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  private static List<Object> checkpoint(StoreWorld world, long room) {
    var outcome = new ArrayList<Object>();
    world.disk().limitSpace(room);
    world.store().checkpoint(() -> outcome.add(true), outcome::add);
    world.runFor(LONG);
    return outcome;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void a_large_log_is_flushed_to_the_engine_before_closing(String engine) {
    var world = new StoreWorld(1, SMALL.withEngine(engine));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    world.submit(noise("key", 0));
    assertThat(markAfterClose(world, engine)).isZero();

    world.open(_ -> {});
    for (int i = 1; i < 10; i++) {
      world.submit(noise("key-" + i, i));
      world.runFor(Duration.ofMillis(5));
    }
    assertThat(markAfterClose(world, engine)).isEqualTo(10);
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void a_store_is_closed_on_a_full_disk_and_has_everything_in_its_log(String engine) {
    int unsaved = 0;
    for (int room = 0; room < 80 << 10; room += 1500) {
      var world = new StoreWorld(1, SMALL.withEngine(engine));
      world.simulation.withoutFaultSites();
      world.open(_ -> {});
      for (int i = 0; i < 12; i++) {
        world.submit(noise("key-" + i, i));
      }
      world.runFor(LONG);
      world.disk().limitSpace(room);
      close(world);

      assertThat(world.failures).isEmpty();
      boolean saved = world.store().engine().durableMark() == 12;
      assertThat(world.store().replayBytes() > 20 << 10).isEqualTo(!saved);
      unsaved += saved ? 0 : 1;
      world.store().release();
      world.simulation.kill("n");
      if (room < 6 << 10) {
        world.disk().limitSpace(Long.MAX_VALUE);
      }
      // The failed flush has not used up space.
      assertThat(world.open(_ -> {})).isTrue();
      assertThat(world.content()).isEqualTo(world.contents.getLast());
    }
    assertThat(unsaved).isBetween(5, 50);
  }

  private static void close(StoreWorld world) {
    var closed = new ArrayList<Boolean>();
    world.closeView();
    world.store().close(() -> closed.add(true));
    world.runFor(LONG);
    assertThat(closed).hasSize(1);
  }

  private static long markAfterClose(StoreWorld world, String engine) {
    world.runFor(LONG);
    close(world);
    world.store().release();
    return savedMark(world, engine);
  }

  /// The last commit in the engine after a power failure, without the log.
  private static long savedMark(StoreWorld world, String engine) {
    world.simulation.powerCut("n");
    var env = world.simulation.env("n", world.failures::add);
    var current =
        OpenEngine.open(env, new StoreIdentity.EngineDirectory(engine, 0), new TreeMap<>());
    long mark = current.engine.mark();
    current.engine.close();
    world.simulation.powerCut("n");
    return mark;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash", "jsonfile"})
  void the_engine_makes_no_commit_durable_before_the_log(String engine) {
    var eager = Durability.interval(Duration.ofMillis(1));
    var options = SMALL.withEngine(engine).withDurability(eager);
    var world = new StoreWorld(1, options.withLog(64 << 10, 1 << 20));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    world.env().stallLog(Duration.ofMinutes(1));
    for (int i = 0; i < 100; i++) {
      world.submit(noise("key-" + i, i));
    }
    world.runFor(Duration.ofMillis(10));
    world.store().engine().flush();
    world.runFor(Duration.ofSeconds(50));
    assertThat(world.acknowledged).isEqualTo(100);
    assertThat(savedMark(world, engine)).isZero();

    world.open(_ -> {});
    world.submit(noise("key", 0));
    world.runFor(LONG);
    world.store().engine().flush();
    world.runFor(LONG);
    assertThat(world.store().engine().durableMark()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "skiplist", "jsonfile"})
  void the_log_stays_small_because_the_engine_is_flushed(String engine) {
    var world = new StoreWorld(1, SMALL.withEngine(engine));
    world.open(_ -> {});
    for (int i = 0; i < 400; i++) {
      world.submit(noise("key-" + i % 10, i));
      world.runFor(Duration.ofMillis(5));
    }
    world.runFor(LONG);
    long log =
        world.disk().paths().stream()
            .filter(path -> path.startsWith(StoreLayout.LOG))
            .mapToLong(path -> world.disk().content(path).length)
            .sum();
    assertThat(log).isLessThan(200 << 10);

    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void an_old_segment_is_closed_without_new_writes() {
    var age = Duration.ofMinutes(1);
    var world = new StoreWorld(1, SMALL.withBackup(BackupOptions.DEFAULT.withSegmentAge(age)));
    world.simulation.withoutFaultSites();
    world.open(_ -> {});
    world.submit(put("a", "1"));
    world.runFor(age.minusSeconds(1));
    assertThat(segments(world)).isEqualTo(1);
    world.runFor(Duration.ofSeconds(3));
    assertThat(segments(world)).isEqualTo(2);
    // An empty segment has no age.
    world.runFor(age.multipliedBy(10));
    assertThat(segments(world)).isEqualTo(2);

    world.submit(put("b", "1"));
    world.runFor(age.plusSeconds(3));
    assertThat(segments(world)).isEqualTo(3);
    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  private static long segments(StoreWorld world) {
    return world.disk().paths().stream().filter(path -> path.endsWith(".seg")).count();
  }

  @Test
  void a_segment_age_out_of_range_is_rejected() {
    for (var age : List.of(Duration.ZERO, Duration.ofMillis(9), Duration.ofDays(366))) {
      assertThatThrownBy(() -> BackupOptions.DEFAULT.withSegmentAge(age))
          .isInstanceOf(ConcordException.class)
          .hasMessageContaining("segment-age is 10 ms to 365 days, not " + age);
    }
  }

  @Test
  void a_batch_that_is_too_large_is_rejected_and_the_next_one_written() {
    var world = new StoreWorld(1, SMALL);
    world.open(_ -> {});
    var outcomes = new ArrayList<Outcome>();
    world.submit(put("a", "x".repeat(9 << 10)), ValidationSet.NONE, outcomes::add);
    world.submit(put("b", "1"), ValidationSet.NONE, outcomes::add);
    world.runFor(LONG);

    assertThat(outcomes.get(0))
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            refused -> assertThat(refused.error().code()).isEqualTo(ErrorCode.REQUEST_TOO_LARGE));
    assertThat(outcomes.get(1)).isEqualTo(new Outcome.Done(1));
  }

  @Test
  void a_batch_that_the_engine_rejects_is_not_in_the_log() {
    var options = SMALL.withEngine("jsonfile").withSetting("max-bytes", "4 KiB");
    var world = new StoreWorld(1, options);
    world.open(_ -> {});
    var outcomes = new ArrayList<Outcome>();
    world.submit(put("large", "x".repeat(5000)), ValidationSet.NONE, outcomes::add);
    world.submit(put("small", "1"));
    world.runFor(LONG);
    assertThat(outcomes).singleElement().isInstanceOf(Outcome.Rejected.class);

    world.simulation.powerCut("n");
    world.open(_ -> {});
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void a_store_is_not_opened_by_another_engine() {
    var world = new StoreWorld(1, SMALL.withEngine("hash"));
    world.open(_ -> {});
    world.simulation.kill("n");

    assertThatThrownBy(() ->
            Store.open(
                world.simulation.env("n"), StoreConfigs.of(SMALL.withEngine("array")), null, world))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("'hash', not 'array'");
  }

  @Test
  void the_file_that_names_the_engine_has_the_bytes_of_the_format() {
    var world = new StoreWorld(1, SMALL.withEngine("hash"));
    world.open(_ -> {});
    assertThat(HexFormat.of().formatHex(world.disk().content(StoreIdentity.NAME)))
        .matches(
            "434b4442" + "00000003" + "[0-9a-f]{16}" + "0468617368" + "0000000000" + "[0-9a-f]{8}");

    world.simulation.kill("n");
    world.disk().flipBit(StoreIdentity.NAME, 10, 3);
    assertThatThrownBy(() ->
            Store.open(
                world.simulation.env("n"), StoreConfigs.of(SMALL.withEngine("hash")), null, world))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining(StoreIdentity.NAME);
  }

  @Test
  void a_file_of_the_version_before_is_read_and_gets_an_id() {
    var world = new StoreWorld(1, SMALL.withEngine("hash"));
    world.open(_ -> {});
    world.simulation.kill("n");
    var env = world.simulation.env("n");
    var old = new ChecksummedFile(0x434B4442, 2, "store");
    old.write(
        new FileSystemDirectory(env.files(), ""),
        StoreIdentity.NAME,
        old.begin().text("hash").u32(0).flag(false));
    assertThat(StoreIdentity.read(env.files(), StoreIdentity.NAME).id()).isZero();

    assertThat(world.open(_ -> {})).isTrue();
    var identity = StoreIdentity.read(world.folder("").files(), StoreIdentity.NAME);
    assertThat(identity.id()).isPositive();
    assertThat(identity.current()).isEqualTo(new StoreIdentity.EngineDirectory("hash", 0));
  }

  @Test
  void a_store_without_its_engine_does_not_open() {
    var world = new StoreWorld(1, SMALL.withEngine("hash"));
    world.open(_ -> {});
    for (int i = 0; i < 400; i++) {
      world.submit(noise("key-" + i, i));
      world.runFor(Duration.ofMillis(5));
    }
    world.simulation.kill("n");
    var env = world.simulation.env("n");
    env.files().delete(StoreLayout.ENGINE + "/pairs");

    assertThatThrownBy(
            () -> Store.open(env, StoreConfigs.of(SMALL.withEngine("hash")), null, world))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("the log continues with commit");
  }

  @Test
  void a_checkpoint_is_a_store_with_every_acknowledged_write() {
    for (var engine : new String[] {"lsm", "array", "jsonfile"}) {
      var world = new StoreWorld(1, SMALL.withEngine(engine));
      world.open(_ -> {});
      world.submit(put("a", "1"));
      world.runFor(LONG);
      for (int i = 0; i < 2; i++) {
        var done = new ArrayList<Boolean>();
        world
            .store()
            .checkpoint(
                () -> done.add(true),
                refusal -> {
                  throw new AssertionError(refusal);
                });
        world.runFor(LONG);
        assertThat(done).containsExactly(true);
      }
      assertThat(world.disk().paths()).contains(CheckpointJob.DIRECTORY + "/" + StoreIdentity.NAME);
    }
  }

  /// An incompressible batch.
  private static WriteBatch noise(String key, int seed) {
    var value = new byte[2000];
    new SplittableRandom(seed).nextBytes(value);
    return new WriteBatch().put(Bytes.of(key), Bytes.wrap(value));
  }

  private static WriteBatch put(String key, String value) {
    return new WriteBatch().put(Bytes.of(key), Bytes.of(value));
  }
}
