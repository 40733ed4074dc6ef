package io.concordkv.shadow;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;

/// The state of a shadow as a message, with the problem that needs an operator.
public final class ShadowMessages {
  /// A replicator reports each second, and another one takes over after five.
  private static final long SILENT_MILLIS = 10_000;

  private static final String DOUBT = "acknowledged writes may be missing";
  private static final String STALE_READS = "etcd can still serve stale reads";
  private static final String REPAIR =
      "restore a new snapshot into etcd, and run `concord shadow reverse` again";

  private ShadowMessages() {}

  public static ShadowStatus status(ShadowState state) {
    var report = report(state);
    if (state.mode() == ShadowMode.FOLLOWING && state.differsAt() == 0) {
      // The report is up to a second old, and etcd has at least the revisions of its copy.
      long revision = Math.max(report.getEtcdRevision(), state.revision());
      report = report.toBuilder().setEtcdRevision(revision).build();
    }
    boolean silent =
        state.version() != 0
            && state.ageMillis() > SILENT_MILLIS
            && !ShadowReports.isOver(report)
            && report.getPhase() != Phase.STOPPING;
    var status =
        ShadowStatus.newBuilder()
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
            .build();
    return status.toBuilder().setProblem(problem(status, silent)).build();
  }

  private static ShadowReport report(ShadowState state) {
    try {
      return ShadowReport.parseFrom(state.report().toByteBuffer());
    } catch (InvalidProtocolBufferException invalid) {
      return ShadowReport.newBuilder().setProblem("the report cannot be read").build();
    }
  }

  private static String problem(ShadowStatus status, boolean silent) {
    var report = status.getReport();
    boolean differs =
        report.getPhase() != Phase.SWITCHED
            && (report.getOpenDifferences() > 0 || status.getDiffersAt() != 0);
    if (ShadowReports.isCopy(status)) {
      return "the keyspace is a closed copy of a shadow. If the clients no longer use etcd, run `concord shadow open`. Otherwise delete the copy with `concord shadow stop`";
    } else if (report.getPhase() == Phase.STOPPING) {
      return "an earlier `concord shadow stop` did not finish: run it again";
    } else if (silent) {
      var reverse = differs ? REPAIR : "run `concord shadow reverse` again, and start its etcd";
      return "no replicator has reported for %d s: %s"
          .formatted(
              status.getAgeMillis() / 1000,
              report.getReversed() ? reverse : "run `concord shadow start` again");
    } else if (ShadowReports.needsAcknowledgement(status)) {
      return DOUBT
          + ": "
          + ShadowReports.doubts(status)
          + ". Handle that, and run `concord shadow acknowledge`";
    } else if (differs) {
      return "the keyspace and etcd differ" + (report.getReversed() ? ": " + REPAIR : "");
    } else if (report.getRunningMembersCount() > 0 && !ShadowReports.isOver(report)) {
      return report.getOldEtcd().getStopped()
          ? "the old etcd " + ShadowReports.oldEtcd(status)
          : STALE_READS + ": stop " + String.join(", ", report.getRunningMembersList());
    }
    return report.getProblem();
  }

  /// The problem without the texts of the replicator, which a tenant can choose.
  public static String problemForOperators(ShadowStatus status) {
    var problem = status.getProblem();
    if (problem.startsWith(STALE_READS)) {
      return STALE_READS;
    } else if (problem.startsWith(DOUBT)) {
      return DOUBT;
    }
    return problem.equals(status.getReport().getProblem())
        ? "the replicator reports a problem"
        : problem;
  }
}
