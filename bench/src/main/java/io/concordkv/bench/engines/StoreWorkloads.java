package io.concordkv.bench.engines;

import io.concordkv.base.Check;
import io.concordkv.bench.engines.TargetFactory.Way;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The workloads of [StoresBench] for one store, in a process of its own. Each prints a line with
/// its name, a tab and its figure. Every get is compared with the written value, and a sample of
/// scans with gets.
final class StoreWorkloads {
  private static final int BATCH = 1000;
  private static final long BUFFER_BYTES = 32 << 20;

  /// The data is this many times as large as the cache.
  private static final int DATA_PER_CACHE = 5;

  /// A prime: its multiples visit all keys in a scattered order.
  private static final long STRIDE = 7_368_787;

  private static final int HOT_RANGES = 3;
  private static final int HOT_READS_PER_KEY = 2;
  private static final int THREADS = 4;
  private static final int ACCOUNTS = 10_000;
  private static final int UNFLUSHED_PUTS = 150_000;

  private final GeneratedPairs pairs = new GeneratedPairs(1, GeneratedPairs.VALUE_BYTES);
  private final SplittableRandom random = new SplittableRandom(1);
  private final TargetFactory store;
  private final int count;
  private final Path directory;
  private final Way way;

  /// The sum of all scans, which keeps the JVM from eliminating their reads.
  long scanned;

  StoreWorkloads(TargetFactory store, int count, Path directory) {
    Check.that(count % STRIDE != 0 && count >= ACCOUNTS, "COUNT is at least " + ACCOUNTS);
    this.store = store;
    this.count = count;
    this.directory = directory;
    way = new Way(false, (long) count * pairs.bytes() / DATA_PER_CACHE, BUFFER_BYTES, false);
  }

  /// Ends like a killed process, a little after its last writes.
  ///
  /// @param ordered whether the store is filled in the order of its keys
  void run(boolean ordered) throws IOException {
    long stride = ordered ? 1 : STRIDE;
    measure(ordered ? "fill in order" : "random fill", count, () -> write(count, stride, 0));
    measure("overwrite", count / 2, () -> write(count / 2, STRIDE, 1));
    try (var files = Files.walk(directory)) {
      print(
          "disk, bytes for each key",
          files.mapToDouble(file -> file.toFile().length()).sum() / count);
    }
    try (var target = store.open(place("data"), way)) {
      read(target);
    }
    print("peak resident memory, MiB", peakMebibytes());
    transact();
    syncEachPut(1);
    syncEachPut(2 * THREADS);
    var killed = store.open(place("data"), way);
    for (int i = 0; i < UNFLUSHED_PUTS; i++) {
      killed.put(pairs.ascending(count + i), pairs.value(i));
    }
    LockSupport.parkNanos(2_500_000_000L);
    Runtime.getRuntime().halt(0);
  }

  /// Opens the store that [#run] has left.
  void reopen() {
    long began = ProcessorTime.nanos();
    try (var target = store.open(place("data"), way)) {
      int last = UNFLUSHED_PUTS - 1;
      Check.that(
          pairs.value(last).equals(target.get(pairs.ascending(count + last))), "no write is lost");
      print("open after a kill in a new JVM, ms", (ProcessorTime.nanos() - began) / 1e6);
    }
  }

  /// Includes the last flush, a reopening, and all compactions.
  private void write(int keys, long stride, int version) {
    try (var target = store.open(place("data"), way)) {
      load(target, keys, stride, version);
    }
    try (var target = store.open(place("data"), way)) {
      target.settle();
    }
  }

  private void load(BenchTarget target, int keys, long stride, int version) {
    for (int first = 0; first < keys; first += BATCH) {
      var numbers =
          IntStream.range(first, Math.min(keys, first + BATCH))
              .map(i -> (int) (i * stride % count))
              .boxed()
              .toList();
      target.putAll(
          numbers.stream().map(pairs::ascending).toList(),
          numbers.stream().map(number -> pairs.value(number + version)).toList());
    }
  }

  private void read(BenchTarget target) {
    int reads = count / 30;
    warm("uniform get", reads, () -> get(target, random.nextInt(count)));
    warm(
        "get of a missing key",
        reads,
        () ->
            Check.that(
                target.get(pairs.ascending(random.nextInt(count)).successor()) == null,
                "it is missing"));
    warm(
        "scan of 20",
        reads / 4,
        () -> scanned += target.scan(pairs.ascending(random.nextInt(count)), 20));
    repeat(100, () -> compareScan(target, random.nextInt(count - 20)));
    // Each range is a quarter of the cache, and its first reads count.
    int hot = count / DATA_PER_CACHE / 4;
    measure(
        "get in a moving hot range",
        HOT_RANGES * HOT_READS_PER_KEY * hot,
        () -> {
          for (int range = 0; range < HOT_RANGES; range++) {
            int first = count / HOT_RANGES * range;
            repeat(HOT_READS_PER_KEY * hot, () -> get(target, first + random.nextInt(hot)));
          }
        });
  }

  private void compareScan(BenchTarget target, int first) {
    long expected = 0;
    for (int number = first; number < first + 20; number++) {
      var key = pairs.ascending(number);
      expected += key.length() + Objects.requireNonNull(target.get(key)).at(0);
    }
    Check.that(target.scan(pairs.ascending(first), 20) == expected, "a scan equals its gets");
  }

  private void get(BenchTarget target, int number) {
    var value = target.get(pairs.ascending(number));
    Check.that(
        pairs.value(number).equals(value) || pairs.value(number + 1).equals(value),
        "the value was written");
  }

  private void transact() {
    var transactional = new Way(false, way.cacheBytes(), way.bufferBytes(), true);
    try (var target = store.open(place("transactions"), transactional)) {
      load(target, Math.max(ACCOUNTS, count / 10), 1, 0);
      target.settle();
      Runnable exchange =
          () -> {
            var own = ThreadLocalRandom.current();
            target.exchange(
                pairs.ascending(own.nextInt(ACCOUNTS)), pairs.ascending(own.nextInt(ACCOUNTS)));
          };
      int calls = count / 20;
      together(THREADS, calls, exchange);
      measure(
          "transaction, " + THREADS + " threads", calls, () -> together(THREADS, calls, exchange));
      var written = IntStream.range(0, ACCOUNTS).mapToObj(pairs::value).sorted().toList();
      var found =
          IntStream.range(0, ACCOUNTS)
              .mapToObj(i -> target.get(pairs.ascending(i)))
              .sorted()
              .toList();
      Check.that(found.equals(written), "exchanges keep all values");
    }
  }

  private void syncEachPut(int threads) {
    try (var target = store.open(place("synced-" + threads), way.durable())) {
      var next = new AtomicInteger();
      Runnable put = () -> target.put(pairs.ascending(next.incrementAndGet()), pairs.value(0));
      int calls = count / BATCH;
      together(threads, calls, put);
      measure(
          "synced put, " + threads + (threads == 1 ? " thread" : " threads"),
          calls,
          () -> together(threads, calls, put));
    }
  }

  private static void together(int threads, int calls, Runnable call) {
    try (var pool = Executors.newFixedThreadPool(threads)) {
      CompletableFuture.allOf(
              Stream.generate(
                      () -> CompletableFuture.runAsync(() -> repeat(calls / threads, call), pool))
                  .limit(threads)
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  private static void warm(String name, int calls, Runnable call) {
    repeat(calls, call);
    measure(name, calls, () -> repeat(calls, call));
  }

  private static void repeat(int calls, Runnable call) {
    for (int i = 0; i < calls; i++) {
      call.run();
    }
  }

  private static void measure(String name, int operations, Runnable work) {
    long began = ProcessorTime.nanos();
    work.run();
    print(name + ", us", (ProcessorTime.nanos() - began) / 1e3 / operations);
  }

  private static void print(String name, double figure) {
    System.out.println(name + "\t" + figure);
  }

  private static double peakMebibytes() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line -> line.startsWith("VmHWM:"))
        .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024.0)
        .sum();
  }

  private Path place(String name) {
    try {
      return Files.createDirectories(directory.resolve(name));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
