package io.concordkv.shadow;

import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowReportOrBuilder;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// Interprets the stored state of a shadow.
public final class ShadowReports {
  private ShadowReports() {}

  static boolean isSwitching(ShadowReportOrBuilder report) {
    return report.getPhase() == Phase.COMPARING || report.getPhase() == Phase.FENCING;
  }

  /// Whether the clients have switched to the keyspace, and have not returned.
  public static boolean hasClients(ShadowReportOrBuilder report) {
    return report.getPhase() != Phase.STOPPING
        && report.getReversed() != (report.getPhase() == Phase.SWITCHED);
  }

  public static boolean hasReturned(ShadowReportOrBuilder report) {
    return report.getReversed() && report.getPhase() == Phase.SWITCHED;
  }

  /// Whether a restore or a promotion has closed the keyspace as the copy of a shadow.
  public static boolean isCopy(ShadowStatus status) {
    return status.getReport().getPhase() == Phase.STOPPING
        && status.getMode().equals(ShadowMode.CLOSED.name());
  }

  /// Whether no replicator is needed any more.
  static boolean isOver(ShadowReport report) {
    return report.getPhase() == Phase.SWITCHED
        && (report.getReversed() || report.getRunningMembersCount() == 0);
  }

  static boolean isSameShadow(ShadowReportOrBuilder a, ShadowReportOrBuilder b) {
    return a.getId() == b.getId() && a.getStartedMillis() == b.getStartedMillis();
  }

  /// Completes the report of a switch whose replicator did not write `old_etcd`.
  static ShadowReport upgraded(ShadowStatus status) {
    var report = status.getReport();
    if (report.getReversed()
        || !hasClients(report)
        || report.getOldEtcd().getRevision() == report.getSwitchedRevision()) {
      return report;
    }
    var upgraded = report.toBuilder();
    retire(upgraded, report.getSwitchedRevision(), status.getCopiesUsers());
    upgraded.getOldEtcdBuilder().setCheckedMillis(report.getSwitchedMillis());
    report.getDifferenceNotesList().reversed().stream()
        .limit(report.getOpenDifferences())
        .forEach(upgraded::addLosses);
    return upgraded.build();
  }

  /// Notes the state in which the clients leave etcd.
  static void retire(ShadowReport.Builder report, long revision, boolean withUsers) {
    report
        .getOldEtcdBuilder()
        .setCluster(report.getEtcdCluster())
        .setFence(report.getId())
        .setRevision(revision)
        .setUsers(withUsers ? report.getEtcdUsers() : "");
  }

  /// Why the store of the clients may lack acknowledged writes, or empty if there is no such
  /// reason.
  public static String doubts(ShadowStatus status) {
    var report = upgraded(status);
    var doubts = new ArrayList<String>();
    report.getLossesList().forEach(note -> doubts.add(note.getText()));
    if (hasUncopiedRevisions(status)) {
      doubts.add(
          "the rollback was forced at revision %d, so etcd may lack the keyspace's revisions %d to %d"
              .formatted(
                  report.getSwitchedRevision(),
                  report.getSwitchedRevision() + 1,
                  status.getRevision()));
    }
    boolean observed = hasClients(report) && report.getRunningMembersCount() > 0;
    if (!observed && (hasClients(report) || hasReturned(report))) {
      if (report.getOldEtcd().getUnverified()) {
        doubts.add(
            "no replicator has seen the old etcd stay unchanged and stop. Make sure that all its members have stopped, and that nobody has disarmed its alarm");
      } else if (report.getUncheckedMembersCount() > 0) {
        doubts.add(
            "no replicator has seen %s stop. Make sure that etcd has stopped there, and that nobody has disarmed its alarm"
                .formatted(String.join(", ", report.getUncheckedMembersList())));
      }
    }
    return String.join("; ", doubts);
  }

  static boolean hasUncopiedRevisions(ShadowStatus status) {
    var report = status.getReport();
    return hasReturned(report) && status.getRevision() > report.getSwitchedRevision();
  }

  public static boolean needsAcknowledgement(ShadowStatus status) {
    var doubts = doubts(status);
    return !doubts.isEmpty() && !doubts.equals(status.getReport().getAcknowledged());
  }

  /// What the operator should know before a switch.
  public static List<String> warnings(ShadowReport report) {
    var warnings = new ArrayList<>(report.getWarningsList());
    if (!report.getReversed()
        && !isOver(report)
        && report.getEtcdRequiresLogin()
        && report.getEtcdVersion().startsWith("3.4.")) {
      warnings.add(
          "while it is fenced, etcd 3.4 lets any client change its users and roles. Stop it right after the switch");
    }
    return warnings;
  }

  /// The state of the old etcd as the replicator last saw it. Empty if it observes no etcd.
  public static String oldEtcd(ShadowStatus status) {
    var report = upgraded(status);
    var old = report.getOldEtcd();
    if (report.getMemberAddressesCount() == 0 || !(hasClients(report) || hasReturned(report))) {
      return "";
    } else if (report.getRunningMembersCount() == 0) {
      return "did not respond at the last check, "
          + Instant.ofEpochMilli(old.getCheckedMillis()).truncatedTo(ChronoUnit.SECONDS);
    }
    return old.getStopped()
        ? "has stopped, but not for long enough to rule out a restart"
        : "may still run at " + String.join(", ", report.getRunningMembersList());
  }

  /// It completes the sentence "The shadow is ...".
  public static String phase(ShadowReport report) {
    boolean reversed = report.getReversed();
    return switch (report.getPhase()) {
      case LOADING -> "loading a snapshot of etcd";
      case FOLLOWING -> {
        if (!reversed) {
          yield "following etcd";
        }
        yield report.getOpenDifferences() > 0 ? "stopped at a difference" : "keeping etcd current";
      }
      case COMPARING -> "comparing all keys for a switch";
      case FENCING -> "switching, with writes stopped";
      case ABORTING -> "lifting the fence of an aborted switch";
      case SWITCHED -> reversed ? "switched back to etcd" : "switched to the keyspace";
      case STOPPING -> "being stopped";
      case UNRECOGNIZED -> "in a phase of a newer release";
    };
  }
}
