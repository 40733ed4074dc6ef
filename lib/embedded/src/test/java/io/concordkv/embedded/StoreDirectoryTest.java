package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.store.CheckpointJob;
import io.concordkv.embedded.store.StoreRemoval;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.KeyRange;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// How a store uses directories of the operating system.
final class StoreDirectoryTest {
  @TempDir Path directory;

  static List<String> engines() {
    return Engines.installed().names();
  }

  private Path store() {
    return directory.resolve("store");
  }

  private ConcordDb open() {
    return ConcordDb.open(store(), Options.DEFAULT);
  }

  private static List<String> names(Path directory) throws IOException {
    try (var names = Files.list(directory)) {
      return names.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void destroying_a_store_removes_only_its_own_files(String engine) throws IOException {
    var archive = BackupOptions.DEFAULT.withArchive(directory.resolve("archive"));
    var options = Options.DEFAULT.withEngine(engine).withBackup(archive);
    try (var db = ConcordDb.open(store(), options)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.flush();
      assertThatThrownBy(() -> ConcordDb.destroy(store()))
          .isInstanceOf(FileException.class)
          .hasMessageContaining(store() + ": it is open already, here or in another process");
      assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
    }
    Files.writeString(store().resolve("notes"), "mine");
    ConcordDb.destroy(store());
    assertThat(names(store())).containsExactly("notes");
    assertThat(names(directory)).containsExactly("archive", "store");
    assertThatThrownBy(() -> ConcordDb.destroy(store()))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("there is no store in");
    assertThat(names(store())).containsExactly("notes");

    Files.delete(store().resolve("notes"));
    open().close();
    ConcordDb.destroy(store());
    assertThat(store()).doesNotExist();
  }

  @Test
  void a_store_opens_with_its_own_engine_unless_another_one_is_required() {
    var store = directory.resolve("own");
    ConcordDb.open(store, Options.DEFAULT.withEngine("bplustree")).close();
    ConcordDb.open(store, Options.DEFAULT.withSetting("cache-bytes", "16 MiB")).close();
    assertThat(Backups.engineOf(store)).isEqualTo("bplustree");
    assertThatThrownBy(
            () -> ConcordDb.open(store, Options.DEFAULT.withEngine("lsm").withAttempts(1)))
        .hasMessageContaining("'bplustree', not 'lsm'");
  }

  @Test
  void an_interrupted_removal_leaves_no_store_and_can_be_finished() throws IOException {
    try (var db = open()) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.migrate("bplustree", Map.of(), _ -> {});
    }
    Files.move(store().resolve("STORE"), store().resolve(StoreRemoval.REMOVED_NAME));
    assertThatThrownBy(this::open).isInstanceOf(CorruptionError.class);
    ConcordDb.destroy(store());
    assertThat(store()).doesNotExist();
  }

  @Test
  void a_checkpoint_that_cannot_be_moved_to_its_target_is_removed() throws IOException {
    try (var db = open()) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      assertThatThrownBy(() -> db.checkpoint(directory.resolve("nowhere/copy")))
          .isInstanceOf(FileException.class)
          .hasMessageContaining("cannot move a checkpoint to");
      assertThat(names(store())).doesNotContain(CheckpointJob.DIRECTORY);
      db.checkpoint(directory.resolve("copy"));
    }
    try (var copy = ConcordDb.open(directory.resolve("copy"), Options.DEFAULT)) {
      assertThat(copy.count(KeyRange.ALL)).isEqualTo(1);
    }
  }

  @Test
  void a_restore_that_fails_leaves_nothing() throws IOException {
    var backup = directory.resolve("backups/one");
    try (var db = open()) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.backup(backup, _ -> {});
    }
    var target = directory.resolve("restored");
    assertThatThrownBy(() -> Backups.restore(backup, target, null, Until.commit(7), _ -> {}))
        .isInstanceOf(ConcordException.class);
    assertThat(names(directory)).containsExactly("backups", "store");
    Backups.restore(backup, target);
    assertThatThrownBy(() -> Backups.restore(backup, target))
        .hasMessage("cannot restore to " + target + ": it already exists");
  }

  @Test
  void a_restore_reports_the_time_of_its_content_and_whether_it_is_the_end() {
    var archive = directory.resolve("archive");
    var backup = directory.resolve("backups/one");
    var options =
        Options.DEFAULT.withBackup(
            BackupOptions.DEFAULT.withArchive(archive).withSegmentAge(Duration.ofMillis(10)));
    Instant between;
    try (var db = ConcordDb.open(store(), options)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.backup(backup, _ -> {});
      db.put(Bytes.of("b"), Bytes.of("2"));
      between = Instant.now();
      while (Instant.now().toEpochMilli() <= between.toEpochMilli()) {
        Thread.onSpinWait();
      }
      db.put(Bytes.of("c"), Bytes.of("3"));
      while (db.archiveState().orElseThrow().commit() < 3) {
        Thread.onSpinWait();
      }
    }
    var late = Instant.now().plusSeconds(60);
    var cut =
        Backups.restore(backup, directory.resolve("1"), archive, Until.time(between), _ -> {});
    assertThat(cut.commit()).isEqualTo(2);
    assertThat(cut.time()).isBeforeOrEqualTo(between).isAfter(between.minusSeconds(60));
    assertThat(cut.atEnd()).isFalse();
    var all = Backups.restore(backup, directory.resolve("2"), archive, Until.time(late), _ -> {});
    assertThat(all.commit()).isEqualTo(3);
    assertThat(all.time()).isBetween(between, late);
    assertThat(all.atEnd()).isTrue();
  }

  /// With read permission only, as on a read-only file system.
  @Test
  void a_store_is_checked_under_a_lock_that_readers_share() throws IOException {
    open().close();
    var lock = store().resolve("LOCK");
    try (var reader = FileChannel.open(lock, StandardOpenOption.READ);
        var _ = DirectoryLock.forReading(store())) {
      assertThat(reader.isOpen()).isTrue();
    }
    assertThat(Verification.of(store(), null, _ -> {}).isWhole()).isTrue();
    try (var _ = open()) {
      assertThatThrownBy(() -> Verification.of(store(), null, _ -> {}))
          .isInstanceOf(FileException.class)
          .hasMessage(
              "cannot use the store in "
                  + store()
                  + ": it is open already, here or in another process");
    }
    assertThatThrownBy(() -> Verification.of(directory.resolve("none"), null, _ -> {}))
        .hasMessage("cannot look into " + directory.resolve("none") + ": it does not exist");
  }
}
