package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Keeps a reader after each megabyte of writes until the store refuses, and prints the errors.
public final class OldReadersProgram {
  private static final int MAX_MEGABYTES = 300;

  /// Closed readers stay reachable, as in a program that keeps its list.
  private static final List<AutoCloseable> READERS = new ArrayList<>();

  private OldReadersProgram() {}

  /// @param arguments the directory, the engine, and the megabytes of other data
  public static void main(String[] arguments) throws Exception {
    var options =
        Options.DEFAULT
            .withEngine(arguments[1])
            .withDurability(Durability.interval(Duration.ofSeconds(1)));
    try (var db = ConcordDb.open(Path.of(arguments[0]), options)) {
      for (int i = Integer.parseInt(arguments[2]); i > 0; i--) {
        write(db, "other" + i + "/");
      }
      for (int round = 0; round < 3; round++) {
        keepUntilRefused(db, db::snapshot);
        write(db, "k");
        closeReaders();
      }
      keepUntilRefused(db, () -> db.prefix(Bytes.of("k")));
      closeReaders();
      write(db, "k");
      System.out.println("works again");
    }
  }

  private static void write(ConcordDb db, String prefix) {
    for (int first = 0; first < 1000; first += 100) {
      var batch = new WriteBatch();
      for (int i = first; i < first + 100; i++) {
        batch.put(Bytes.of(prefix + i), Bytes.of("v".repeat(1000)));
      }
      db.write(batch);
    }
  }

  private static void keepUntilRefused(ConcordDb db, Supplier<AutoCloseable> reader) {
    try {
      for (int i = 0; i < MAX_MEGABYTES; i++) {
        write(db, "k");
        READERS.add(reader.get());
      }
    } catch (ConcordException refused) {
      System.out.println(refused.code() + ": " + refused.getMessage());
    }
  }

  private static void closeReaders() throws Exception {
    for (var reader : READERS) {
      reader.close();
    }
  }
}
