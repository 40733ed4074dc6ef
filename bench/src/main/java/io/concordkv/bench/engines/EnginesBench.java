package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.bench.engines.TargetFactory.Trait;
import io.concordkv.bench.engines.TargetFactory.Way;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Compares the engines of this project with the maps of the JDK and other embedded stores. It
/// writes `COUNT` pairs with values of `VALUE` bytes in `ROUNDS` rounds, each of which runs every
/// target once, and prints the medians as tables. `TARGETS=a,b` selects targets;
/// `engine?setting=value` is a target, too. `WORKLOADS=a,b` measures only these workloads and skips
/// the tests with `kill -9`.
public final class EnginesBench {
  /// Number of pairs that a child process writes before it is killed.
  private static final int KILLED_COUNT = 200_000;

  private final int count;
  private final int valueBytes;
  private final int rounds;
  private final int calls;
  private final Duration budget;
  private final Way way;
  private final String targets;
  private final Set<String> workloads;
  private final String directory;
  private final String writer;

  private EnginesBench(Map<String, String> settings) {
    count = number(settings, "COUNT", 1_000_000);
    valueBytes = number(settings, "VALUE", GeneratedPairs.VALUE_BYTES);
    rounds = number(settings, "ROUNDS", 3);
    calls = number(settings, "CALLS", 200_000);
    budget = Duration.ofMillis(number(settings, "BUDGET_MS", 3000));
    long cache = number(settings, "CACHE", 512);
    long buffer = number(settings, "BUFFER", 64);
    way = new Way(false, cache << 20, buffer << 20, false);
    var all = AvailableTargets.all().stream().map(TargetFactory::name).toList();
    targets = settings.getOrDefault("TARGETS", String.join(",", all));
    var chosen = settings.getOrDefault("WORKLOADS", "");
    workloads = chosen.isEmpty() ? Set.of() : new TreeSet<>(List.of(chosen.split(",", -1)));
    directory = settings.getOrDefault("IN", "");
    writer = settings.getOrDefault("WRITER", "");
  }

  private static int number(Map<String, String> settings, String name, int otherwise) {
    var text = settings.get(name);
    return text == null ? otherwise : Integer.parseInt(text);
  }

  /// Takes settings as `NAME=value`.
  public static void main(String[] args) throws IOException {
    var settings = new TreeMap<String, String>();
    for (var arg : args) {
      var parts = arg.split("=", 2);
      settings.put(parts[0], parts.length == 1 ? "" : parts[1]);
    }
    var keys = settings.remove("KEYS");
    if (keys != null) {
      Encryption.use(Path.of("/"), Encryption.keysInFile(Path.of(keys)));
    }
    var bench = new EnginesBench(settings);
    if (bench.writer.isEmpty()) {
      bench.run();
    } else {
      var contender = AvailableTargets.named(bench.targets).getFirst();
      KilledStore.write(
          contender,
          bench.way,
          new GeneratedPairs(bench.count, bench.valueBytes),
          Path.of(bench.writer));
    }
  }

  private void run() {
    try (var folders = new TargetDirectories(directory)) {
      var contenders = new ArrayList<TargetFactory>();
      for (var contender : AvailableTargets.named(targets)) {
        var reason = unable(contender, folders);
        if (reason == null) {
          contenders.add(contender);
        } else {
          System.out.println(contender.name() + " is left out: " + reason);
        }
      }
      System.out.println("without a sync, an acknowledged write survives:");
      for (var contender : contenders) {
        System.out.println("- " + contender.name() + ": " + contender.survives());
      }
      var tables = new ResultTables();
      var calm = new MachineJitter();
      long sink = measure(contenders, folders, tables, calm);
      if (workloads.isEmpty()) {
        killEach(contenders, folders, tables);
      }
      System.out.printf(
          Locale.ROOT,
          "%nmedians of %d rounds, %,d pairs of %d bytes, %,d calls, cache %d MiB, buffer %d MiB,"
              + " heap %d MiB (%d)%n",
          rounds,
          count,
          new GeneratedPairs(1, valueBytes).bytes(),
          calls,
          way.cacheBytes() >> 20,
          way.bufferBytes() >> 20,
          Runtime.getRuntime().maxMemory() >> 20,
          sink % 10);
      System.out.println(
          "the machine alone, calls that only compute: p50/p99/p99.9 " + calm.latencies() + " us");
      System.out.println("it interrupts a thread " + calm.interruptions());
      tables.print();
    }
  }

  /// Returns the reason why this machine cannot run a target, often a missing native library.
  private @Nullable String unable(TargetFactory contender, TargetDirectories folders) {
    var place = folders.fresh();
    try (var target = contender.open(place, way)) {
      var key = Bytes.of("key");
      target.put(key, key);
      return key.equals(target.get(key)) ? null : "it does not return a written value";
    } catch (RuntimeException | LinkageError failed) {
      return failed.toString();
    } finally {
      folders.remove(place);
    }
  }

  private long measure(
      List<TargetFactory> contenders,
      TargetDirectories folders,
      ResultTables tables,
      MachineJitter calm) {
    long sink = 0;
    var pairs = new GeneratedPairs(count, valueBytes);
    var fewer = new GeneratedPairs(Math.max(1000, count / 10), valueBytes);
    var known = new TreeSet<String>();
    for (int round = -1; round < rounds; round++) {
      for (var contender : contenders) {
        // The first, short round is a warm-up.
        var meter = new WorkloadMeter(budget, workloads);
        var pass = new TargetPass(contender, way, round < 0 ? fewer : pairs, calls, meter, folders);
        long began = System.nanoTime();
        pass.run();
        known.addAll(meter.known());
        sink += pass.sink();
        System.err.printf(
            Locale.ROOT,
            "round %d %s %.1f s%n",
            round,
            contender.name(),
            (System.nanoTime() - began) / 1e9);
        if (round >= 0) {
          tables.add(contender, pass);
        }
      }
      if (!known.containsAll(workloads)) {
        throw new IllegalArgumentException("WORKLOADS has one that is none of " + known);
      }
      if (round >= 0) {
        calm.measure();
      }
    }
    return sink + calm.sink();
  }

  private void killEach(
      List<TargetFactory> contenders, TargetDirectories folders, ResultTables tables) {
    var pairs = new GeneratedPairs(Math.min(count, KILLED_COUNT), valueBytes);
    for (var contender : contenders) {
      if (contender.is(Trait.ON_DISK) && !contender.is(Trait.ONLY_SYNCED)) {
        var place = folders.fresh();
        tables.add(contender, KilledStore.of(contender, way, pairs, place));
        folders.remove(place);
      }
    }
  }
}
