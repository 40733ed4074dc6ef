package io.concordkv.edge.metrics;

import io.concordkv.edge.wire.BackupMessages;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupTargetStatus;

/// The age of the backups, and the problems of their schedules. All members with data report the
/// same values.
record BackupMetrics(BackupStatusResponse status) implements MetricSource {
  @Override
  public void collect(MetricSamples out) {
    var schedules = status.getSchedulesList();
    out.gauge(
        "concordkv_backup_age_seconds",
        "Age of the newest saved state; -1 without a backup.",
        ageSeconds(BackupMessages.savedMillis(status)));
    out.gauge("concordkv_backup_schedules", "Schedules of backups.", schedules.size());
    out.gauge(
        "concordkv_backup_overdue_schedules",
        "Schedules whose backup or upload is much too late.",
        schedules.stream().filter(BackupTargetStatus::getOverdue).count());
    out.gauge(
        "concordkv_backup_failing_schedules",
        "Schedules with an error.",
        schedules.stream().filter(each -> !each.getError().isEmpty()).count());
    out.gauge(
        "concordkv_backup_primary_lacks_schedule",
        "1 if only the standby cluster has backup schedules, so no backup runs.",
        status.getPrimaryLacksSchedule() ? 1 : 0);
    for (var each : schedules) {
      out.gauge(
          "concordkv_backup_gap_seconds",
          "Sum of the long gaps of a schedule that have ended within a day.",
          BackupMessages.recentGaps(each, status.getTimeMillis()).stream()
                  .mapToLong(gap -> gap.toMillis() - gap.fromMillis())
                  .sum()
              / 1000.0,
          "schedule",
          each.getName());
      out.gauge(
          "concordkv_backup_proof_age_seconds",
          "Age of the last proven restore of a schedule; -1 without one.",
          ageSeconds(each.getProof().getTimeMillis()),
          "schedule",
          each.getName());
      out.gauge(
          "concordkv_backup_schedule_age_seconds",
          "Age of the newest saved state of a schedule; -1 without a backup.",
          ageSeconds(each.getSavedMillis()),
          "schedule",
          each.getName());
      out.gauge(
          "concordkv_backup_size_bytes",
          "Stored size of the newest backup of a schedule.",
          each.getBackupsCount() == 0 ? 0 : each.getBackupsList().getLast().getSizeBytes(),
          "schedule",
          each.getName());
    }
  }

  private double ageSeconds(long savedMillis) {
    return savedMillis == 0 ? -1 : Math.max(0, status.getTimeMillis() - savedMillis) / 1000.0;
  }
}
