package io.concordkv.inspection.load;

import com.sun.management.OperatingSystemMXBean;
import io.concordkv.edge.metrics.CallCounts;
import io.concordkv.edge.metrics.LatencyCounts;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.MethodLoad;
import io.concordkv.proto.v1.StoreGrpc;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// One reading of the counters of a member. Two readings give the load between them.
final class LoadCounts {
  private static final Set<String> READS =
      Set.of(KVGrpc.SERVICE_NAME + "/Range", StoreGrpc.SERVICE_NAME + "/Read");
  private static final Set<String> WRITES =
      Set.of(
          KVGrpc.SERVICE_NAME + "/Put",
          KVGrpc.SERVICE_NAME + "/DeleteRange",
          KVGrpc.SERVICE_NAME + "/Txn",
          KeyedKVGrpc.SERVICE_NAME + "/Put",
          KeyedKVGrpc.SERVICE_NAME + "/DeleteRange",
          KeyedKVGrpc.SERVICE_NAME + "/Txn",
          StoreGrpc.SERVICE_NAME + "/Commit",
          StoreGrpc.SERVICE_NAME + "/KeyedCommit");
  private static final String INSPECTION = InspectionGrpc.SERVICE_NAME + "/";
  private static final CallCounts.Completed NONE =
      new CallCounts.Completed(new long[LatencyCounts.BUCKETS], 0);

  private final long nanos = System.nanoTime();
  private final long cpuMillis =
      ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
          ? system.getProcessCpuTime() / 1_000_000
          : 0;
  private final Map<String, CallCounts.Completed> methods;
  private final long[] logSyncs;
  private final long receivedBytes;
  private final long sentBytes;

  LoadCounts(CallCounts calls, MemberMetrics member) {
    methods = calls.completed(name -> !name.startsWith(INSPECTION));
    logSyncs = member.fineLogSyncs().addTo(new long[LatencyCounts.BUCKETS]);
    receivedBytes = calls.receivedBytes(name -> !name.startsWith(INSPECTION));
    sentBytes = calls.sentBytes(name -> !name.startsWith(INSPECTION));
  }

  /// A sample without its time and its states.
  LoadSample.Builder since(LoadCounts earlier) {
    var sample =
        LoadSample.newBuilder()
            .setDurationMillis(millisSince(earlier))
            .setLogSyncs(LatencyMessages.between(earlier.logSyncs, logSyncs))
            .setReceivedBytes(Math.max(0, receivedBytes - earlier.receivedBytes))
            .setSentBytes(Math.max(0, sentBytes - earlier.sentBytes))
            .setCpuMillis(Math.max(0, cpuMillis - earlier.cpuMillis));
    for (var method : methodsSince(earlier)) {
      sample.setRequests(sample.getRequests() + method.getLatency().getCount());
      sample.setErrors(sample.getErrors() + method.getErrors());
      if (READS.contains(method.getMethod())) {
        sample.setReads(LatencyMessages.sum(sample.getReads(), method.getLatency()));
      } else if (WRITES.contains(method.getMethod())) {
        sample.setWrites(LatencyMessages.sum(sample.getWrites(), method.getLatency()));
      }
    }
    return sample;
  }

  /// The methods that had calls.
  List<MethodLoad> methodsSince(LoadCounts earlier) {
    return methods.entrySet().stream()
        .map(method -> {
          var before = earlier.methods.getOrDefault(method.getKey(), NONE);
          var now = method.getValue();
          return MethodLoad.newBuilder()
              .setMethod(method.getKey())
              .setDurationMillis(millisSince(earlier))
              .setErrors(now.errors() - before.errors())
              .setLatency(LatencyMessages.between(before.buckets(), now.buckets()))
              .build();
        })
        .filter(method -> method.getLatency().getCount() > 0 || method.getErrors() > 0)
        .toList();
  }

  int millisSince(LoadCounts earlier) {
    return Math.clamp((nanos - earlier.nanos) / 1_000_000, 1, Integer.MAX_VALUE / 2);
  }
}
