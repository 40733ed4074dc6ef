package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.edge.wire.BackupMessages;
import io.concordkv.proto.v1.BackupGap;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupTargetStatus;
import io.concordkv.proto.v1.Finding;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// The findings about backups.
final class BackupChecks {
  /// An older backup is a finding for a cluster without a schedule.
  private static final Duration RECENT = Duration.ofDays(2);

  private BackupChecks() {}

  static Stream<Finding.Builder> failingSchedule(ClusterFacts facts) {
    return facts.description().getBackups().getSchedulesList().stream()
        .filter(each -> each.getOverdue() || !each.getError().isEmpty())
        .map(each ->
            finding(
                    "backup-failing",
                    WARNING,
                    "The backup schedule %s %s"
                        .formatted(
                            each.getName(), each.getError().isEmpty() ? "is overdue" : "fails"))
                .setCause(
                    newest(each.getSavedMillis())
                        + (each.getError().isEmpty()
                            ? ""
                            : " The error is: " + each.getError() + "."))
                .setRemedy(
                    each.getError().contains("--adopt")
                        ? "Follow the advice in the error. For lost writes, see docs/operate/recovery.md#lost-writes."
                        : "Correct the cause. The schedule then continues by itself.")
                .setCommand("concord backup status"));
  }

  /// Adds the causes of gaps from the reports of all members, since only a leader learns them.
  static BackupStatusResponse withGapCauses(
      BackupStatusResponse own, List<BackupStatusResponse> reports) {
    var status = own.toBuilder();
    for (var schedule : status.getSchedulesBuilderList()) {
      for (var gap : schedule.getGapsBuilderList()) {
        reports.stream()
            .flatMap(report -> report.getSchedulesList().stream())
            .filter(each -> each.getName().equals(schedule.getName()))
            .flatMap(each -> causes(each, gap.getFromMillis()))
            .findFirst()
            .ifPresent(gap::setCause);
      }
    }
    return status.build();
  }

  private static Stream<String> causes(BackupTargetStatus schedule, long fromMillis) {
    return schedule.getGapsList().stream()
        .filter(gap -> gap.getFromMillis() == fromMillis)
        .map(BackupGap::getCause)
        .filter(cause -> !cause.isEmpty());
  }

  private static String explanation(BackupTargetStatus schedule, BackupIndex.Gap gap) {
    return causes(schedule, gap.fromMillis())
        .findFirst()
        .map(cause -> "Cause: " + cause + ".")
        .orElse(
            "Either no backup was running, or the leader of that time has restarted or is down. Its log then names the cause.");
  }

  static Stream<Finding.Builder> recentGap(ClusterFacts facts) {
    var status = facts.description().getBackups();
    return status.getSchedulesList().stream()
        .flatMap(each ->
            BackupMessages.recentGaps(each, status.getTimeMillis()).reversed().stream()
                .limit(1)
                .map(gap ->
                    finding(
                            "backup-gap",
                            WARNING,
                            "The backups of the schedule " + each.getName() + " have a gap")
                        .setCause(
                            "A restore to a time between %s and %s may lack writes. %s"
                                .formatted(
                                    Instant.ofEpochMilli(gap.fromMillis()),
                                    Instant.ofEpochMilli(gap.toMillis()),
                                    explanation(each, gap)))
                        .setRemedy(
                            "Earlier and later times are restorable. This finding ends after a day, or when the backups of that time are pruned.")
                        .setCommand("concord backup status")));
  }

  static Stream<Finding.Builder> futureBackup(ClusterFacts facts) {
    var status = facts.description().getBackups();
    return status.getSchedulesList().stream()
        .flatMap(schedule ->
            schedule.getBackupsList().stream()
                .filter(each -> ClockDoubts.isFuture(each.getToMillis(), status.getTimeMillis()))
                .limit(1)
                .map(each ->
                    finding(
                            "backup-future",
                            NOTICE,
                            "A backup of the schedule " + schedule.getName() + " has future times")
                        .setCause(
                            "A clock is or was wrong: the backup %s ends at %s."
                                .formatted(each.getId(), Instant.ofEpochMilli(each.getToMillis())))
                        .setRemedy(
                            "Check the clocks of all members. A restore of the latest state is not affected. This finding ends when that time has passed, or the backup is pruned.")
                        .setCommand("concord backup status")));
  }

  /// Only a notice, because the operator may save snapshots or disks instead.
  static Stream<Finding.Builder> noRecentBackup(ClusterFacts facts) {
    var status = facts.description().getBackups();
    long saved = status.getManual().getSavedMillis();
    if (status.getPaused()
        || status.getSchedulesCount() > 0
        || status.getTimeMillis() - saved <= RECENT.toMillis()
        || facts.shards().stream().allMatch(shard -> shard.getKeys() == 0)) {
      return Stream.empty();
    }
    return Stream.of(
        finding(
                "no-backup",
                NOTICE,
                saved == 0 ? "The cluster has no backup" : "The cluster has no recent backup")
            .setCause(
                (saved == 0 ? "" : newest(saved) + " ")
                    + "Replicas do not protect against a wrong deletion, or the loss of all members.")
            .setRemedy(
                "Save a backup, or let the cluster do so with `concord backup schedule`."
                    + " After the first backup, releases without backups cannot open the data.")
            .setCommand(
                status.getTargetsCount() == 0
                    ? "concord backup save ./backups --yes"
                    : "concord backup schedule " + status.getTargets(0) + " --yes"));
  }

  static Stream<Finding.Builder> unfinishedRestore(ClusterFacts facts) {
    return Stream.of(facts.description().getBackups().getRestore().getDescription())
        .filter(restore -> !restore.isEmpty())
        .map(restore ->
            finding("restore-unfinished", WARNING, "A restore is not finished")
                .setCause("Currently, " + restore + ".")
                .setRemedy(
                    "Complete or cancel it. It holds disk space, and blocks switchovers and other restores.")
                .setCommand("concord backup status"));
  }

  private static String newest(long savedMillis) {
    return savedMillis == 0
        ? "It has saved nothing yet."
        : "The newest saved state is from " + Instant.ofEpochSecond(savedMillis / 1000) + ".";
  }
}
