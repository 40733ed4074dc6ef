package io.concordkv.bench.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// CPU time of processes, summed over all threads, in user and kernel mode.
public final class ServerCpu {
  /// Linux reports user-space ticks of 10 ms, independent of the tick of the kernel.
  private static final long MICROS_PER_TICK = 10_000;

  private ServerCpu() {}

  public static long micros(List<Long> processes) {
    return processes.stream().mapToLong(ServerCpu::micros).sum();
  }

  private static long micros(long process) {
    try {
      return parse(Files.readString(Path.of("/proc", Long.toString(process), "stat")));
    } catch (IOException gone) {
      throw new UncheckedIOException("process " + process + " is gone", gone);
    }
  }

  /// Parses fields 14 and 15 of proc(5). The second field, the name in parentheses, may contain any
  /// character.
  public static long parse(String stat) {
    var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * MICROS_PER_TICK;
  }
}
