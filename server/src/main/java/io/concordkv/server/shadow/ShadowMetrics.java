package io.concordkv.server.shadow;

import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.proto.v1.ShadowLatency;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import java.util.Locale;

/// The state of a shadow as metrics.
final class ShadowMetrics {
  private ShadowMetrics() {}

  static void collect(String keyspace, ShadowStatus status, MetricSamples out) {
    var report = status.getReport();
    String[] labels = {"keyspace", keyspace};
    var direction = report.getReversed() ? "to_etcd" : "from_etcd";
    for (var phase : ShadowReport.Phase.getDescriptor().getValues()) {
      out.flag(
          "concordkv_shadow_phase",
          "1 for the phase of a shadow.",
          phase.getNumber() == report.getPhaseValue(),
          "keyspace",
          keyspace,
          "phase",
          phase.getName().toLowerCase(Locale.ROOT),
          "direction",
          direction);
    }
    out.flag(
        "concordkv_shadow_has_problem",
        "1 if `concord shadow status` names a problem.",
        !status.getProblem().isEmpty(),
        labels);
    out.gauge(
        "concordkv_shadow_lag_seconds",
        "The age of the oldest change that the copy lacks. It grows while no replicator reports.",
        status.getLagMillis() / 1e3,
        labels);
    out.gauge(
        "concordkv_shadow_following_since_seconds",
        "The Unix time from which the copy has followed without a new base.",
        report.getFollowingSinceMillis() / 1e3,
        labels);
    out.counter(
        "concordkv_shadow_checked_revisions_total",
        "Revisions with equal results in etcd and in the keyspace.",
        report.getCheckedRevisions(),
        labels);
    out.counter(
        "concordkv_shadow_compared_responses_total",
        "Reads that were sent to etcd and to the keyspace.",
        report.getComparedResponses(),
        labels);
    out.counter(
        "concordkv_shadow_differences_total",
        "Differences between etcd and the keyspace.",
        report.getDifferences(),
        labels);
    collect(out, keyspace, "etcd", report.getEtcdSizeBytes(), report.getEtcdLatency());
    collect(out, keyspace, "concordkv", status.getSizeBytes(), report.getKeyspaceLatency());
  }

  private static void collect(
      MetricSamples out, String keyspace, String store, long sizeBytes, ShadowLatency latency) {
    String[] labels = {"keyspace", keyspace, "store", store};
    out.gauge("concordkv_shadow_size_bytes", "The size of one member's data.", sizeBytes, labels);
    out.gauge(
        "concordkv_shadow_read_median_seconds",
        "The median latency of the last compared reads.",
        latency.getMedianMicros() / 1e6,
        labels);
    out.gauge(
        "concordkv_shadow_read_p99_seconds",
        "The 99th percentile of the latency of the last compared reads.",
        latency.getP99Micros() / 1e6,
        labels);
  }
}
