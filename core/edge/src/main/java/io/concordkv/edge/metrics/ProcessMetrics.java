package io.concordkv.edge.metrics;

import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import io.concordkv.edge.wire.ProgramBuild;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/// Memory, processor time and files of this process, under the names that Prometheus's libraries
/// use.
final class ProcessMetrics {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MILLIS_PER_SECOND = 1e3;
  private static final Path STATUS = Path.of("/proc/self/status");

  private ProcessMetrics() {}

  static void collect(MetricSamples out) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      out.counter(
          "process_cpu_seconds_total",
          "Processor time.",
          system.getProcessCpuTime() / NANOS_PER_SECOND);
      long open = system.getOpenFileDescriptorCount();
      long limit = system.getMaxFileDescriptorCount();
      out.gauge("process_open_fds", "Open files.", open);
      out.gauge("process_max_fds", "Limit of open files.", limit);
      out.gauge("os_fd_used", "Open files.", open);
      out.gauge("os_fd_limit", "Limit of open files.", limit);
    }
    out.gauge(
        "process_start_time_seconds",
        "Start of the process, in seconds since 1970.",
        ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS_PER_SECOND);
    memory(out);
    var heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    out.gauge(
        "concord_build_info",
        "Version and Git commit of this program.",
        1,
        "commit",
        ProgramBuild.COMMIT,
        "version",
        ProgramBuild.VERSION);
    out.gauge("concord_heap_used_bytes", "Used heap of the JVM.", heap.getUsed());
    out.gauge("concord_heap_max_bytes", "Limit of the heap of the JVM.", heap.getMax());
    if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads
        && threads.isThreadAllocatedMemorySupported()) {
      out.counter(
          "concord_heap_allocated_bytes_total",
          "Memory allocated on the heap of the JVM.",
          threads.getTotalThreadAllocatedBytes());
    }
    long collectionMillis = 0;
    for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      collectionMillis += Math.max(0, collector.getCollectionTime());
    }
    out.counter(
        "concord_gc_seconds_total",
        "Time of garbage collections.",
        collectionMillis / MILLIS_PER_SECOND);
  }

  /// Linux tells the memory in a file, in KiB. Other systems have no such metrics.
  private static void memory(MetricSamples out) {
    try {
      if (!Files.isReadable(STATUS)) {
        return;
      }
      for (var line : Files.readAllLines(STATUS)) {
        if (line.startsWith("VmRSS:")) {
          out.gauge("process_resident_memory_bytes", "Resident memory.", kibibytes(line));
        } else if (line.startsWith("VmSize:")) {
          out.gauge("process_virtual_memory_bytes", "Virtual memory.", kibibytes(line));
        }
      }
    } catch (IOException e) {
      out.gauge("concord_process_memory_unknown", "The memory could not be read.", 1);
    }
  }

  private static double kibibytes(String line) {
    return Long.parseLong(line.replaceAll("[^0-9]", "")) * 1024.0;
  }
}
