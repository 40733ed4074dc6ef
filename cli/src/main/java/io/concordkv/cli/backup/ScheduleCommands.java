package io.concordkv.cli.backup;

import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.cli.print.TerminalCheck;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupTargetStatus;
import io.concordkv.proto.v1.ScheduleBackupRequest;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The commands for the backups that the cluster makes by itself.
final class ScheduleCommands {
  private ScheduleCommands() {}

  abstract static class OfTarget extends OfBackups {
    @Parameters(
        arity = "0..1",
        paramLabel = "TARGET",
        description = "a name in the setting --backup-target of the members")
    private String target = "";

    String name() {
      var _ = json();
      if (target.isBlank() || target.contains("/")) {
        throw badArguments(
            "the name of a target is needed. Members get their targets with --backup-target=NAME=URL");
      }
      return target.strip().toLowerCase(Locale.ROOT);
    }
  }

  @Command(
      name = "schedule",
      description = {
        "Create or change the backup schedule for a target",
        "The first backup starts immediately. Omitted options keep their current values."
      })
  static final class Schedule extends OfTarget {
    @Option(
        names = "--every",
        paramLabel = "PERIOD",
        description = "interval between full backups (default: 24h)")
    private @Nullable String every;

    @Option(names = "--keep", paramLabel = "PERIOD", description = "retention period (default: 7d)")
    private @Nullable String keep;

    @Option(
        names = "--continuous",
        description = "upload all changes between full backups (default: true)")
    private @Nullable Boolean continuous;

    @Option(
        names = "--upload-every",
        paramLabel = "PERIOD",
        description = "interval between uploads of changes (default: 10s)")
    private @Nullable String upload;

    @Option(names = "--now", description = "start a full backup at once")
    private boolean now;

    @Option(
        names = "--prove-every",
        paramLabel = "PERIOD",
        description =
            "interval between test restores into a temporary node on the leader; 0: none (default: 0)")
    private @Nullable String prove;

    @Option(
        names = "--adopt",
        description =
            "take over the repository of another cluster, replace a lost one, accept lost writes, or end a fork")
    private boolean adopt;

    @Option(
        names = "--yes",
        description =
            "confirm that older releases cannot open the cluster's data after its first backup")
    private boolean yes;

    @Override
    public void run() throws IOException {
      var request = ScheduleBackupRequest.newBuilder().setName(name()).setNow(now).setAdopt(adopt);
      if (prove != null) {
        request.setProveMillis(BackupTimes.period("--prove-every", prove).toMillis());
      }
      if (every != null) {
        request.setEveryMillis(BackupTimes.period("--every", every).toMillis());
      }
      if (keep != null) {
        request.setKeepMillis(BackupTimes.period("--keep", keep).toMillis());
      }
      if (upload != null && Boolean.FALSE.equals(continuous)) {
        throw badArguments("--upload-every and --continuous=false are mutually exclusive");
      } else if (upload != null) {
        request.setUploadMillis(BackupTimes.period("--upload-every", upload).toMillis());
      } else if (continuous != null) {
        request.setUploadMillis(continuous ? BackupSchedule.usual("", 0).uploadMillis() : 0);
      }
      var before = status();
      requireFormat(before, yes);
      questionShortKeep(before, request.build());
      cluster().backups().schedule(request.build());
      for (var each : status().getSchedulesList()) {
        if (each.getName().equals(name())) {
          out()
              .line(
                  json()
                      ? JsonText.of(each)
                      : rules(each) + ". `concord backup status` shows the results");
        }
      }
    }

    /// Such a period is more often a wrong unit than a wish, and pruning cannot be undone.
    private void questionShortKeep(BackupStatusResponse status, ScheduleBackupRequest request)
        throws IOException {
      long everyMillis =
          request.hasEveryMillis()
              ? request.getEveryMillis()
              : status.getSchedulesList().stream()
                  .filter(each -> each.getName().equals(name()))
                  .mapToLong(BackupTargetStatus::getEveryMillis)
                  .findAny()
                  .orElse(BackupSchedule.usual("", 0).everyMillis());
      if (request.hasKeepMillis() && request.getKeepMillis() < everyMillis) {
        warn(
            "--keep=%s is shorter than the %s between two full backups, so each one soon deletes all earlier ones"
                .formatted(
                    BackupTimes.shownPeriod(request.getKeepMillis()),
                    BackupTimes.shownPeriod(everyMillis)));
        if (!yes && TerminalCheck.isThere()) {
          requireConsent("Deleted backups are lost.");
        }
      }
    }
  }

  @Command(name = "unschedule", description = "Remove a schedule, but keep its backups")
  static final class Unschedule extends OfTarget {
    @Override
    public void run() {
      cluster().backups().unschedule(name());
      result("Schedule " + name() + " ended; its backups stay", "name", name());
    }
  }

  @Command(
      name = "status",
      description = {
        "Print the schedules with their newest saved state",
        "The exit code is 1 if a schedule fails or is overdue, or if only a standby has one."
      })
  static final class Status extends OfBackups {
    @Option(
        names = "--wait",
        paramLabel = "PERIOD",
        description =
            "first wait at most this long until all schedules have saved the current state")
    private @Nullable String wait;

    @Override
    public void run() throws InterruptedException {
      long deadline =
          System.nanoTime() + (wait == null ? 0 : BackupTimes.period("--wait", wait).toNanos());
      var status = status();
      long since = status.getTimeMillis();
      while (!hasSaved(status, since)
          && status.getSchedulesCount() > 0
          && System.nanoTime() - deadline < 0) {
        Thread.sleep(100);
        status = status();
      }
      if (json()) {
        out().line(JsonText.of(status));
      } else {
        print(status);
      }
      out().flush();
      for (var schedule : status.getSchedulesList()) {
        for (var each : schedule.getBackupsList()) {
          ClockDoubts.ofEnd(each.getId(), each.getToMillis(), status.getTimeMillis())
              .ifPresent(this::warn);
        }
      }
      for (var each : status.getManual().getBackupsList()) {
        ClockDoubts.ofEnd(each.getId(), each.getToMillis(), status.getTimeMillis())
            .ifPresent(this::warn);
      }
      if (status.getSchedulesList().stream()
          .anyMatch(each -> each.getOverdue() || !each.getError().isEmpty())) {
        throw failure("a schedule fails or is overdue");
      } else if (status.getPrimaryLacksSchedule()) {
        throw failure(
            "no backups are made: the primary cluster has no schedule. Run `concord backup schedule` there");
      } else if (wait != null && !hasSaved(status, since)) {
        throw failure("the current state is still not backed up after " + wait);
      } else if (wait != null
          && status.getSchedulesList().stream().anyMatch(each -> each.getSavedMillis() < since)) {
        warn(
            "a schedule without uploads lacks the writes after its last full backup. `concord backup schedule NAME --now` saves them");
      }
    }

    /// A schedule without uploads has saved all that it will if no full backup is due.
    private static boolean hasSaved(BackupStatusResponse status, long sinceMillis) {
      return status.getSchedulesCount() > 0
          && status.getSchedulesList().stream()
              .allMatch(each ->
                  each.getNextMillis() > sinceMillis
                      && !ClockDoubts.isFuture(each.getSavedMillis(), status.getTimeMillis())
                      && (each.getUploadMillis() == 0 || each.getSavedMillis() > sinceMillis));
    }

    private void print(BackupStatusResponse status) {
      if (!status.getRestore().getDescription().isEmpty()) {
        out().line(ShownText.of("Unfinished: " + status.getRestore().getDescription()));
      }
      for (var each : status.getSchedulesList()) {
        out().line(rules(each));
        print(each);
        each.getGapsList()
            .forEach(gap ->
                fact(
                    "gap",
                    BackupTimes.shown(gap.getFromMillis())
                        + " to "
                        + BackupTimes.shown(gap.getToMillis())
                        + (gap.getCause().isEmpty() ? "" : ": " + gap.getCause())));
        var proof = each.getProof();
        fact(
            "proven restore",
            each.hasProof()
                ? "%s: %d keys, %d of %d shards compared"
                    .formatted(
                        BackupTimes.shown(proof.getTimeMillis()),
                        proof.getKeys(),
                        proof.getComparedShards(),
                        proof.getShards())
                : each.getProveMillis() == 0 ? "never; see --prove-every" : "not yet");
        fact(
            "next backup",
            each.hasCopiedBytes()
                ? "running, " + GoText.humanBytes(each.getCopiedBytes()) + " read"
                : BackupTimes.shown(each.getNextMillis()));
        fact(
            "state",
            status.getPaused()
                ? "paused while the cluster is not the primary"
                : !each.getError().isEmpty()
                    ? "failing: " + each.getError()
                    : each.getOverdue()
                        ? "overdue"
                        : each.getSavedMillis() == 0
                            ? "starting"
                            : each.getGapsCount() > 0 ? "ok, with earlier gaps" : "ok");
      }
      if (status.getSchedulesCount() > 0) {
        out().line("Not checked: the content of the objects. `concord backup verify` reads it");
      } else {
        out()
            .line(
                status.getTargetsCount() == 0
                    ? "No schedule. Start the members with --backup-target=NAME=URL, and run `concord backup schedule NAME`"
                    : "No schedule. The targets for `concord backup schedule` are: "
                        + String.join(", ", status.getTargetsList()));
      }
      if (status.hasManual()) {
        out().line("Last `concord backup save`");
        print(status.getManual());
      }
    }

    private void print(BackupTargetStatus each) {
      fact("repository", each.getLocation() + (each.getEncrypted() ? " (encrypted)" : ""));
      fact("saved up to", BackupTimes.shown(each.getSavedMillis()));
      if (each.getBackupsCount() > 0) {
        var newest = each.getBackupsList().getLast();
        fact("newest backup", newest.getId() + ", " + GoText.humanBytes(newest.getSizeBytes()));
      }
    }

    private void fact(String name, String value) {
      out().line("  %-14s %s".formatted(name, ShownText.of(value)));
    }
  }

  private static String rules(BackupTargetStatus each) {
    return "Schedule %s: a full backup every %s%s, kept for %s%s"
        .formatted(
            each.getName(),
            BackupTimes.shownPeriod(each.getEveryMillis()),
            each.getUploadMillis() == 0
                ? ""
                : ", changes every " + BackupTimes.shownPeriod(each.getUploadMillis()),
            BackupTimes.shownPeriod(each.getKeepMillis()),
            each.getProveMillis() == 0
                ? ""
                : ", proven every " + BackupTimes.shownPeriod(each.getProveMillis()));
  }
}
