package io.concordkv.edge.metrics;

import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.admission.KeyspaceCounts;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.cluster.ShardMap;

/// The calls, bytes and waiting times of each keyspace. The node bounds the number of keyspaces.
final class AdmissionMetrics {
  /// The label of the keyspaces beyond the bound. No keyspace can have this name.
  private static final String OTHERS = "(other)";

  private static final String PREFIX = "concordkv_keyspace_";

  private AdmissionMetrics() {}

  /// On the loop of the node.
  static void collect(FairAdmission admission, ShardMap map, MetricSamples out) {

    admission
        .counts()
        .forEach((id, counts) -> {
          var keyspace = map.keyspace(id);
          if (keyspace != null) {
            collect(keyspace.name(), counts, out);
          }
        });
    var others = admission.otherCounts();
    if (others.get(Count.READS) + others.get(Count.WRITES) > 0) {
      collect(OTHERS, others, out);
    }
  }

  private static void collect(String name, KeyspaceCounts counts, MetricSamples out) {
    var reads = new String[] {"keyspace", name, "kind", "read"};
    var writes = new String[] {"keyspace", name, "kind", "write"};
    var calls = "Calls for keys, grants, revocations and compactions.";
    out.counter(PREFIX + "calls_total", calls, counts.get(Count.READS), reads);
    out.counter(PREFIX + "calls_total", calls, counts.get(Count.WRITES), writes);
    var bytes = "Keys and values that calls have read or written.";
    out.counter(PREFIX + "bytes_total", bytes, counts.get(Count.READ_BYTES), reads);
    out.counter(PREFIX + "bytes_total", bytes, counts.get(Count.WRITTEN_BYTES), writes);
    var label = new String[] {"keyspace", name};
    out.counter(
        PREFIX + "delayed_calls_total",
        "Calls that had to wait for admission.",
        counts.get(Count.DELAYED),
        label);
    out.counter(
        PREFIX + "wait_seconds_total",
        "Time that calls have waited for admission.",
        counts.get(Count.WAIT_NANOS) / 1e9,
        label);
    out.counter(
        PREFIX + "refused_calls_total",
        "Calls that could not be admitted in time, or found the queue full.",
        counts.get(Count.REFUSED),
        label);
    out.counter(
        PREFIX + "rate_limited_calls_total",
        "Calls beyond the rate limit, also if it only reports.",
        counts.get(Count.RATE_LIMITED),
        label);
    out.gauge(
        PREFIX + "waiting_calls",
        "Calls that wait for admission.",
        counts.get(Count.WAITING),
        label);
  }
}
