package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Another program removes or replaces each file and directory of a store. The store then has all
/// its data, or reports the loss.
@Tag("long")
final class LostFilesIT {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);

  @TempDir Path root;
  private int directories;

  private enum Change {
    REMOVED,
    EMPTIED,
    REVERTED
  }

  static List<String> engines() {
    return List.of(
        "lsm",
        "bplustree",
        "jsonfile",
        "array",
        "bplustree-memory",
        "hash",
        "redblack",
        "skiplist");
  }

  private Path fresh() {
    return root.resolve("d" + directories++);
  }

  private static void put(ConcordDb db, int from, int to) {
    for (int i = from; i < to; i += 10) {
      var batch = new WriteBatch();
      for (int key = i; key < i + 10; key++) {
        batch.put(Bytes.of("k" + key), Bytes.of("v" + key));
      }
      db.write(batch);
    }
  }

  /// The paths below `directory`, parents first.
  private static List<Path> parts(Path directory) throws IOException {
    try (var all = Files.walk(directory)) {
      return all.skip(1).map(directory::relativize).sorted().toList();
    }
  }

  private static Path copy(Path from, Path to) throws IOException {
    Files.copy(from, to);
    for (var part : parts(from)) {
      Files.copy(from.resolve(part), to.resolve(part));
    }
    return to;
  }

  private static void remove(Path path) throws IOException {
    try (var all = Files.walk(path)) {
      for (var each : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(each);
      }
    }
  }

  /// @param older the same file or directory in an older copy of the store
  private static void change(Path path, Change change, Path older) throws IOException {
    boolean isDirectory = Files.isDirectory(path);
    remove(path);
    if (change == Change.REVERTED && Files.exists(older)) {
      copy(older, path);
    } else if (change != Change.REMOVED) {
      var _ = isDirectory ? Files.createDirectory(path) : Files.createFile(path);
    }
  }

  /// The number of keys, or -1 if the store reports a fault.
  private static long keys(Path store, boolean readOnly) {
    try (var db = readOnly ? ConcordDb.openReadOnly(store, SMALL) : ConcordDb.open(store, SMALL);
        var pairs = db.scan(KeyRange.ALL, Order.ASCENDING)) {
      return pairs.stream().count();
    } catch (CorruptionError | FileException _) {
      return -1;
    }
  }

  /// Adds a line to `faults` for each tool that takes an incomplete store for an intact one.
  private void examine(Path store, String engine, int keys, String what, List<String> faults) {
    boolean verified = Verification.of(store, engine, _ -> {}).isWhole();
    var repaired = fresh();
    var order = new Salvage.Order(engine, new TreeMap<>(), false);
    if (Salvage.run(store, repaired, order, _ -> {}).findings().damageCount() == 0
        && keys(repaired, true) != keys) {
      faults.add(what + ": an incomplete repair counts as exact");
    }
    // A refused opening must not remove the evidence for the next one.
    for (boolean readOnly : List.of(true, false, false)) {
      long found = keys(store, readOnly);
      // Only a writable store can rebuild a missing engine from a complete log.
      if (found != keys && (found >= 0 || (verified && !readOnly))) {
        faults.add("%s: %d keys, verified: %s".formatted(what, found, verified));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_closed_store_has_all_its_data_or_reports_the_loss(String engine) throws IOException {
    var options = SMALL.withEngine(engine);
    var store = fresh();
    try (var db = ConcordDb.open(store, options)) {
      put(db, 0, 20);
    }
    var older = copy(store, fresh());
    var states = new TreeMap<String, Path>();
    try (var db = ConcordDb.open(store, options)) {
      put(db, 20, 50);
      db.compact(_ -> {});
    }
    byte[] historyBeforeClose;
    try (var db = ConcordDb.open(store, options)) {
      put(db, 50, 100);
      historyBeforeClose = Files.readAllBytes(store.resolve("HISTORY"));
    }
    states.put("closed", copy(store, fresh()));
    var killed = copy(store, fresh());
    Files.write(killed.resolve("HISTORY"), historyBeforeClose);
    states.put("killed", killed);
    try (var db = ConcordDb.open(store, options)) {
      states.put("checkpoint", root.resolve("checkpoint"));
      db.checkpoint(root.resolve("checkpoint"));
      var _ = db.backup(root.resolve("backup"), _ -> {});
      db.compact(_ -> {});
    }
    states.put("compacted", store);
    states.put("restored", root.resolve("restored"));
    var _ = Backups.restore(root.resolve("backup"), root.resolve("restored"));

    var faults = new ArrayList<String>();
    for (var state : states.entrySet()) {
      assertThat(Verification.of(state.getValue(), null, _ -> {}).isWhole()).isTrue();
      assertThat(keys(copy(state.getValue(), fresh()), false)).isEqualTo(100);
      for (var part : parts(state.getValue())) {
        for (var change : Change.values()) {
          // Only the log itself knows the commits since the opening of a killed store.
          boolean isHidden = state.getValue().equals(killed) && part.toString().equals("log");
          if (change != Change.REVERTED || (Files.exists(older.resolve(part)) && !isHidden)) {
            var changed = copy(state.getValue(), fresh());
            change(changed.resolve(part), change, older.resolve(part));
            examine(changed, engine, 100, state.getKey() + " " + part + " " + change, faults);
          }
        }
      }
    }
    assertThat(faults).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_checkpoint_of_release_1_2_has_all_its_data_or_reports_the_loss(String engine)
      throws IOException {
    var checkpoint = fresh();
    try (var db = openWithData(fresh(), SMALL.withEngine(engine))) {
      db.checkpoint(checkpoint);
    }
    // That release wrote no such file.
    Files.delete(checkpoint.resolve("HISTORY"));
    assertThat(keys(copy(checkpoint, fresh()), false)).isEqualTo(100);

    var faults = new ArrayList<String>();
    for (var part : parts(checkpoint)) {
      for (var change : List.of(Change.REMOVED, Change.EMPTIED)) {
        var changed = copy(checkpoint, fresh());
        change(changed.resolve(part), change, checkpoint);
        examine(changed, engine, 100, part + " " + change, faults);
      }
    }
    assertThat(faults).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void an_empty_checkpoint_of_release_1_2_opens(String engine) throws IOException {
    var checkpoint = fresh();
    try (var db = ConcordDb.open(fresh(), SMALL.withEngine(engine))) {
      db.checkpoint(checkpoint);
    }
    Files.delete(checkpoint.resolve("HISTORY"));
    assertThat(keys(checkpoint, false)).isZero();
  }

  private ConcordDb openWithData(Path store, Options options) {
    try (var db = ConcordDb.open(store, options)) {
      put(db, 0, 50);
      db.compact(_ -> {});
    }
    var db = ConcordDb.open(store, options);
    put(db, 50, 100);
    return db;
  }

  @ParameterizedTest
  @MethodSource("engines")
  void an_open_store_that_closes_without_an_error_has_all_its_data(String engine)
      throws IOException {
    var options = SMALL.withEngine(engine);
    var sample = fresh();
    openWithData(sample, options).close();
    var parts = parts(sample);
    var faults = new ArrayList<String>();
    for (var part : parts) {
      for (var change : Change.values()) {
        var store = fresh();
        boolean closed = false;
        try {
          try (var db = openWithData(store, options)) {
            try {
              change(store.resolve(part), change, copy(store.resolve(part), fresh()));
            } catch (IOException | UncheckedIOException _) {
              // The store changed these names at the same time. A partial change counts, too.
            }
            put(db, 100, 110);
          }
          closed = true;
        } catch (StoppedException stopped) {
          assertThat(stopped).hasMessageContaining("Acknowledged writes may be lost");
        }
        if (closed && keys(store, false) != 110) {
          faults.add(part + " " + change);
        }
      }
    }
    assertThat(faults).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "log", "log/acked", "LOCK"})
  void no_write_is_acknowledged_without_the_log_or_the_lock(String part) throws IOException {
    var store = fresh();
    var db = openWithData(store, SMALL);
    remove(store.resolve(part));
    assertThatThrownBy(() -> put(db, 100, 110))
        .isInstanceOf(StoppedException.class)
        .hasMessageContaining("was deleted while the store was open");
    assertThatThrownBy(() -> db.get(Bytes.of("k1"))).isInstanceOf(StoppedException.class);
    assertThatThrownBy(db::close).isInstanceOf(StoppedException.class);
  }

  @Test
  void a_store_that_has_lost_its_lock_leaves_the_directory_to_the_next_owner() throws IOException {
    var store = fresh();
    var first = openWithData(store, SMALL);
    Files.delete(store.resolve("LOCK"));
    try (var second = ConcordDb.open(store, SMALL)) {
      put(second, 100, 110);
      var marker = Files.readAllBytes(store.resolve("log/acked"));
      assertThatThrownBy(() -> put(first, 200, 300)).hasMessageContaining("LOCK was ");
      assertThatThrownBy(first::close).isInstanceOf(StoppedException.class);
      assertThat(store.resolve("log/acked")).hasBinaryContent(marker);
    }
    assertThat(keys(store, false)).isEqualTo(110);
  }

  @Test
  void a_flush_fails_after_the_loss_of_a_file_also_without_new_writes() throws IOException {
    var store = fresh();
    var db = openWithData(store, SMALL.withDurability(Durability.written(Duration.ofHours(1))));
    db.flush();
    remove(store.resolve("engine"));
    assertThatThrownBy(db::flush)
        .hasMessageContaining("was deleted while the store was open")
        .hasCauseInstanceOf(ConcordException.class);
    assertThatThrownBy(db::close).isInstanceOf(StoppedException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "log", "log/acked", "engine", "LOCK"})
  void a_flush_and_the_close_report_the_loss_of_unsynced_writes(String part) throws IOException {
    var never = Duration.ofHours(1);
    for (var durability : List.of(Durability.written(never), Durability.interval(never))) {
      for (boolean flushes : List.of(true, false)) {
        var store = fresh();
        var db = openWithData(store, SMALL.withDurability(durability));
        remove(store.resolve(part));
        try {
          put(db, 100, 110);
        } catch (StoppedException _) {
          // The periodic check came first.
        }
        if (flushes) {
          assertThatThrownBy(db::flush).isInstanceOf(StoppedException.class);
        }
        assertThatThrownBy(db::close)
            .isInstanceOf(StoppedException.class)
            .hasMessageContaining("Acknowledged writes may be lost");
      }
    }
  }

  @Test
  void the_error_for_a_missing_log_names_it_and_the_next_step() throws IOException {
    var store = fresh();
    openWithData(store, SMALL).close();
    remove(store.resolve("log"));
    assertThatThrownBy(() -> ConcordDb.open(store))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContainingAll(store.resolve("log") + " is missing", "concord engine repair");
    assertThat(store.resolve("log")).doesNotExist();

    // Stores from before release 1.0 have no history.
    Files.delete(store.resolve("HISTORY"));
    assertThatThrownBy(() -> ConcordDb.open(store)).hasMessageContaining("log is missing");
  }
}
