package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.cipher.KeyUsage;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.real.RealEnv;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("heavy")
class EncryptedStoreTest {
  private static final String OLD = "old " + "1f".repeat(32);
  private static final String NEW = "new " + "2e".repeat(32);

  @TempDir Path directory;

  private static void fill(ConcordDb db, String word) {
    for (int i = 0; i < 500; i += 50) {
      // Each batch waits for the disk once.
      var batch = new WriteBatch();
      for (int j = i; j < i + 50; j++) {
        batch.put(Bytes.of("hidden-key-" + word + j), Bytes.of("hidden-value-" + word + j));
      }
      db.write(batch);
    }
    db.flush();
  }

  private void use(String... lines) {
    Encryption.use(directory, EncryptionKeys.parse(String.join("\n", lines), "the test"));
  }

  /// The files that contain a part of a key or value. An open store renames files meanwhile.
  private List<Path> revealing() throws IOException {
    for (int attempts = 1; ; attempts++) {
      try {
        return search();
      } catch (NoSuchFileException | UncheckedIOException renamed) {
        assertThat(attempts).as("%s", renamed).isLessThan(100);
      }
    }
  }

  private List<Path> search() throws IOException {
    var found = new ArrayList<Path>();
    try (var files = Files.walk(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains("hidden")) {
          found.add(directory.relativize(file));
        }
      }
    }
    return found;
  }

  @Test
  void an_error_does_not_contain_the_command_that_prints_the_keys() {
    for (var command : List.of("echo $((1)) # vault-token", "exit 3 # vault-token")) {
      assertThatThrownBy(() -> Encryption.keysFromCommand(command))
          .hasMessageContaining("encryption key command")
          .hasMessageNotContaining("vault-token");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "jsonfile", "skiplist"})
  void a_store_and_its_backups_contain_no_plain_key_or_value(String engine) throws IOException {
    var options = Options.DEFAULT.withEngine(engine);
    use(OLD);
    var store = directory.resolve("store");
    try (var db = ConcordDb.open(store, options)) {
      fill(db, "a");
      db.backup(directory.resolve("full"), progress -> {});
      fill(db, "b");
      db.backup(directory.resolve("more"), directory.resolve("full"), progress -> {});
      assertThat(revealing()).isEmpty();
    }
    assertThat(revealing()).isEmpty();

    use(OLD, NEW);
    Backups.verify(directory.resolve("more"));
    Backups.restore(directory.resolve("more"), directory.resolve("restored"));
    for (var name : List.of("store", "restored")) {
      try (var db = ConcordDb.open(directory.resolve(name), options)) {
        assertThat(db.get(Bytes.of("hidden-key-b7"))).isEqualTo(Bytes.of("hidden-value-b7"));
        assertThat(db.get(Bytes.of("hidden-key-a7"))).isEqualTo(Bytes.of("hidden-value-a7"));
      }
    }
    assertThat(revealing()).isEmpty();
    assertThat(KeyUsage.of(RealEnv.rawFilesIn(directory.resolve("restored")), ""))
        .containsKey("new");

    var files = (EncryptedFileSystem) RealEnv.filesIn(directory.resolve("restored"));
    var _ = files.renew("", List.of("LOCK"));
    assertThat(KeyUsage.of(RealEnv.rawFilesIn(directory.resolve("restored")), ""))
        .doesNotContainKey("old");
    use(NEW);
    try (var db = ConcordDb.open(directory.resolve("restored"), options)) {
      assertThat(db.get(Bytes.of("hidden-key-b7"))).isEqualTo(Bytes.of("hidden-value-b7"));
    }
    assertThatThrownBy(() -> ConcordDb.open(store, options))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("encrypted with the key old, which is not in the test");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "jsonfile", "skiplist"})
  void a_plain_store_continues_encrypted(String engine) throws IOException {
    var options = Options.DEFAULT.withEngine(engine);
    var store = directory.resolve("store");
    try (var db = ConcordDb.open(store, options)) {
      fill(db, "a");
    }
    assertThat(revealing()).isNotEmpty();
    use(OLD);
    try (var db = ConcordDb.open(store, options)) {
      assertThat(db.get(Bytes.of("hidden-key-a499"))).isEqualTo(Bytes.of("hidden-value-a499"));
      fill(db, "b");
      db.compact();
      fill(db, "c");
      db.compact();
    }
    try (var db = ConcordDb.open(store, options)) {
      assertThat(db.get(Bytes.of("hidden-key-a499"))).isEqualTo(Bytes.of("hidden-value-a499"));
    }
    assertThat(revealing()).isEmpty();
  }

  @ParameterizedTest
  @Timeout(120)
  @ValueSource(strings = {"lsm", "bplustree", "jsonfile", "skiplist"})
  void old_files_are_encrypted_without_any_write(String engine) throws IOException {
    var options = Options.DEFAULT.withEngine(engine);
    var store = directory.resolve("store");
    try (var db = ConcordDb.open(store, options)) {
      fill(db, "a");
      db.compact(_ -> {});
      fill(db, "b");
    }
    use(OLD);
    var raw = RealEnv.rawFilesIn(store);
    try (var db = ConcordDb.open(store, options)) {
      while (KeyUsage.of(raw, "", List.of("LOCK")).containsKey(KeyUsage.PLAIN)) {
        assertThat(db.get(Bytes.of("hidden-key-a499"))).isEqualTo(Bytes.of("hidden-value-a499"));
      }
      assertThat(db.count(KeyRange.ALL)).isEqualTo(1000);
    }
    assertThat(revealing()).isEmpty();
    assertThat(Verification.of(store, null, _ -> {}).isWhole()).isTrue();
  }

  @Test
  void no_copy_is_plaintext_unless_the_program_allows_it(@TempDir Path plain) {
    use(OLD);
    var store = directory.resolve("store");
    var backup = directory.resolve("backup");
    var target = plain.resolve("copy");
    var archived = Options.DEFAULT.withBackup(BackupOptions.DEFAULT.withArchive(target));
    var order = new Salvage.Order(null, new TreeMap<>(), false);
    try (var db = ConcordDb.open(store)) {
      fill(db, "a");
      db.backup(backup, _ -> {});
      expectRefusal(() -> db.backup(target, _ -> {}));
      expectRefusal(() -> db.backup(target, plain.resolve("base"), _ -> {}));
      // A backup is written through its parent, so keys for the directory alone do not apply.
      Encryption.use(plain.resolve("own"), EncryptionKeys.parse(OLD, "the test"));
      expectRefusal(() -> db.backup(plain.resolve("own"), _ -> {}));
    }
    expectRefusal(() -> ConcordDb.open(store, archived));
    expectRefusal(() -> Backups.restore(backup, target));
    expectRefusal(() -> Salvage.run(store, target, order, _ -> {}));
    assertThat(plain).isEmptyDirectory();

    Encryption.allowPlaintext(plain);
    try (var db = ConcordDb.open(store)) {
      db.backup(target, _ -> {});
    }
    assertThat(KeyUsage.of(RealEnv.rawFilesIn(target), "")).containsOnlyKeys(KeyUsage.PLAIN);
  }

  private static void expectRefusal(ThrowingCallable copy) {
    assertThatThrownBy(copy)
        .isInstanceOf(ConcordException.class)
        .hasMessageContainingAll("would be plaintext", "Encryption.allowPlaintext");
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "jsonfile", "skiplist"})
  void a_decrypted_store_opens_without_keys(String engine, @TempDir Path plain) throws IOException {
    var options = Options.DEFAULT.withEngine(engine);
    use(OLD);
    var store = directory.resolve("store");
    try (var db = ConcordDb.open(store, options)) {
      fill(db, "a");
    }
    use(OLD, NEW);
    try (var db = ConcordDb.open(store, options)) {
      fill(db, "b");
    }
    var files = (EncryptedFileSystem) RealEnv.filesIn(store);
    assertThat(files.decrypt("", List.of("LOCK"))).isPositive();
    assertThat(files.decrypt("", List.of("LOCK"))).isZero();
    assertThat(KeyUsage.of(RealEnv.rawFilesIn(store), "")).containsOnlyKeys(KeyUsage.PLAIN);

    Files.move(store, plain.resolve("store"));
    try (var db = ConcordDb.open(plain.resolve("store"), options)) {
      for (var word : List.of("a", "b")) {
        assertThat(db.get(Bytes.of("hidden-key-" + word + 499)))
            .isEqualTo(Bytes.of("hidden-value-" + word + 499));
      }
    }
  }
}
