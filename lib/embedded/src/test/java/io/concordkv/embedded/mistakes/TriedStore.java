package io.concordkv.embedded.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.LockOptions;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.Engines;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A store that acknowledges writes from memory, so that a failure would lose them.
final class TriedStore implements AutoCloseable {
  static final Bytes KEY = Bytes.of("key");
  static final Bytes VALUE = Bytes.of("value");

  final Path directory;
  final Options options;
  final ConcordDb db;
  private Bytes acknowledged = Bytes.EMPTY;
  private int checks;

  TriedStore(Path directory, String engine) {
    this.directory = directory;
    options =
        Options.DEFAULT
            .withEngine(engine)
            .withLog(1 << 20, 64 << 10)
            .withBatchBytes(256 << 10)
            .withLocks(LockOptions.DEFAULT.withTimeout(Duration.ofHours(1)))
            .withDurability(Durability.interval(Duration.ofHours(1)));
    db = ConcordDb.open(directory, options);
    assertWorks();
  }

  /// The engines of the product.
  static List<String> engines() {
    return Engines.installed().names().stream().filter(name -> !name.equals("picky")).toList();
  }

  /// Locks, writes and reads [#KEY].
  void assertWorks() {
    acknowledged = Bytes.of("check " + checks++);
    try (var tx = db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)) {
      tx.put(KEY, acknowledged);
      tx.commit();
    }
    assertThat(db.get(KEY)).isEqualTo(acknowledged);
  }

  /// Closes the store, and checks that the next opening finds the last write.
  @Override
  public void close() {
    db.close();
    try (var again = ConcordDb.open(directory, options)) {
      assertThat(again.get(KEY)).isEqualTo(acknowledged);
    }
  }
}
