package io.concordkv.bench.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// The CPU times of a JVM's threads at one moment, in nanoseconds by thread id. Internal.
///
/// @param compilers the threads of the JIT compilers
public record ThreadTimes(Map<String, Long> compilers, Map<String, Long> others) {
  public static ThreadTimes of(long process) {
    var times = new ThreadTimes(new HashMap<>(), new HashMap<>());
    try (var threads = Files.list(Path.of("/proc/" + process + "/task"))) {
      threads.forEach(times::add);
      return times;
    } catch (IOException gone) {
      throw new UncheckedIOException("process " + process + " is gone", gone);
    }
  }

  private void add(Path thread) {
    try {
      var group =
          Files.readString(thread.resolve("comm")).contains(" Compiler") ? compilers : others;
      group.put(
          thread.toString(),
          Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0]));
    } catch (IOException _) {
      // The thread has ended.
    }
  }

  public long compilerNanosSince(ThreadTimes before) {
    return growth(before.compilers, compilers);
  }

  public long workNanosSince(ThreadTimes before) {
    return growth(before.others, others);
  }

  private static long growth(Map<String, Long> before, Map<String, Long> after) {
    return after.entrySet().stream()
        .mapToLong(each -> each.getValue() - before.getOrDefault(each.getKey(), 0L))
        .sum();
  }
}
