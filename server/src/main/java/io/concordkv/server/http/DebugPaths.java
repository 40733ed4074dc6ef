package io.concordkv.server.http;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.Map;

/// The paths below `/debug/`. A JVM has other tools than a program in Go, so `/debug/pprof/` names
/// them.
final class DebugPaths {
  private static final String PROFILES = "/debug/pprof";

  private DebugPaths() {}

  static HttpAnswer answer(String method, String path, boolean profiling) {
    if (path.equals("/debug/vars")) {
      return method.equals("GET") ? variables() : HttpAnswer.onlyGet();
    }
    return profiling && path.startsWith(PROFILES)
        ? HttpAnswer.error(501, advice(ProcessHandle.current().pid()).strip())
        : HttpAnswer.notFound();
  }

  private static String advice(long process) {
    return """
    This server runs on a JVM, which has no profiles in the format of pprof. With PID %1$d:
      CPU and allocation profile:  jcmd %1$d JFR.start duration=30s filename=profile.jfr
      stacks of all threads:       jcmd %1$d Thread.dump_to_file threads.txt
      classes on the heap:         jcmd %1$d GC.class_histogram
    """
        .formatted(process);
  }

  /// The names of Go's `expvar` that have a counterpart. The command line is left out, because it
  /// may hold secrets.
  private static HttpAnswer variables() {
    var memory = ManagementFactory.getMemoryMXBean();
    var heap = memory.getHeapMemoryUsage();
    long collections = 0;
    for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      collections += collector.getCollectionCount();
    }
    Map<String, Long> statistics = new LinkedHashMap<>();
    statistics.put("Alloc", heap.getUsed());
    statistics.put("Sys", heap.getCommitted() + memory.getNonHeapMemoryUsage().getCommitted());
    statistics.put("HeapAlloc", heap.getUsed());
    statistics.put("HeapSys", heap.getCommitted());
    statistics.put("NumGC", collections);
    var fields = new StringBuilder();
    statistics.forEach((name, value) ->
        fields
            .append(fields.isEmpty() ? "" : ",")
            .append('"')
            .append(name)
            .append("\":")
            .append(value));
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : 0;
    return HttpAnswer.json(
            "{\n\"file_descriptor_limit\": " + files + ",\n\"memstats\": {" + fields + "}\n}\n")
        .with("Content-Type", "application/json; charset=utf-8")
        .with("Transfer-Encoding", "chunked");
  }
}
