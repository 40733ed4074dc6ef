package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;

/// A program that exits without closing its store, while flushes and compactions are in progress.
final class ExitingProgram {
  static final int WRITES = 500;
  private static final int VALUE_BYTES = 2000;

  private ExitingProgram() {}

  public static void main(String[] arguments) {
    var db = ConcordDb.open(Path.of(arguments[0]), options(arguments[1], arguments[2]));
    for (int i = 0; i < WRITES; i++) {
      db.write(new WriteBatch().put(key(i), value(i)).delete(key(i - 10)));
    }
  }

  static Options options(String engine, String durability) {
    var options =
        Options.DEFAULT
            .withEngine(engine)
            .withDurability(
                switch (durability) {
                  case "every" -> Durability.EVERY_WRITE;
                  case "grouped" -> Durability.GROUPED;
                  case "interval" -> Durability.interval(Duration.ofHours(1));
                  default -> throw new IllegalArgumentException(durability);
                });
    return engine.equals("lsm")
        ? options.withSetting("memtable-bytes", "64 KiB").withSetting("table-bytes", "64 KiB")
        : options;
  }

  static Bytes key(int i) {
    return Bytes.of("key-" + i);
  }

  static Bytes value(int i) {
    return Bytes.of((i + "-").repeat(VALUE_BYTES / 4));
  }
}
