package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What readers return or forget keeps no memory of the engine.
final class ReaderMemoryTest {
  private static final Bytes KEY = Bytes.of("key-50");

  @TempDir Path directory;

  private ConcordDb open(String engine) {
    var db = ConcordDb.open(directory, Options.DEFAULT.withEngine(engine));
    var batch = new WriteBatch();
    for (int i = 0; i < 100; i++) {
      batch.put(Bytes.of("key-" + i), Bytes.wrap(new byte[1000]));
    }
    db.write(batch);
    return db;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void results_are_no_windows_into_blocks(String engine) {
    try (var db = open(engine)) {
      for (int round = 0; round < 2; round++) {
        try (var cursor = db.prefix(KEY)) {
          assertThat(cursor.next()).isTrue();
          assertThat(
                  Stream.of(
                      db.get(KEY),
                      db.getAll(List.of(KEY)).getFirst(),
                      cursor.key(),
                      cursor.value()))
              .allMatch(bytes -> bytes.sharedArray().length <= 2 * bytes.length() + 64);
        }
        db.compact(_ -> {});
      }
    }
  }

  @ParameterizedTest
  @Tag("heavy")
  @Timeout(120)
  @ValueSource(strings = {"cursor", "snapshot", "transaction"})
  void the_garbage_collector_closes_forgotten_readers(String kind) {
    try (var db = open("lsm")) {
      var reader = new ArrayList<Object>();
      reader.add(
          switch (kind) {
            case "cursor" -> db.prefix(KEY);
            case "snapshot" -> db.snapshot();
            default -> db.begin(Isolation.SNAPSHOT);
          });
      db.compact(_ -> {});
      assertThat(db.metrics().sizes().memory()).isGreaterThan(100_000);
      assertThat(reader).hasSize(1);
      reader.clear();
      while (db.metrics().sizes().memory() > 100_000) {
        System.gc();
      }
    }
  }

  @Test
  void a_cursor_keeps_its_transaction_open() {
    try (var db = open("lsm");
        var cursor =
            db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)
                .scan(KeyRange.ALL, Order.ASCENDING)) {
      System.gc();
      assertThat(cursor.stream()).hasSize(100);
    }
  }
}
