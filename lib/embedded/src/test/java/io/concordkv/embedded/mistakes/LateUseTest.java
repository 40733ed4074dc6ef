package io.concordkv.embedded.mistakes;

import static io.concordkv.embedded.mistakes.TriedStore.KEY;
import static io.concordkv.embedded.mistakes.TriedStore.VALUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.embedded.StoppedException;
import io.concordkv.embedded.Until;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.storage.engine.ComputedPairs;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Calls with valid arguments at a wrong time or place.
final class LateUseTest {
  private static final int PAIRS = 300;

  @TempDir Path directory;

  static List<String> engines() {
    return TriedStore.engines();
  }

  private TriedStore open(String engine) {
    return new TriedStore(directory.resolve("db"), engine);
  }

  private static Bytes key(int number) {
    return Bytes.of("row/" + (1000 + number));
  }

  private static void fill(ConcordDb db, String value) {
    var batch = new WriteBatch();
    for (int i = 0; i < PAIRS; i++) {
      batch.put(key(i), Bytes.of(value));
    }
    db.write(batch);
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_cursor_keeps_the_content_of_its_closed_snapshot(String engine) {
    try (var store = open(engine)) {
      fill(store.db, "old");
      var snapshot = store.db.snapshot();
      try (var cursor = snapshot.prefix(Bytes.of("row/"))) {
        snapshot.close();
        for (var value : List.of("new", "newer", "newest")) {
          fill(store.db, value);
        }
        for (int i = 0; i < PAIRS; i++) {
          assertThat(cursor.next()).isTrue();
          assertThat(cursor.key()).isEqualTo(key(i));
          assertThat(cursor.value()).isEqualTo(Bytes.of("old"));
        }
        assertThat(cursor.next()).isFalse();
        assertThat(cursor.seek(key(0))).as("it stays at the end").isFalse();
      }
    }
  }

  @Test
  void a_cursor_does_not_seek_backwards() {
    try (var store = open("lsm")) {
      fill(store.db, "any");
      for (var order : Order.values()) {
        try (var cursor = store.db.scan(KeyRange.ALL, order)) {
          assertThat(cursor.seek(key(5))).isTrue();
          assertThatThrownBy(() -> cursor.seek(key(order == Order.ASCENDING ? 4 : 6)))
              .isInstanceOf(IllegalArgumentException.class);
          assertThat(cursor.seek(key(5))).isTrue();
          assertThat(cursor.key()).isEqualTo(key(5));
        }
      }
    }
  }

  @Test
  @SuppressWarnings("NullAway") // the mistake under test
  void a_range_needs_a_start_and_a_table_needs_values() {
    assertThatThrownBy(() -> new KeyRange(null, null)).hasMessageContaining("KeyRange.ALL");
    try (var table = PreparedTable.create(directory.resolve("table"))) {
      assertThatThrownBy(() -> table.put(KEY, null)).hasMessage("value");
      assertThatThrownBy(() -> table.delete(null)).hasMessage("key");
    }
  }

  /// The store would keep a batch for migrations and conflict checks, and read it on its loop.
  @Test
  void only_the_caller_reads_its_batch() {
    try (var store = open("hash")) {
      var reads = new AtomicInteger();
      var batch =
          new WriteBatch()
              .putAll(
                  new ComputedPairs() {
                    @Override
                    public long size() {
                      return 1;
                    }

                    @Override
                    public long bytes() {
                      return 0;
                    }

                    @Override
                    public Bytes key(long at) {
                      return VALUE;
                    }

                    @Override
                    public Bytes value(long at) {
                      return Bytes.of("read " + reads.incrementAndGet());
                    }
                  });
      store.db.write(batch);
      assertThat(store.db.get(VALUE)).isEqualTo(Bytes.of("read 1"));
      assertThat(reads).hasValue(1);
      assertThat(batch.mark()).as("the number of the commit").isEqualTo(2);
    }
  }

  @Test
  void a_progress_listener_cannot_start_another_long_call() {
    try (var store = open("lsm")) {
      var refused = new AtomicInteger();
      var _ =
          store.db.backup(
              directory.resolve("backup"),
              _ -> {
                assertThatThrownBy(() -> store.db.checkpoint(directory.resolve("copy")))
                    .isInstanceOf(IllegalStateException.class);
                refused.incrementAndGet();
              });
      assertThat(refused).hasPositiveValue();
      store.assertWorks();
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_progress_listener_may_close_the_store(String engine) {
    try (var store = open(engine)) {
      try {
        store.db.migrate(engine, Map.of(), _ -> store.db.close());
      } catch (StoppedException | ConcordException expected) {
        assertThat(expected).hasMessageContaining("closed");
      }
    }
  }

  @Test
  void copies_and_archives_stay_out_of_the_files_of_the_store() {
    try (var store = open("lsm")) {
      for (var name :
          List.of("log/copy", "engine/copy", "engine-1", "checkpoint.new", "STORE.new")) {
        var target = store.directory.resolve(name);
        assertThatThrownBy(() -> store.db.checkpoint(target)).hasMessageContaining("own files");
        assertThatThrownBy(() -> store.db.backup(target, _ -> {}))
            .hasMessageContaining("own files");
        var archived = store.options.withBackup(store.options.backup().withArchive(target));
        assertThatThrownBy(() -> ConcordDb.open(store.directory, archived))
            .hasMessageContaining("own files");
      }
      var _ = store.db.backup(store.directory.resolve("backups/first"), _ -> {});
    }
  }

  @Test
  void no_link_restore_or_opening_reaches_the_files_of_a_store() throws IOException {
    try (var store = open("lsm")) {
      var link = Files.createSymbolicLink(directory.resolve("link"), store.directory);
      var backup = directory.resolve("backup");
      var _ = store.db.backup(backup, _ -> {});
      var inside = link.resolve("engine/x");
      assertThatThrownBy(() -> store.db.backup(inside, _ -> {})).hasMessageContaining("own files");
      assertThatThrownBy(() -> Backups.restore(backup, inside, null, Until.NEWEST, _ -> {}))
          .hasMessageContaining("own files");
      assertThatThrownBy(() -> ConcordDb.open(link.resolve("log")))
          .hasMessageContaining("own files");
      assertThatThrownBy(() -> ConcordDb.open(backup)).hasMessageContaining("is a backup");
      assertThat(backup.resolve("STORE")).doesNotExist();
    }
  }

  @Test
  void a_reused_array_changes_no_write_and_hides_no_conflict() {
    try (var store = open("lsm")) {
      var array = new byte[1];
      Codec<Integer> reusing =
          Codec.of(
              number -> {
                array[0] = number.byteValue();
                return Bytes.wrap(array);
              },
              bytes -> (int) bytes.at(0));
      var map = StoredMap.of(store.db, "map", reusing, reusing);
      map.putAll(Map.of(1, 2, 3, 4));
      assertThat(map).isEqualTo(Map.of(1, 2, 3, 4));

      try (var tx = store.db.begin(Isolation.SERIALIZABLE, Control.OPTIMISTIC)) {
        array[0] = 'a';
        tx.put(Bytes.wrap(array), Bytes.wrap(array));
        array[0] = 'b';
        assertThat(tx.get(Bytes.of("a"))).isEqualTo(Bytes.of("a"));
        assertThat(tx.get(Bytes.wrap(array))).isNull();
        store.db.put(Bytes.wrap(array), VALUE);
        array[0] = 'c';
        assertThatThrownBy(tx::commit).hasMessageContaining("has written b first");
      }
    }
  }

  @Test
  void a_stream_after_a_seek_starts_at_the_found_pair() {
    try (var store = open("lsm")) {
      List.of(1, 2, 3).forEach(number -> store.db.put(key(number), VALUE));
      try (var cursor = store.db.prefix(Bytes.of("row/"))) {
        assertThat(cursor.seek(key(2))).isTrue();
        assertThat(cursor.stream().map(Map.Entry::getKey)).containsExactly(key(2), key(3));
      }
    }
  }

  @Test
  void close_throws_if_it_cannot_save_acknowledged_writes() throws IOException {
    var store = open("skiplist");
    var log = store.directory.resolve("log");
    // The file of the next segment cannot be created.
    Files.createDirectory(log.resolve("spare-1"));
    Files.createDirectory(log.resolve("spare-none"));
    var noise = new byte[100_000];
    var random = new SplittableRandom(1);
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                random.nextBytes(noise);
                store.db.put(KEY, Bytes.copyOf(noise));
                store.db.flush();
              }
            })
        .isInstanceOf(StoppedException.class);
    assertThatThrownBy(store.db::close)
        .isInstanceOf(StoppedException.class)
        .hasMessageContaining("may be lost")
        .hasRootCauseInstanceOf(IOException.class);
    store.db.close();
    ConcordDb.open(store.directory, store.options).close();
  }
}
