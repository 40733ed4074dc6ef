package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Verification;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Embedded stores and backups of the first release open with every key and value.
class ReleasedStoresTest {
  @TempDir private static Path released;

  @BeforeAll
  static void unpack() throws IOException {
    ReleasedData.unpack("stores.zip.base64", released);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "array",
        "bplustree",
        "bplustree-memory",
        "hash",
        "jsonfile",
        "lsm",
        "redblack",
        "skiplist"
      })
  void a_released_store_is_complete_and_accepts_writes(String engine) {
    var directory = released.resolve(engine);
    var expected = written(engine);
    if (engine.equals("lsm")) {
      expected.put("large", "\0".repeat(100_000));
      expected.put("later", "in the second backup");
    }
    assertThat(Verification.of(directory, null, _ -> {}).findings().damages()).isEmpty();

    try (var db = ConcordDb.open(directory, Options.DEFAULT.withEngine(engine))) {
      assertThat(content(db)).isEqualTo(expected);
      db.put(Bytes.of("new"), Bytes.of("1"));
    }
    expected.put("new", "1");
    try (var db = ConcordDb.open(directory, Options.DEFAULT.withEngine(engine))) {
      assertThat(content(db)).isEqualTo(expected);
    }
  }

  @Test
  void a_released_chain_of_backups_is_restored(@TempDir Path target) {
    var expected = written("lsm");
    expected.put("large", "\0".repeat(100_000));
    assertThat(restored("backup-full", target.resolve("first"))).isEqualTo(expected);

    expected.put("later", "in the second backup");
    assertThat(restored("backup-next", target.resolve("second"))).isEqualTo(expected);
  }

  private static SortedMap<String, String> restored(String backup, Path target) {
    var _ = Backups.verify(released.resolve(backup));
    var engine = Backups.restore(released.resolve(backup), target).engine();
    try (var db = ConcordDb.open(target, Options.DEFAULT.withEngine(engine))) {
      return content(db);
    }
  }

  /// What the program that made the stores wrote to each.
  private static SortedMap<String, String> written(String engine) {
    var all = new TreeMap<String, String>();
    for (var i = 0; i < 500; i++) {
      all.put("key" + i, "value " + i + " of " + engine);
    }
    all.remove("key7");
    all.subMap("key40", "key41").clear();
    all.put("key1", "changed");
    return all;
  }

  private static SortedMap<String, String> content(ConcordDb db) {
    var all = new TreeMap<String, String>();
    try (var cursor = db.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        all.put(cursor.key().toUtf8(), cursor.value().toUtf8());
      }
    }
    return all;
  }
}
