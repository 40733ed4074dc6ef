package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Verification;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.storage.engine.Engines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// The embedded part of a release sample: a store for each engine, and a backup of the `lsm` store.
record EmbeddedSample(Path directory) {
  private static final Map<Long, String> ROWS =
      Map.of(-1L, "", 1L, "small", 2L, "large ".repeat(1000));
  private static final Bytes KEY = Bytes.of("key");

  void write() throws IOException {
    var stores = Files.createDirectories(directory.resolve("stores"));
    for (var engine : Engines.installed().names()) {
      try (var db = ConcordDb.open(stores.resolve(engine), Options.DEFAULT.withEngine(engine))) {
        rows(db).putAll(ROWS);
        rows(db).set(3L, "deleted");
        db.put(KEY, Bytes.of("replaced"));
        db.flush();
        rows(db).remove(3L);
        db.put(KEY, Bytes.of(engine));
        if (engine.equals("lsm")) {
          var _ = db.backup(directory.resolve("store-backup"), _ -> {});
        }
      }
    }
  }

  void check() throws IOException {
    try (var stores = Files.list(directory.resolve("stores"))) {
      assertThat(stores)
          .isNotEmpty()
          .allSatisfy(store -> check(store, store.getFileName().toString()));
    }
    var restored = directory.resolve("restored-store");
    check(restored, Backups.restore(directory.resolve("store-backup"), restored).engine());
  }

  private static void check(Path store, String engine) {
    assertThat(Verification.of(store, null, _ -> {}).findings().damages()).isEmpty();
    try (var db = ConcordDb.open(store, Options.DEFAULT.withEngine(engine))) {
      assertThat(Map.copyOf(rows(db))).isEqualTo(ROWS);
      assertThat(db.get(KEY)).isEqualTo(Bytes.of(engine));
      rows(db).set(4L, "later");
    }
  }

  private static StoredMap<Long, String> rows(ConcordDb db) {
    return StoredMap.of(db, "rows", Codec.LONG, Codec.STRING);
  }
}
