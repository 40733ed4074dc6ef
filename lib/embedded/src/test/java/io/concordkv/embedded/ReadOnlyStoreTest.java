package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.storage.engine.KeyRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ReadOnlyStoreTest {
  private static final int KEYS = 300;

  @TempDir Path directory;

  static List<String> engines() {
    return List.of("lsm", "bplustree", "hash", "jsonfile");
  }

  private static Bytes key(int number) {
    return Bytes.of("key-%04d".formatted(number));
  }

  /// A part of the data is in the engine's files, and the rest only in the log.
  private static void fill(ConcordDb db) {
    for (int i = 0; i < 2 * KEYS; i++) {
      db.put(key(i), key(i));
      if (i == KEYS / 2) {
        db.compact(_ -> {});
      }
    }
    db.deleteRange(new KeyRange(key(KEYS), null));
    StoredMap.of(db, "map", Codec.LONG, Codec.LONG).set(1L, 2L);
  }

  private static Options options(String engine) {
    return Options.DEFAULT
        .withEngine(engine)
        .withDurability(Durability.written(Duration.ofHours(1)));
  }

  private static void checkContent(ConcordDb db) {
    assertThat(db.count(KeyRange.prefix(Bytes.of("key-")))).isEqualTo(KEYS);
    assertThat(db.getAll(List.of(key(0), key(KEYS - 1), key(KEYS))))
        .containsExactly(key(0), key(KEYS - 1), null);
    assertThat(StoredMap.of(db, "map", Codec.LONG, Codec.LONG)).isEqualTo(Map.of(1L, 2L));
  }

  private static Map<Path, String> files(Path root) throws IOException {
    var found = new TreeMap<Path, String>();
    try (var paths = Files.walk(root)) {
      for (var path : paths.toList()) {
        found.put(path, path.toFile().length() + " " + Files.getLastModifiedTime(path));
      }
    }
    return found;
  }

  @ParameterizedTest
  @MethodSource("engines")
  void stores_and_checkpoints_are_read_without_a_change(String engine) throws IOException {
    var store = directory.resolve("store");
    var checkpoint = directory.resolve("checkpoint");
    try (var db = ConcordDb.open(store, options(engine))) {
      fill(db);
    }
    try (var db = ConcordDb.open(directory.resolve("other"), options(engine))) {
      fill(db);
      db.checkpoint(checkpoint);
    }
    var before = files(directory);
    for (var path : List.of(store, checkpoint)) {
      try (var first = ConcordDb.openReadOnly(path);
          var second = ConcordDb.openReadOnly(path)) {
        checkContent(first);
        checkContent(second);
        assertThatThrownBy(() -> ConcordDb.open(path))
            .isInstanceOfSatisfying(
                FileException.class,
                e -> assertThat(e.kind()).isEqualTo(FileException.Kind.LOCKED));
      }
    }
    assertThat(files(directory)).isEqualTo(before);
  }

  @Test
  void an_encrypted_store_is_read() {
    Encryption.use(
        directory, EncryptionKeys.parse(EncryptionKey.of("one", new byte[32]).line(), "the test"));
    try (var db = ConcordDb.open(directory.resolve("store"), options("lsm"))) {
      fill(db);
      db.checkpoint(directory.resolve("checkpoint"));
    }
    for (var name : List.of("store", "checkpoint")) {
      try (var db = ConcordDb.openReadOnly(directory.resolve(name))) {
        checkContent(db);
      }
    }
  }

  @Test
  void every_change_is_refused() {
    var store = directory.resolve("store");
    ConcordDb.open(store).close();
    try (var db = ConcordDb.openReadOnly(store)) {
      List<ThrowingCallable> changes =
          List.of(
              () -> db.put(key(1), key(1)),
              () -> db.deleteRange(KeyRange.ALL),
              () -> db.update(key(1), _ -> key(1)),
              () -> StoredMap.of(db, "map", Codec.LONG, Codec.LONG).put(1L, 1L),
              db::compact,
              () -> db.compact(_ -> {}),
              () -> db.checkpoint(directory.resolve("checkpoint")),
              () -> db.backup(directory.resolve("backup"), _ -> {}),
              () -> db.migrate("hash", Map.of(), _ -> {}));
      for (var change : changes) {
        assertThatThrownBy(change)
            .isInstanceOf(UnsupportedOperationException.class)
            .hasMessageContaining("read-only");
      }
      db.flush();
      assertThat(db.count(KeyRange.ALL)).isZero();
    }
  }

  @Test
  void a_missing_or_open_store_is_refused() {
    var store = directory.resolve("store");
    for (var missing : List.of(directory, store)) {
      assertThatThrownBy(() -> ConcordDb.openReadOnly(missing))
          .isInstanceOfSatisfying(
              FileException.class,
              e -> assertThat(e.kind()).isEqualTo(FileException.Kind.NOT_FOUND));
    }
    assertThat(directory).isEmptyDirectory();
    try (var _ = ConcordDb.open(store)) {
      assertThatThrownBy(() -> ConcordDb.openReadOnly(store))
          .isInstanceOfSatisfying(
              FileException.class, e -> assertThat(e.kind()).isEqualTo(FileException.Kind.LOCKED));
    }
  }

  @Test
  void a_log_that_exceeds_the_memory_limit_is_refused() {
    try (var db = ConcordDb.open(directory)) {
      db.put(key(1), Bytes.wrap(new byte[2 << 20]));
    }
    assertThatThrownBy(
            () -> ConcordDb.openReadOnly(directory, Options.DEFAULT.withMemoryLimit(1 << 20)))
        .isInstanceOf(ConcordException.class)
        .hasMessageContainingAll("withMemoryLimit", "compact(progress)");
    try (var db = ConcordDb.open(directory)) {
      db.compact(_ -> {});
    }
    try (var db = ConcordDb.openReadOnly(directory, Options.DEFAULT.withMemoryLimit(1 << 20))) {
      assertThat(db.get(key(1))).isEqualTo(Bytes.wrap(new byte[2 << 20]));
    }
  }

  @Test
  void a_lock_file_that_cannot_be_created_fails_the_call() throws IOException {
    ConcordDb.open(directory).close();
    var lock = directory.resolve("LOCK");
    Files.delete(lock);
    Files.createSymbolicLink(lock, directory.resolve("missing/LOCK"));
    assertThatThrownBy(() -> ConcordDb.openReadOnly(directory).close())
        .isInstanceOf(FileException.class)
        .hasMessageContaining("cannot create " + lock);

    Files.delete(lock);
    try (var _ = ConcordDb.openReadOnly(directory)) {
      assertThatThrownBy(() -> ConcordDb.open(directory)).hasMessageContaining("open already");
    }
  }
}
