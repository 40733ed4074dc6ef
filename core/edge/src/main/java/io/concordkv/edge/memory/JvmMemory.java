package io.concordkv.edge.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;

/// The heap and the direct memory of this JVM.
///
/// With the options of the launcher, a requested collection of G1 only marks, beside the requests.
/// The following mixed collections free the garbage, and they run only while the program allocates.
/// So a measurement allocates, too. A full collection would stop Raft for too long.
final class JvmMemory implements MemoryMonitor.Gauges {
  private static final int ROUNDS = 3;
  private static final int COLLECTIONS_OF_ROUND = 4;
  private static final int ARRAY_BYTES = 64 << 10;
  private static final int MAX_ARRAYS_OF_ROUND = 16 << 10;

  private final long heapLimitBytes = Runtime.getRuntime().maxMemory();
  private final List<MemoryPoolMXBean> pools =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP)
          .toList();
  private final List<BufferPoolMXBean> direct =
      ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
          .filter(pool -> pool.getName().equals("direct"))
          .toList();
  private final List<GarbageCollectorMXBean> collectors =
      ManagementFactory.getGarbageCollectorMXBeans();
  private final long directLimitBytes = Long.parseLong(option("MaxDirectMemorySize"));
  private final boolean collects = !Boolean.parseBoolean(option("DisableExplicitGC"));
  private final boolean g1 = Boolean.parseBoolean(option("UseG1GC"));

  /// A field keeps the compiler from removing the allocations.
  private final byte[][] garbage = new byte[1][];

  private static String option(String name) {
    return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
        .getVMOption(name)
        .getValue();
  }

  @Override
  public long heapLimitBytes() {
    return heapLimitBytes;
  }

  @Override
  public long occupiedBytes() {
    long bytes = 0;
    for (var pool : pools) {
      boolean eden = pool.getName().contains("Eden");
      bytes += (eden ? pool.getCollectionUsage() : pool.getUsage()).getUsed();
    }
    return bytes;
  }

  /// Returns 0 if the JVM ignores requests for a collection: garbage must not trip the breaker.
  @Override
  public long liveBytes(long enoughBytes) {
    if (!collects) {
      return 0;
    }
    long full = collections("G1 Old");
    long least = Long.MAX_VALUE;
    for (int round = 0; round < ROUNDS; round++) {
      long before = least;
      System.gc();
      least = Math.min(least, occupiedBytes());
      long last = collections("G1 Young") + COLLECTIONS_OF_ROUND;
      for (int i = 0; i < MAX_ARRAYS_OF_ROUND && collections("G1 Young") < last; i++) {
        boolean exact = !g1 || collections("G1 Old") > full;
        least = Math.min(least, occupiedBytes());
        if (exact || least <= enoughBytes) {
          return least;
        }
        garbage[0] = new byte[ARRAY_BYTES];
      }
      least = Math.min(least, occupiedBytes());
      if (before - least < heapLimitBytes / 100) {
        break;
      }
    }
    return least;
  }

  private long collections(String name) {
    return collectors.stream()
        .filter(collector -> collector.getName().startsWith(name))
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  @Override
  public long directLimitBytes() {
    return directLimitBytes > 0 ? directLimitBytes : heapLimitBytes;
  }

  @Override
  public long directBytes() {
    return direct.stream().mapToLong(BufferPoolMXBean::getMemoryUsed).sum();
  }
}
