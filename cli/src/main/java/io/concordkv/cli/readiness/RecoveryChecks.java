package io.concordkv.cli.readiness;

import static io.concordkv.cli.readiness.CheckResult.failed;
import static io.concordkv.cli.readiness.CheckResult.passed;
import static io.concordkv.cli.readiness.CheckResult.unknown;

import io.concordkv.base.text.Periods;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupTargetStatus;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.ShardDescription;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/// The checks that the data survives a mistake, and the loss of the whole cluster.
final class RecoveryChecks {
  /// The time that a proof may take, beyond its period.
  private static final Duration PROOF_GRACE = Duration.ofDays(1);

  /// The largest recovery point objective that passes.
  private static final Duration MAX_LOSS = Duration.ofMinutes(15);

  /// A wrong deletion must stay reversible until someone notices it.
  private static final Duration MIN_KEEP = Duration.ofDays(1);

  private static final Duration MAX_PROOF_PERIOD = Duration.ofDays(31);

  private RecoveryChecks() {}

  /// Passes if one schedule is in order, and the members agree on all targets. The check `health`
  /// reports other schedules that fail.
  static CheckResult backup(ProductionFacts facts) {
    var status = facts.diagnosis().getCluster().getBackups();
    if (status.getSchedulesCount() == 0) {
      return failed("The cluster has no backup schedule.", firstSchedule(status));
    }
    long keys = facts.shards().stream().mapToLong(ShardDescription::getKeys).sum();
    var results =
        status.getSchedulesList().stream().map(each -> schedule(status, each, keys)).toList();
    var best =
        results.stream()
            .filter(result -> result.status() == CheckResult.Status.PASSED)
            .findFirst()
            .orElse(results.getFirst());
    return status.getSchedulesList().stream()
        .map(each -> SharedTargetCheck.of(facts, each.getName()))
        .reduce(best, CheckResult::and);
  }

  private static String firstSchedule(BackupStatusResponse status) {
    var advice =
        status.getTargetsCount() == 0
            ? "Restart the members with --backup-target=nightly=PLACE, and run concord backup schedule nightly"
            : "Run concord backup schedule " + status.getTargets(0);
    return status.getFormatInUse()
        ? advice + " --prove-every=7d."
        : advice + " --prove-every=7d --yes. Releases without backups cannot open the data then.";
  }

  /// @param keys the number of keys in the cluster
  private static CheckResult schedule(
      BackupStatusResponse status, BackupTargetStatus schedule, long keys) {
    var subject = "The schedule " + schedule.getName();
    var look = "Run concord backup status, and correct the cause that it names.";
    long proven = schedule.getProof().getTimeMillis();
    var change = "Run concord backup schedule " + schedule.getName();
    long lossMillis =
        schedule.getUploadMillis() == 0
            ? schedule.getEveryMillis()
            : Math.min(schedule.getEveryMillis(), schedule.getUploadMillis());
    var loss = Periods.format(lossMillis);
    if (lossMillis > MAX_LOSS.toMillis()) {
      return failed(
          subject + " can lose " + loss + " of writes in a disaster.",
          change + " --upload-every=10s.");
    } else if (schedule.getKeepMillis() < MIN_KEEP.toMillis()) {
      return failed(
          subject + " keeps backups for only " + Periods.format(schedule.getKeepMillis()) + ".",
          change + " --keep=7d.");
    } else if (schedule.getProveMillis() == 0) {
      return failed(subject + " never tries a restore.", change + " --prove-every=7d.");
    } else if (schedule.getProveMillis() > MAX_PROOF_PERIOD.toMillis()) {
      return failed(
          subject
              + " proves a restore only every "
              + Periods.format(schedule.getProveMillis())
              + ".",
          change + " --prove-every=7d.");
    } else if (status.getPaused()) {
      return unknown(
          subject + " waits for the promotion of this standby, so it has no current test restore.",
          "Check the primary, and waive this check here.");
    } else if (!schedule.getError().isEmpty()) {
      return failed(subject + " fails: " + schedule.getError() + ".", look);
    } else if (schedule.getOverdue()) {
      return failed(subject + " is overdue.", look);
    } else if (proven == 0) {
      return failed(
          subject + " has not proven a restore yet.",
          "Wait until concord backup status shows a proven restore.");
    } else if (schedule.getProof().getComparedShards() == 0) {
      return failed(subject + " has compared no shard in its test restore.", change + " --now.");
    } else if (schedule.getProof().getKeys() == 0 && keys > 0) {
      return failed(
          subject + " has proven a restore that had no keys, but the cluster has " + keys + ".",
          change + " --now, or wait for the next test restore within an hour.");
    }
    var time = Instant.ofEpochSecond(proven / 1000);
    var limit =
        schedule.getProof().getKeys() == 0
            ? "That says nothing about later data, so the test repeats within an hour."
            : "Later damage shows only in the next test restore.";
    return status.getTimeMillis() - proven - PROOF_GRACE.toMillis() > schedule.getProveMillis()
        ? failed(subject + " has proven no restore since " + time + ".", look)
        : passed(
            "%s is current, and has proven a restore at %s, with %d keys and the hashes of %d of %d shards. %s A disaster loses about %s of writes."
                .formatted(
                    subject,
                    time,
                    schedule.getProof().getKeys(),
                    schedule.getProof().getComparedShards(),
                    schedule.getProof().getShards(),
                    limit,
                    loss));
  }

  static CheckResult standby(ProductionFacts facts) {
    var pair = facts.pair();
    if (pair.getRole() == PairStatus.Role.ALONE && !pair.getWaiting()) {
      return failed(
          "The cluster has no standby.",
          "Start a second cluster with --standby-of, and give both --peer-cluster. Waive this check if a restore is fast enough.");
    }
    return copy(pair)
        .and(
            MemberRule.all(
                facts,
                "",
                new MemberRule(
                    "The other cluster is called without TLS by %s.",
                    "Use only https:// in --peer-cluster.",
                    report ->
                        !SecurityChecks.hasPlainUrl(
                            MemberRule.text(report, ServerSetting.PEER_CLUSTER)))));
  }

  private static CheckResult copy(PairStatus pair) {
    var look = "Run concord standby status in both clusters.";
    var subject = "Replication with " + pair.getPeer();
    if (!pair.getProblem().isEmpty()) {
      return failed("Standby replication has a problem: " + pair.getProblem() + ".", look);
    } else if (pair.getRole() != PairStatus.Role.PRIMARY
        && pair.getRole() != PairStatus.Role.STANDBY) {
      return failed(
          "This cluster is " + pair.getRole().name().toLowerCase(Locale.ROOT) + ".", look);
    } else if (!pair.hasSilentMillis()
        || !pair.hasLagMillis()
        || (pair.getRole() == PairStatus.Role.STANDBY && !pair.getComplete())) {
      return failed(subject + " has no complete copy yet.", look);
    } else if (pair.getWarningsCount() > 0) {
      return failed(
          subject + " differs: " + String.join("; ", pair.getWarningsList()) + ".",
          "Set up backup schedules and encryption in both clusters.");
    }
    return passed(subject + " has a copy that is " + pair.getLagMillis() + " ms behind.");
  }
}
