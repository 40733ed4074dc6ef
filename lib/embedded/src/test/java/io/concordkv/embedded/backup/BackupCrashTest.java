package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.StoreWorld;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Archiving, a backup and a restore, interrupted at each of their file operations.
@Tag("scaled")
@Tag("heavy")
final class BackupCrashTest {
  private static final Options SMALL =
      Options.DEFAULT
          .withLog(64 << 10, 16 << 10)
          .withBatchBytes(8 << 10)
          .withBackup(
              BackupOptions.DEFAULT
                  .withArchive(Path.of("archive"))
                  .withSegmentAge(Duration.ofMillis(50)));

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"lsm", "hash"})
  void a_power_cut_at_any_file_operation_leaves_a_whole_archive(String engine) {
    int operations =
        dieEverywhere(
            engine,
            SimDisk::powerCutAtOperation,
            world -> write(world, 30),
            world -> {
              world.runFor(Duration.ofSeconds(5));
              write(world, 1);
              world.runFor(Duration.ofSeconds(5));
              check(world, "full", true);
            });
    assertThat(operations).isGreaterThan(60);
  }

  /// The log is trimmed up to the last segment in the archive, so the name of that must be durable.
  @Tag("long")
  @Test
  void a_kill_and_then_a_power_cut_leave_a_whole_archive() {
    int operations =
        dieEverywhere(
            "lsm",
            SimDisk::killAtOperation,
            world -> write(world, 30),
            world -> {
              world.after(Duration.ZERO, () -> world.store().engine().flush());
              world.runFor(Duration.ofMillis(200));
              world.simulation.powerCut("n");
              reopen(world);
              write(world, 1);
              world.runFor(Duration.ofSeconds(5));
              check(world, "full", true);
            });
    assertThat(operations).isGreaterThan(60);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash"})
  void a_power_cut_at_any_file_operation_of_a_backup_leaves_a_whole_one_or_none(String engine) {
    assertThat(backupDies(engine, SimDisk::powerCutAtOperation)).isGreaterThan(20);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"lsm", "hash"})
  void a_kill_at_any_file_operation_of_a_backup_leaves_a_whole_one_or_none(String engine) {
    assertThat(backupDies(engine, SimDisk::killAtOperation)).isGreaterThan(20);
  }

  private static int backupDies(String engine, BiConsumer<SimDisk, Long> death) {
    return dieEverywhere(
        engine,
        death,
        world -> {
          var _ = world.backup("next", "full");
        },
        world -> {
          if (world.folder(StoreWorld.BACKUPS).child("next").contains(BackupManifest.NAME)) {
            check(world, "next", false);
          } else {
            // The remains of the first attempt do not prevent another one.
            assertThat(world.backup("next", "full")).isNotNull();
            check(world, "next", false);
          }
        });
  }

  static LongStream draws() {
    return LongStream.range(0, Repetitions.of(1, 6)).map(i -> i * 1000);
  }

  /// The archive must not be pruned for a backup without a durable name.
  @ParameterizedTest
  @MethodSource("draws")
  void segments_pruned_after_a_backup_are_not_needed_after_a_power_cut(long draws) {
    int operations =
        dieEverywhere(
            draws,
            "hash",
            SimDisk::killAtOperation,
            world -> {
              var _ = world.backup("next", "full");
            },
            world -> {
              var backups = world.folder(StoreWorld.BACKUPS);
              var last = backups.child("next").contains(BackupManifest.NAME) ? "next" : "full";
              world.runFor(Duration.ofSeconds(5));
              BackupManifest.prune(LogArchive.of(world.folder("archive")), backups, last);
              world.simulation.powerCut("n");
              reopen(world);
              write(world, 1);
              world.runFor(Duration.ofSeconds(5));
              check(world, last, true);
            });
    assertThat(operations).isGreaterThan(20);
  }

  /// Returns the number of file operations.
  private static int dieEverywhere(
      String engine,
      BiConsumer<SimDisk, Long> death,
      Consumer<StoreWorld> work,
      Consumer<StoreWorld> check) {
    return dieEverywhere(0, engine, death, work, check);
  }

  /// Other values of `draws` lose other data in the power failures.
  private static int dieEverywhere(
      long draws,
      String engine,
      BiConsumer<SimDisk, Long> death,
      Consumer<StoreWorld> work,
      Consumer<StoreWorld> check) {
    for (int operation = 1; ; operation++) {
      var world = new StoreWorld(draws + operation, SMALL.withEngine(engine));
      try {
        assertThat(world.open(_ -> {})).isTrue();
        write(world, 10);
        assertThat(world.backup("full", null)).isNotNull();
        write(world, 10);
        death.accept(world.disk(), (long) operation);
        work.accept(world);
        boolean died = !world.alive();
        world.disk().spare();
        reopen(world);
        check(world, "full", false);
        check.accept(world);
        if (!died) {
          return operation;
        }
      } catch (Throwable failure) {
        throw new AssertionError("after the end at operation " + operation, failure);
      }
    }
  }

  private static void reopen(StoreWorld world) {
    long acknowledged = world.acknowledged;
    world.simulation.kill("n");
    assertThat(world.failures).isEmpty();
    assertThat(world.open(_ -> {})).isTrue();
    assertThat(world.published).isGreaterThanOrEqualTo(acknowledged);
    world.contents.subList((int) world.published + 1, world.contents.size()).clear();
    world.acknowledged = world.published;
  }

  private static void check(StoreWorld world, String backup, boolean withArchive) {
    var restored = world.restored(backup, withArchive, RestoreTarget.LATEST);
    assertThat(restored.content()).isEqualTo(world.contents.get((int) restored.published));
    if (withArchive) {
      assertThat(restored.published).isEqualTo(world.published);
    } else {
      var manifest = BackupManifest.read(world.folder(StoreWorld.BACKUPS), backup);
      assertThat(restored.published).isGreaterThanOrEqualTo(manifest.to());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "hash", "jsonfile"})
  void a_power_cut_at_any_file_operation_of_a_restore_leaves_a_whole_store_or_none(String engine) {
    assertThat(restoreDies(engine, SimDisk::powerCutAtOperation)).isGreaterThan(15);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"lsm", "hash"})
  void a_kill_at_any_file_operation_of_a_restore_leaves_a_whole_store_or_none(String engine) {
    assertThat(restoreDies(engine, SimDisk::killAtOperation)).isGreaterThan(15);
  }

  private static int restoreDies(String engine, BiConsumer<SimDisk, Long> death) {
    var world = new StoreWorld(3, SMALL.withEngine(engine));
    assertThat(world.open(_ -> {})).isTrue();
    write(world, 10);
    assertThat(world.backup("full", null)).isNotNull();
    write(world, 10);
    assertThat(world.backup("next", "full")).isNotNull();
    write(world, 20);
    world.runFor(Duration.ofSeconds(5));
    long commit = world.published - 5;
    var archive = LogArchive.of(world.folder("archive"));
    for (int operation = 1; ; operation++) {
      long at = operation;
      var target =
          new StoreWorld(operation, SMALL.withEngine(engine).withBackup(BackupOptions.DEFAULT));
      try {
        var restored = restore(world, archive, commit, target, disk -> death.accept(disk, at));
        boolean died = restored == null;
        target.disk().spare();
        boolean left = died && target.disk().paths().contains(StoreIdentity.NAME);
        if (!left && died) {
          // The remains of the first attempt do not prevent another one.
          restored = restore(world, archive, commit, target, _ -> {});
          assertThat(restored).isNotNull();
        }
        if (!left) { // after an interruption, the last name may not be durable yet
          target.simulation.powerCut("n");
        }
        assertThat(target.open(_ -> {})).isTrue();
        assertThat(target.published).isEqualTo(commit);
        assertThat(target.content()).isEqualTo(world.contents.get((int) commit));
        if (!died) {
          return operation;
        }
      } catch (Throwable failure) {
        throw new AssertionError("after the end at operation " + operation, failure);
      }
    }
  }

  private static @Nullable RestoreResult restore(
      StoreWorld world,
      LogArchive archive,
      long commit,
      StoreWorld target,
      Consumer<SimDisk> plan) {
    var restore =
        new RestoreJob(
            world.folder(StoreWorld.BACKUPS),
            "next",
            archive,
            RestoreTarget.commit(commit),
            (_, _) -> {});
    return target.restore(restore, plan);
  }

  private static void write(StoreWorld world, int commits) {
    for (int i = 0; i < commits && world.alive(); i++) {
      int number = world.contents.size();
      world.submit(
          new WriteBatch()
              .put(Bytes.of("key-" + number % 7), Bytes.of(("value-" + number).repeat(number % 50)))
              .delete(Bytes.of("key-" + number % 5)));
      world.runFor(Duration.ofMillis(20));
    }
  }
}
