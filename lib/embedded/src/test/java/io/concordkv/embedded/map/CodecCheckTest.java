package io.concordkv.embedded.map;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Until;
import io.concordkv.embedded.Verification;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.KeyRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("heavy")
final class CodecCheckTest {
  private static final Options OPTIONS =
      Options.DEFAULT
          .withEngine("redblack")
          .withDurability(Durability.interval(Duration.ofHours(1)));

  @TempDir Path directory;

  static List<String> engines() {
    return Engines.installed().names();
  }

  private Path at(String name) {
    return directory.resolve(name);
  }

  private ConcordDb open() {
    return ConcordDb.open(at("db"), OPTIONS);
  }

  static StoredMap<String, Long> longs(ConcordDb db, String name) {
    return StoredMap.of(db, name, Codec.STRING, Codec.LONG);
  }

  static StoredMap<String, Double> doubles(ConcordDb db, String name) {
    return StoredMap.of(db, name, Codec.STRING, Codec.DOUBLE);
  }

  static void assertRejected(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("but was opened with");
  }

  static void assertOnlyLongs(ConcordDb db, String name) {
    assertThat(longs(db, name).get("k")).isOne();
    assertRejected(() -> doubles(db, name).get("k"));
  }

  @ParameterizedTest
  @MethodSource("engines")
  void other_codecs_fail_after_reopening_and_in_copies(String engine) {
    try (var db = ConcordDb.open(at("db"), OPTIONS.withEngine(engine))) {
      longs(db, "a").set("k", 1L);
      db.backup(at("full"), _ -> {});
      longs(db, "b").put("k", 1L);
      db.backup(at("more"), at("full"), _ -> {});
      db.checkpoint(at("checkpoint"));
    }
    Backups.restore(at("more"), at("restored"));
    for (var name : List.of("db", "checkpoint", "restored")) {
      try (var db = ConcordDb.open(at(name));
          var snapshot = db.snapshot()) {
        assertOnlyLongs(db, "a");
        assertOnlyLongs(db, "b");
        assertThat(snapshot.count(KeyRange.ALL)).isEqualTo(2);
        assertThat(snapshot.sequence()).isEqualTo(2);
      }
      ConcordDb.destroy(at(name));
      assertThat(at(name)).doesNotExist();
    }
  }

  @Test
  void each_kind_of_call_is_checked() {
    try (var db = open()) {
      var wrong = doubles(db, "m");
      assertThat(wrong.get("k")).isNull();
      longs(db, "m").set("k", 1L);
      try (var tx = db.begin(Isolation.SERIALIZABLE);
          var snapshot = db.snapshot()) {
        for (var map : List.of(wrong, wrong.in(tx), wrong.in(snapshot))) {
          assertRejected(() -> map.get("k"));
          assertRejected(() -> map.set("k", 2.0));
          assertRejected(() -> map.remove("k"));
          assertRejected(map.values().iterator()::next);
          assertRejected(map::size);
          assertRejected(map.tailMap("a")::clear);
        }
      }
      assertThatThrownBy(wrong::firstEntry)
          .hasMessageStartingWith("the map 'm' has LONG values, but was opened with Codec.DOUBLE");
      assertThatThrownBy(() -> StoredMap.of(db, "m", Codec.INTEGER, Codec.BYTES).get(1))
          .hasMessageContaining("STRING keys");
      assertOnlyLongs(db, "m");
    }
  }

  @Test
  void an_empty_map_takes_new_codecs_and_a_snapshot_keeps_the_old_ones() {
    try (var db = open()) {
      var old = doubles(db, "m");
      old.set("k", 2.0);
      try (var snapshot = db.snapshot()) {
        old.remove("k");
        longs(db, "m").set("k", 1L);
        assertRejected(() -> old.get("k"));
        assertThat(old.in(snapshot).get("k")).isEqualTo(2.0);
        assertRejected(() -> longs(db, "m").in(snapshot).get("k"));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_transaction_changes_codecs_only_if_it_commits(Control control) {
    try (var db = open()) {
      longs(db, "m").set("k", 1L);
      try (var tx = db.begin(Isolation.SERIALIZABLE, control)) {
        doubles(db, "m").in(tx).clear();
        doubles(db, "m").in(tx).set("k", 2.0);
        assertRejected(() -> longs(db, "m").in(tx).get("k"));
      }
      assertOnlyLongs(db, "m");
      try (var tx = db.begin(Isolation.SERIALIZABLE, control)) {
        longs(db, "m").in(tx).set("k", 3L);
        longs(db, "m").in(tx).remove("k");
        doubles(db, "m").in(tx).set("k", 2.0);
        tx.commit();
      }
      assertThat(doubles(db, "m").get("k")).isEqualTo(2.0);
      assertRejected(() -> longs(db, "m").get("k"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void concurrent_first_writers_fail_only_with_different_codecs(Control control) {
    try (var db = open()) {
      doubles(db, "m").set("k", 2.0);
      doubles(db, "m").clear();
      try (var first = db.begin(Isolation.SERIALIZABLE, control);
          var same = db.begin(Isolation.SERIALIZABLE, control);
          var undone = db.begin(Isolation.SERIALIZABLE, control);
          var other = db.begin(Isolation.SERIALIZABLE, control)) {
        longs(db, "m").in(first).set("k", 1L);
        longs(db, "m").in(same).set("l", 2L);
        doubles(db, "m").in(other).set("m", 3.0);
        doubles(db, "m").in(undone).set("n", 3.0);
        doubles(db, "m").in(undone).remove("n");
        first.commit();
        same.commit();
        undone.commit();
        assertRejected(other::commit);
      }
      assertThat(longs(db, "m")).isEqualTo(Map.of("k", 1L, "l", 2L));
    }
  }

  @Test
  void raw_views_keep_the_record_until_they_fill_an_empty_map() {
    try (var db = open()) {
      var raw =
          StoredMap.of(db, "m", Codec.BYTES, Codec.of(Codec.LONG::encode, Codec.LONG::decode));
      longs(db, "m").set("k", 5L);
      assertThat(raw.put(Bytes.of("k"), 1L)).isEqualTo(5);
      assertOnlyLongs(db, "m");
      raw.clear();
      StoredMap.of(db, "m", Codec.STRING, Codec.BYTES).set("k", Codec.DOUBLE.encode(2.0));
      assertThat(doubles(db, "m").get("k")).isEqualTo(2.0);
    }
  }

  @Test
  void entries_without_a_record_get_one_only_by_a_rewrite() {
    try (var db = open()) {
      db.put(Bytes.wrap(HexFormat.of().parseHex("ff6d6d006b")), Codec.LONG.encode(1L));
      doubles(db, "m").set("l", 2.0);
      assertThat(longs(db, "m").get("k")).isOne();
      assertThat(at("db/CODECS")).doesNotExist();
      try (var tx = db.begin(Isolation.SERIALIZABLE)) {
        longs(db, "m").in(tx).clear();
        longs(db, "m").in(tx).set("k", 1L);
        tx.commit();
      }
      assertOnlyLongs(db, "m");
    }
  }

  @Test
  void a_commit_that_the_engine_rejects_changes_no_record() {
    try (var db =
        ConcordDb.open(
            at("db"), OPTIONS.withEngine("jsonfile").withSetting("max-bytes", "64 KiB"))) {
      longs(db, "m").set("k", 1L);
      try (var tx = db.begin(Isolation.SERIALIZABLE)) {
        doubles(db, "m").in(tx).clear();
        doubles(db, "m").in(tx).set("k".repeat(100_000), 2.0);
        assertThatThrownBy(tx::commit).hasMessageContaining("would have");
      }
      db.put(Bytes.of("next"), Bytes.EMPTY);
      assertOnlyLongs(db, "m");
    }
  }

  @Test
  void a_restore_of_the_log_keeps_only_records_that_are_still_valid() {
    var options = OPTIONS.withBackup(BackupOptions.DEFAULT.withArchive(at("archive")));
    try (var db = ConcordDb.open(at("db"), options)) {
      longs(db, "kept").putAll(Map.of("k", 1L, "z", 2L));
      doubles(db, "changed").set("k", 2.0);
      db.backup(at("full"), _ -> {});
      longs(db, "kept").set("l", 3L);
      longs(db, "kept").remove("z");
      try (var tx = db.begin(Isolation.SERIALIZABLE)) {
        doubles(db, "changed").in(tx).remove("k");
        longs(db, "changed").in(tx).set("k", 1L);
        tx.commit();
      }
      db.backup(at("log"), at("full"), _ -> {});
    }
    Backups.restore(at("full"), at("a"), at("archive"), Until.NEWEST, _ -> {});
    Backups.restore(at("log"), at("b"));
    Backups.restore(at("log"), at("c"), null, Until.commit(4), _ -> {});
    try (var archived = ConcordDb.open(at("a"));
        var whole = ConcordDb.open(at("b"));
        var earlier = ConcordDb.open(at("c"))) {
      assertOnlyLongs(archived, "kept");
      assertThat(longs(archived, "changed").get("k")).isOne();
      assertOnlyLongs(whole, "changed");
      earlier.put(Bytes.of("next"), Bytes.EMPTY);
      assertRejected(() -> longs(earlier, "changed").get("k"));
    }
  }

  @Test
  void the_file_has_its_documented_format_and_may_be_deleted_after_damage() throws IOException {
    try (var db = open()) {
      longs(db, "ab").set("k", 1L);
      db.backup(at("full"), _ -> {});
    }
    var bytes = Files.readAllBytes(at("db/CODECS"));
    assertThat(HexFormat.of().formatHex(bytes))
        .matches(
            "434b4d43 00000001 .{16} 05ff6d616200 0103 0{15}1 0000 0{16} .{8}".replace(" ", ""));
    bytes[20] ^= 1;
    Files.write(at("db/CODECS"), bytes);
    Files.write(at("full/CODECS"), bytes);
    assertThatThrownBy(this::open)
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("delete it");
    assertThatThrownBy(() -> Backups.verify(at("full"))).isInstanceOf(CorruptionError.class);
    assertThat(Verification.of(at("db"), null, _ -> {}).isWhole()).isFalse();
    Files.delete(at("db/CODECS"));
    try (var db = open()) {
      assertThat(longs(db, "ab").get("k")).isOne();
    }
  }

  @Test
  void the_file_of_another_store_is_ignored() throws IOException {
    try (var db = open();
        var other = ConcordDb.open(at("other"), OPTIONS)) {
      longs(db, "m").set("k", 1L);
      doubles(other, "m").set("k", 2.0);
    }
    Files.write(at("db/CODECS"), Files.readAllBytes(at("other/CODECS")));
    try (var db = open()) {
      assertThat(longs(db, "m").get("k")).isOne();
    }
  }

  @Test
  void encryption_covers_the_names_in_an_existing_file_and_in_backups() throws IOException {
    try (var db = open()) {
      longs(db, "hidden").set("k", 1L);
    }
    Encryption.use(directory, EncryptionKeys.parse("key " + "1f".repeat(32), "the test"));
    try (var db = open()) {
      assertOnlyLongs(db, "hidden");
      db.backup(at("full"), _ -> {});
    }
    try (var files = Files.find(directory, 2, (file, _) -> file.toString().contains("CODECS"))) {
      assertThat(files)
          .hasSize(2)
          .allSatisfy(file ->
              assertThat(file).content(StandardCharsets.ISO_8859_1).doesNotContain("hidden"));
    }
  }
}
