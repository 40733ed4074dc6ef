package io.concordkv.cli.overload;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.locks.LockSupport;

/// A member that compares its retained memory with the reservations of its budget, about once a
/// millisecond. It needs a JVM of its own, with [#JVM_OPTIONS].
///
/// Each comparison holds the lock of the budget. So no reservation changes during it, and a thread
/// that allocates before it reserves waits there with its bytes. A busy machine reduces the number
/// of comparisons, but does not change their results.
///
/// For each line of input, it prints the worst comparison since the previous line. After the line
/// [#RARELY], it compares only at the next one: a load with much garbage would cost many
/// collections.
final class MemoryOracle {
  /// Eight threads for connections, and collections that leave no garbage.
  static final List<String> JVM_OPTIONS =
      List.of(
          "-Xmx256m",
          "-Xms256m",
          "-Xmn32m",
          "-XX:ActiveProcessorCount=16",
          "-XX:+UseSerialGC",
          "-XX:MarkSweepDeadRatio=0",
          "-XX:+UseCompactObjectHeaders",
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:TieredStopAtLevel=1",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Dio.netty.leakDetection.level=disabled");

  static final String REPORT = "oracle: ";
  static final String RARELY = "rarely";
  static final String WITHIN = "within the budget";

  private static final long MEBIBYTE = 1 << 20;

  /// Classes that load late, the buffers of flushes, and the history that a worker reads for
  /// watches.
  private static final long HEAP_SLACK_BYTES = 32 * MEBIBYTE;

  /// Each thread has a pool of network buffers, with chunks for each size.
  private static final long DIRECT_SLACK_BYTES = 48 * MEBIBYTE;

  private static final long PAUSE_NANOS = 1_000_000;

  private final MemoryBudget budget;
  private final List<MemoryPoolMXBean> heap =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP)
          .toList();
  private final BufferPoolMXBean direct =
      ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
          .filter(pool -> pool.getName().equals("direct"))
          .findFirst()
          .orElseThrow();
  private final long idleBytes;

  private volatile boolean watching;

  // Guarded by `budget`.
  private long mostForCallsBytes;
  private long worstExcessBytes = Long.MIN_VALUE;
  private String worst = "";

  private MemoryOracle(MemoryBudget budget) {
    this.budget = budget;
    idleBytes = liveBytes();
  }

  /// @param flags those of `concord server`
  public static void main(String[] flags) throws Exception {
    var server = new InProcessServer(List.of(flags));
    server.awaitReady(TestCluster.READY);
    var oracle = new MemoryOracle(((Env) field(field(server, "server"), "env")).memory());
    var _ = Thread.ofPlatform().daemon().start(oracle::watch);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (var line = input.readLine(); line != null; line = input.readLine()) {
      oracle.watching = !line.equals(RARELY);
      System.out.println(REPORT + oracle.report());
    }
    Runtime.getRuntime().halt(0);
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    var field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private void watch() {
    while (true) {
      if (watching) {
        synchronized (budget) {
          compare(false);
        }
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private String report() {
    synchronized (budget) {
      compare(true);
      var text = (worstExcessBytes > 0 ? "exceeded" : WITHIN) + ": " + worst;
      worstExcessBytes = Long.MIN_VALUE;
      return text;
    }
  }

  private long liveBytes() {
    System.gc();
    return heap.stream().mapToLong(pool -> pool.getCollectionUsage().getUsed()).sum();
  }

  /// @param always false: it collects only if the heap with its garbage exceeds the limit
  private void compare(boolean always) {
    long reserved = budget.totalBytes() - budget.unusedBytes();
    long requests = budget.usedBytes(MemoryUse.REQUESTS);
    // A request has a second copy while its frames are joined, and while it is encoded for the log.
    long heapLimit = idleBytes + HEAP_SLACK_BYTES + reserved + requests;
    var runtime = Runtime.getRuntime();
    // One failure is enough, and further collections would stall the load.
    if (worstExcessBytes <= 0
        && (always || runtime.totalMemory() - runtime.freeMemory() > heapLimit)) {
      note("heap", liveBytes(), heapLimit);
    }
    // A pool keeps its free buffers, so the limit does not fall.
    long forCalls = budget.usedBytes(MemoryUse.ANSWERS) + budget.usedBytes(MemoryUse.WATCHES);
    mostForCallsBytes = Math.max(mostForCallsBytes, requests + forCalls);
    note("direct memory", direct.getMemoryUsed(), DIRECT_SLACK_BYTES + mostForCallsBytes);
  }

  private void note(String kind, long retainedBytes, long limitBytes) {
    if (retainedBytes - limitBytes > worstExcessBytes) {
      worstExcessBytes = retainedBytes - limitBytes;
      var uses = new StringJoiner(" ");
      for (var use : MemoryUse.values()) {
        uses.add(use.name().toLowerCase(Locale.ROOT) + "=" + budget.usedBytes(use) / MEBIBYTE);
      }
      worst =
          "%s has %d MiB and may have %d; reserved: %s"
              .formatted(kind, retainedBytes / MEBIBYTE, limitBytes / MEBIBYTE, uses);
    }
  }
}
