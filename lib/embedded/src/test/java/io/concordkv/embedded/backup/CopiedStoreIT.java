package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.BackupInfo;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Until;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A store and a copy of its directory give the same numbers to different commits. Each test starts
/// with the key `a` in the store, in its copy, and in the backup `full`.
final class CopiedStoreIT {
  private static final Options PLAIN =
      Options.DEFAULT.withEngine("hash").withLog(1 << 20, 64 << 10);
  private static final String FORKED = "another copy of this store";
  private static final String JOINED = "different copies of the store";

  @TempDir Path root;

  @BeforeEach
  void copyStore() throws IOException {
    try (var db = open("store", "archive")) {
      put(db, "a");
      backup(db, "full", null);
    }
    copy("store", "copy", "");
  }

  @Test
  void a_reverted_store_is_refused_by_its_archive_and_continues_with_another_one() {
    archive("store", "archive", "lost0", "lost1");

    assertThatThrownBy(() -> open("copy", "archive"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining(FORKED)
        .hasMessageContaining("archive to another directory and make a full backup");

    archive("copy", "other", "new0");
    archive("store", "archive", "lost2");
    assertThat(restore("full", "archive")).containsExactly("a", "lost0", "lost1", "lost2");
  }

  @Test
  void a_copy_with_more_commits_than_the_archive_is_refused() {
    archive("store", "archive", "lost0");
    try (var db = ConcordDb.open(root.resolve("copy"), PLAIN)) {
      put(db, "new0", "new1");
    }
    assertThatThrownBy(() -> open("copy", "archive")).hasMessageContaining(FORKED);
  }

  @Test
  void a_copy_of_an_open_store_is_refused_even_by_a_pruned_archive() throws IOException {
    try (var db = open("store", "archive")) {
      put(db, "b");
      copy("store", "hot", "");
      put(db, "c");
      backup(db, "next", "full");
    }
    assertThat(Backups.prune(root.resolve("archive"), root.resolve("next"))).isPositive();
    assertThatThrownBy(() -> open("hot", "archive")).hasMessageContaining(FORKED);
  }

  @Test
  void a_clone_is_refused_while_the_owner_is_open() {
    try (var db = open("store", "archive")) {
      assertThatThrownBy(() -> open("copy", "archive"))
          .isInstanceOf(ConcordException.class)
          .hasMessageContaining("another open store");
      put(db, "b");
      backup(db, "next", "full");
    }
    assertThat(restore("full", "archive")).containsExactly("a", "b");
  }

  /// Without the lock file, the archive is like one on a file system without locks.
  @Test
  void the_second_of_two_open_writers_stops_archiving() throws IOException {
    try (var owner = open("store", "archive")) {
      Files.delete(root.resolve("archive/ARCHIVE.lock"));
      Files.createSymbolicLink(root.resolve("archive/ARCHIVE.lock"), root.resolve("no/locks"));
      try (var clone = open("copy", "archive")) {
        put(owner, "b");
        backup(owner, "next", "full");
        assertThatThrownBy(() -> backup(clone, "idle", "full")).hasMessageContaining(FORKED);
        put(clone, "x", "y");
        assertThatThrownBy(() -> backup(clone, "busy", "full")).hasMessageContaining(FORKED);
        assertThat(clone.archiveState().orElseThrow().failure().orElseThrow()).contains(FORKED);
      }
      put(owner, "c");
      backup(owner, "last", "next");
    }
    assertThat(restore("full", "archive")).containsExactly("a", "b", "c");
  }

  @Test
  void a_backup_of_one_copy_is_not_continued_with_the_log_of_the_other() {
    try (var db = ConcordDb.open(root.resolve("store"), PLAIN)) {
      put(db, "lost0");
      backup(db, "lost", null);
    }
    archive("copy", "archive", "new0", "new1");

    assertThatThrownBy(() -> restore("lost", "archive")).hasMessageContaining(JOINED);
    assertThat(restore("lost", null)).containsExactly("a", "lost0");
    assertThat(restore("full", "archive")).containsExactly("a", "new0", "new1");

    try (var db = open("copy", "archive")) {
      assertThat(backup(db, "next", "lost").kind()).isEqualTo(BackupInfo.Kind.FILES);
    }
    Backups.verify(root.resolve("next"));
    assertThat(restore("next", null)).containsExactly("a", "new0", "new1");
  }

  /// Earlier releases let both copies write to one archive, and recorded no history.
  @Test
  void segments_of_two_copies_in_one_directory_are_not_joined() throws IOException {
    archive("store", "archive", "lost0", "lost1");
    archive("copy", "other", "new0", "new1", "new2");
    copy("other", "archive", ".log");
    Files.deleteIfExists(root.resolve("archive/ARCHIVE.history"));
    assertThatThrownBy(() -> restore("full", "archive")).hasMessageContaining(JOINED);

    copy("other", "store-next/files", ".log");
    assertThatThrownBy(() -> Backups.verify(root.resolve("store-next")))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining(JOINED);
  }

  @Test
  void an_incremental_backup_after_a_migration_has_the_files_of_the_new_engine() {
    try (var db = open("store", "archive")) {
      db.migrate("bplustree", Map.of(), _ -> {});
      put(db, "b");
      var moved = backup(db, "moved", "full");
      assertThat(moved.kind()).isEqualTo(BackupInfo.Kind.FILES);
      assertThat(moved.engine()).isEqualTo("bplustree");
      assertThat(backup(db, "next", "moved").kind()).isEqualTo(BackupInfo.Kind.LOG);

      // The log between two migrations may exceed the limits of the first engine.
      db.migrate("hash", Map.of(), _ -> {});
      assertThat(backup(db, "back", "full").kind()).isEqualTo(BackupInfo.Kind.FILES);
    }
    assertThat(restore("next", null)).containsExactly("a", "b");
    assertThat(restore("back", null)).containsExactly("a", "b");
  }

  private ConcordDb open(String store, String archive) {
    return ConcordDb.open(
        root.resolve(store),
        PLAIN.withBackup(BackupOptions.DEFAULT.withArchive(root.resolve(archive))));
  }

  /// Puts the keys. The incremental backup `STORE-next` brings them to the archive.
  private void archive(String store, String archive, String... keys) {
    try (var db = open(store, archive)) {
      put(db, keys);
      var name = store + "-next";
      backup(db, Files.exists(root.resolve(name)) ? name + "2" : name, "full");
    }
  }

  private static void put(ConcordDb db, String... keys) {
    for (var key : keys) {
      db.put(Bytes.of(key), Bytes.of(key));
    }
  }

  private BackupInfo backup(ConcordDb db, String name, @Nullable String base) {
    return base == null
        ? db.backup(root.resolve(name), _ -> {})
        : db.backup(root.resolve(name), root.resolve(base), _ -> {});
  }

  private List<String> restore(String backup, @Nullable String archive) {
    var target = root.resolve("restored-" + backup);
    var restored =
        Backups.restore(
            root.resolve(backup),
            target,
            archive == null ? null : root.resolve(archive),
            Until.NEWEST,
            _ -> {});
    var keys = new ArrayList<String>();
    try (var db = ConcordDb.open(target, PLAIN.withEngine(restored.engine()));
        var cursor = db.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        keys.add(cursor.key().toString());
      }
    }
    return keys;
  }

  private void copy(String from, String to, String suffix) throws IOException {
    try (var paths = Files.walk(root.resolve(from))) {
      for (var path : paths.toList()) {
        var target = root.resolve(to).resolve(root.resolve(from).relativize(path));
        if (Files.isDirectory(path)) {
          Files.createDirectories(target);
        } else if (path.toString().endsWith(suffix) && !path.endsWith("LOCK")) {
          Files.copy(path, target, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }
}
