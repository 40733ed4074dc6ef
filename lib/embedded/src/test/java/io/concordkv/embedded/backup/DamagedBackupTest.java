package io.concordkv.embedded.backup;

import static io.concordkv.embedded.backup.BackupTest.ARCHIVED;
import static io.concordkv.embedded.backup.BackupTest.LONG;
import static io.concordkv.embedded.backup.BackupTest.SEPARATED;
import static io.concordkv.embedded.backup.BackupTest.SMALL;
import static io.concordkv.embedded.backup.BackupTest.backup;
import static io.concordkv.embedded.backup.BackupTest.opened;
import static io.concordkv.embedded.backup.BackupTest.verify;
import static io.concordkv.embedded.backup.BackupTest.write;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.StoreWorld;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A damaged store is not backed up, and a backup of damage does not pass verification.
final class DamagedBackupTest {
  @Test
  void a_damaged_store_is_not_backed_up() {
    for (var options : List.of(SMALL, SEPARATED)) {
      var undamaged = withTwoBackups(options);
      backup(undamaged, "last");
      verify(undamaged, "last");
      for (var path : withTwoBackups(options).disk().paths()) {
        if (path.startsWith("engine/") && path.matches(".*[.](sst|values)")) {
          var world = withTwoBackups(options);
          world.disk().flipBit(path, world.disk().content(path).length / 2, 2);
          assertThatThrownBy(() -> backup(world, "bad"))
              .as(path)
              .isInstanceOf(CorruptionError.class)
              .hasMessageContaining("so there is no backup of it")
              .hasMessageContaining(path.substring(path.lastIndexOf('/') + 1));
        }
      }
    }
  }

  private static StoreWorld withTwoBackups(Options options) {
    var world = opened(options);
    write(world, 20);
    backup(world, "full");
    write(world, 3);
    backup(world, "next", "full");
    return world;
  }

  @Test
  void a_damaged_archive_is_not_backed_up() {
    var world = opened(SMALL.withEngine("bplustree").withBackup(ARCHIVED));
    backup(world, "full");
    write(world, 60);
    world.runFor(LONG);
    var archive = LogArchive.of(world.folder("archive"));
    var path = "archive/" + archive.segments().getFirst().name();
    world.disk().flipBit(path, 100, 2);
    assertThatThrownBy(() -> world.backup("next", "full"))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("its checksum is wrong");
  }

  /// Older versions copied damage without a check.
  @Test
  void a_backup_that_is_an_exact_copy_of_damage_is_not_verified() {
    for (var options :
        List.of(SMALL, SEPARATED, SMALL.withEngine("bplustree"), SMALL.withEngine("hash"))) {
      var world = opened(options);
      write(world, 20);
      backup(world, "full");
      var made = world.folder(StoreWorld.BACKUPS).child("full");
      var files = made.child(BackupManifest.FILES);
      var manifest = BackupManifest.read(world.folder(StoreWorld.BACKUPS), "full");
      var largest =
          manifest.files().stream()
              .max(Comparator.comparingLong(BackupManifest.FileEntry::length))
              .orElseThrow();
      verify(world, "full");
      world.disk().flipBit(files.pathOf(largest.name()), (int) largest.length() / 2, 2);
      var stored = new ArrayList<BackupManifest.FileEntry>();
      for (var file : manifest.files()) {
        var read = new FileCopier(_ -> {}).digest(files, file.name());
        stored.add(new BackupManifest.FileEntry(file.name(), read.length(), read.digest(), true));
      }
      new BackupManifest(
              manifest.id(),
              manifest.store(),
              manifest.kind(),
              null,
              manifest.engine(),
              manifest.settings(),
              manifest.from(),
              manifest.to(),
              manifest.time(),
              stored)
          .write(made);
      assertThatThrownBy(() -> verify(world, "full"))
          .isInstanceOf(CorruptionError.class)
          .hasMessageContaining("it is an exact copy of a damaged store")
          .hasMessageContaining(largest.name());
    }
  }
}
