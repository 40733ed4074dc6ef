package io.concordkv.cli.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/// Returns free heap memory to the system when a server is idle after a load.
///
/// Under load, the usual limits of the JVM hold. Smaller ones would shrink the heap again and
/// again, and the kernel would clear each page that comes back: a tenth of the processor time.
///
/// 1. A server is idle after two minutes without garbage collection.
/// 2. A requested collection finds the garbage and returns empty regions. It runs beside the
///    requests, with pauses below 30 ms. A complete one would stop them for 300 ms.
/// 3. The collector compacts regions only while the program allocates memory, so this class does
///    that.
/// 4. The steps 2 and 3 are repeated as long as the heap becomes smaller.
final class IdleMemory {
  private static final Duration CHECK = Duration.ofMinutes(1);
  private static final int QUIET_CHECKS = 2;
  private static final int ROUNDS = 8;
  private static final int ARRAY_BYTES = 64 * 1024;
  private static final long MOST_GARBAGE = 512 * 1024 * 1024;

  private static final String SMALLEST = "MinHeapFreeRatio";
  private static final String LARGEST = "MaxHeapFreeRatio";

  private final HotSpotDiagnosticMXBean jvm;
  private long collections;
  private int quiet;

  /// The size of the heap after it was last made smaller.
  private long size;

  IdleMemory(HotSpotDiagnosticMXBean jvm) {
    this.jvm = jvm;
  }

  /// Runs until the thread is interrupted, or returns if the JVM was started with another
  /// collector.
  static void watch() throws InterruptedException {
    Thread.sleep(CHECK);
    var memory = new IdleMemory(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class));
    while (memory.collectsBesideRequests()) {
      memory.check();
      Thread.sleep(CHECK);
    }
  }

  private boolean collectsBesideRequests() {
    return isOn("UseG1GC") && isOn("ExplicitGCInvokesConcurrent") && !isOn("DisableExplicitGC");
  }

  private boolean isOn(String option) {
    return Boolean.parseBoolean(jvm.getVMOption(option).getValue());
  }

  private void check() {
    long now = collections();
    quiet = now == collections ? quiet + 1 : 0;
    if (quiet >= QUIET_CHECKS && heapSize() > size + size / 4) {
      shrink();
      now = collections();
    }
    collections = now;
  }

  /// The number of garbage collections since the start.
  static long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  private static long heapSize() {
    return Runtime.getRuntime().totalMemory();
  }

  void shrink() {
    var smallest = jvm.getVMOption(SMALLEST).getValue();
    var largest = jvm.getVMOption(LARGEST).getValue();
    // The JVM refuses a lower limit above the upper one.
    jvm.setVMOption(SMALLEST, "5");
    jvm.setVMOption(LARGEST, "20");
    try {
      System.gc();
      size = heapSize();
      int unchanged = 0;
      for (int round = 0; round < ROUNDS && unchanged < 2; round++) {
        allocate(Math.min(size, MOST_GARBAGE));
        System.gc();
        long before = size;
        size = heapSize();
        unchanged = size < before ? 0 : unchanged + 1;
      }
    } finally {
      jvm.setVMOption(LARGEST, largest);
      jvm.setVMOption(SMALLEST, smallest);
    }
  }

  /// The variable index keeps the compiler from removing the allocation.
  private static void allocate(long bytes) {
    var last = new byte[2][];
    int arrays = Math.toIntExact(bytes / ARRAY_BYTES);
    for (int i = 0; i < arrays; i++) {
      last[i % last.length] = new byte[ARRAY_BYTES];
    }
  }
}
