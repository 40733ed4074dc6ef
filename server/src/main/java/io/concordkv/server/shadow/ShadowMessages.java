package io.concordkv.server.shadow;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.proto.v1.ShadowLatency;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.server.metrics.MetricSamples;
import java.util.Locale;

/// The state of a shadow as a message and as metrics.
final class ShadowMessages {
  /// A follower reports each second, and another one takes over after five.
  private static final long SILENT_MILLIS = 10_000;

  private static final String STALE_READS = "etcd can still serve stale reads";

  private ShadowMessages() {}

  static ShadowStatus status(ShadowState state) {
    var report = report(state);
    if (state.mode() == ShadowMode.FOLLOWING && state.differsAt() == 0) {
      // The report is up to a second old, and etcd has at least the revisions of its copy.
      long revision = Math.max(report.getEtcdRevision(), state.revision());
      report = report.toBuilder().setEtcdRevision(revision).build();
    }
    boolean silent = state.version() != 0 && state.ageMillis() > SILENT_MILLIS && !isOver(report);
    return ShadowStatus.newBuilder()
        .setMode(state.mode().name())
        .setVersion(state.version())
        .setOwner(state.owner())
        .setAgeMillis(state.version() == 0 ? 0 : state.ageMillis())
        .setReport(report)
        .setCopiesUsers(state.copiesUsers())
        .setDiffersAt(state.differsAt())
        .setRevision(state.revision())
        .setCompactRevision(state.compactRevision())
        .setKeys(state.keys())
        .setSizeBytes(state.sizeBytes())
        .setHasUsers(state.hasUsers())
        .setAuthEnabled(state.authEnabled())
        .setAuthRevision(state.authRevision())
        .setLagMillis(report.getLagMillis() + (silent ? state.ageMillis() : 0))
        .setProblem(problem(state, report, silent))
        .build();
  }

  private static ShadowReport report(ShadowState state) {
    try {
      return ShadowReport.parseFrom(state.report().toByteBuffer());
    } catch (InvalidProtocolBufferException invalid) {
      return ShadowReport.newBuilder().setProblem("the report cannot be read").build();
    }
  }

  /// Whether no follower is needed any more.
  private static boolean isOver(ShadowReport report) {
    return report.getPhase() == ShadowReport.Phase.SWITCHED && report.getRunningMembersCount() == 0;
  }

  private static String problem(ShadowState state, ShadowReport report, boolean silent) {
    if (report.getPhase() == ShadowReport.Phase.STOPPING) {
      return "`concord shadow stop` has not ended: repeat it";
    } else if (silent) {
      return "no follower has reported for %d s: run `concord shadow %s` again"
          .formatted(state.ageMillis() / 1000, report.getReversed() ? "reverse" : "start");
    } else if (report.getOpenDifferences() > 0 || state.differsAt() != 0) {
      return "the keyspace and etcd differ";
    } else if (report.getRunningMembersCount() > 0) {
      return STALE_READS + ": stop " + String.join(", ", report.getRunningMembersList());
    }
    return report.getProblem();
  }

  /// The problem without the texts of the follower, which a tenant can choose.
  static String problemForOperators(ShadowStatus status) {
    var problem = status.getProblem();
    if (problem.startsWith(STALE_READS)) {
      return STALE_READS;
    }
    return problem.equals(status.getReport().getProblem())
        ? "the follower reports a problem"
        : problem;
  }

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
        "The age of the oldest change that the copy lacks. It grows while no follower reports.",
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
