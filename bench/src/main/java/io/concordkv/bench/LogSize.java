package io.concordkv.bench;

import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Measures how much compression shrinks the log of an embedded store and its archive. The load
/// consists of JSON values in batches of one, ten and a hundred, and of single writes by threads
/// that wait for a sync.
public final class LogSize {
  private static final TablePrinter TABLE = new TablePrinter(System.out);
  private static final int VALUES = 50_000;
  private static final int SYNCED_VALUES = 5_000;
  private static final int[] BATCHES = {1, 10, 100};
  private static final int[] THREADS = {1, 4, 16, 64};
  private static final Duration SOON = Duration.ofMillis(100);
  private static final String[] CITIES = {"Berlin", "Porto", "Lima", "Kyoto", "Oslo", "Accra"};

  private LogSize() {}

  public static void main(String[] arguments) throws IOException {
    for (int batch : BATCHES) {
      measure(new Load(1, batch, VALUES, Durability.interval(SOON)));
    }
    for (int threads : THREADS) {
      measure(new Load(threads, 1, SYNCED_VALUES, Durability.GROUPED));
    }
  }

  /// @param puts puts per batch
  /// @param values total number of values
  private record Load(int threads, int puts, int values, Durability durability) {
    /// Writes all values. Returns their total size in bytes.
    long run(ConcordDb db) {
      var parts = new ArrayList<Future<Long>>();
      try (var pool = Executors.newFixedThreadPool(threads)) {
        int part = values / threads;
        for (int i = 0; i < threads; i++) {
          int from = i * part;
          parts.add(pool.submit(() -> put(db, from, from + part)));
        }
      }
      return parts.stream().mapToLong(Future::resultNow).sum();
    }

    private long put(ConcordDb db, int from, int to) {
      var chance = new SplittableRandom(from);
      long put = 0;
      for (int i = from; i < to; i += puts) {
        var batch = new WriteBatch();
        for (int j = i; j < i + puts; j++) {
          var key = Bytes.of("user/" + String.format(Locale.ROOT, "%08d", j));
          var value = Bytes.of(json(j, chance));
          put += key.length() + value.length();
          batch.put(key, value);
        }
        db.write(batch);
      }
      return put;
    }

    int commits() {
      return values / threads * threads / puts;
    }
  }

  private static void measure(Load load) throws IOException {
    var directory = Files.createTempDirectory("log-size");
    try {
      measure(directory, load);
    } finally {
      RealDirectories.deleteTree(directory);
    }
  }

  private static void measure(Path directory, Load load) throws IOException {
    var archive = directory.resolve("archive");
    var options =
        Options.DEFAULT
            .withEngine("redblack")
            .withLog(1L << 30, 16 << 20)
            .withDurability(load.durability)
            .withBackup(
                BackupOptions.DEFAULT
                    .withArchive(archive)
                    .withSegmentAge(Duration.ofMillis(200))
                    .withArchiveLag(1L << 34));
    long put;
    long log;
    try (var db = ConcordDb.open(directory.resolve("store"), options)) {
      put = load.run(db);
      db.flush();
      log = db.replayBytes();
      while (db.archiveState().orElseThrow().commit() < load.commits()) {
        Thread.onSpinWait();
      }
    }
    long archived = 0;
    try (var files = Files.list(archive)) {
      for (var file : files.toList()) {
        archived += Files.size(file);
      }
    }
    TABLE
        .text("sync", load.durability.equals(Durability.GROUPED) ? "each write" : "periodic")
        .count("threads", load.threads)
        .count("puts per batch", load.puts)
        .count("data, bytes", put)
        .count("log, bytes", log)
        .number("log saves, %", 100.0 * (put - log) / put, 0)
        .count("archive, bytes", archived)
        .number("archive saves, %", 100.0 * (put - archived) / put, 0)
        .endRow();
  }

  private static String json(int number, SplittableRandom chance) {
    return """
    {"id": %d, "name": "user-%d", "email": "user%d@example.org", "city": "%s", \
    "active": %b, "balance": %d.%02d, "visits": %d, "token": "%016x", \
    "tags": ["customer", "newsletter"], "updated": "2026-05-%02dT%02d:%02d:%02dZ"}\
    """
        .formatted(
            number,
            number,
            chance.nextInt(1_000_000),
            CITIES[chance.nextInt(CITIES.length)],
            chance.nextBoolean(),
            chance.nextInt(10_000),
            chance.nextInt(100),
            chance.nextInt(500),
            chance.nextLong(),
            1 + chance.nextInt(28),
            chance.nextInt(24),
            chance.nextInt(60),
            chance.nextInt(60));
  }
}
