package io.concordkv.bench.engines;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The state of a store after its process was killed immediately after many writes without a sync.
///
/// @param openMillis time until it was open and had responded to a read; NaN if it failed to open
/// @param share fraction of the pairs that survived
record KilledStore(double openMillis, double share) {
  private static final String WRITTEN = "written";

  /// The child process: writes the pairs, reports completion, and waits to be killed.
  static void write(
      TargetFactory contender, TargetFactory.Way way, GeneratedPairs pairs, Path directory)
      throws IOException {
    var target = contender.open(directory, way);
    for (int i = 0; i < pairs.count; i++) {
      target.put(pairs.shuffled(i), pairs.value(i));
    }
    System.out.println(WRITTEN);
    while (System.in.read() >= 0) {
      // Wait until the process is killed.
    }
    target.close();
  }

  /// The parent process. `directory` must be empty.
  static KilledStore of(
      TargetFactory contender, TargetFactory.Way way, GeneratedPairs pairs, Path directory) {
    try {
      var child =
          new ProcessBuilder(command(contender, way, pairs, directory))
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (var lines = child.inputReader()) {
        var line = lines.readLine();
        while (line != null && !line.equals(WRITTEN)) {
          line = lines.readLine();
        }
        child.destroyForcibly();
        child.waitFor();
        if (line == null) {
          throw new IllegalStateException(contender.name() + " did not finish");
        }
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException interrupted) {
      throw new AssertionError("a benchmark is never interrupted", interrupted);
    }
    return look(contender, way, pairs, directory);
  }

  private static KilledStore look(
      TargetFactory contender, TargetFactory.Way way, GeneratedPairs pairs, Path directory) {
    long began = System.nanoTime();
    BenchTarget target;
    try {
      target = contender.open(directory, way);
    } catch (RuntimeException | Error refused) {
      System.out.println(contender.name() + " refuses to open after a kill: " + refused);
      return new KilledStore(Double.NaN, 0);
    }
    try (target) {
      var first = target.get(pairs.shuffled(0));
      double millis = (System.nanoTime() - began) / 1e6;
      long found = first == null ? 0 : 1;
      for (int i = 1; i < pairs.count; i++) {
        found += target.get(pairs.shuffled(i)) == null ? 0 : 1;
      }
      return new KilledStore(millis, (double) found / pairs.count);
    }
  }

  private static List<String> command(
      TargetFactory contender, TargetFactory.Way way, GeneratedPairs pairs, Path directory) {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(EnginesBench.class.getName());
    command.add("WRITER=" + directory);
    command.add("TARGETS=" + contender.name());
    command.add("COUNT=" + pairs.count);
    command.add("VALUE=" + pairs.valueBytes());
    command.add("CACHE=" + (way.cacheBytes() >> 20));
    command.add("BUFFER=" + (way.bufferBytes() >> 20));
    return command;
  }
}
