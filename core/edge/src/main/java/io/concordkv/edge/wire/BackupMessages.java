package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.LocalShards;
import io.concordkv.node.control.BackupSchedules;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupTargetStatus;
import io.concordkv.proto.v1.ListedBackup;
import io.concordkv.proto.v1.ProvenRestore;
import io.concordkv.proto.v1.RestoreStatus;
import java.time.Duration;
import java.util.List;

/// The state of the backups as a message, for the service, the findings and the metrics.
public final class BackupMessages {
  private BackupMessages() {}

  /// The state that this member has applied. On the loop.
  public static BackupStatusResponse status(LocalShards shards, BackupSchedules backups) {

    var table = backups.table();
    long now = backups.nowMillis();
    var status =
        BackupStatusResponse.newBuilder()
            .setClusterId(shards.cluster())
            .setTimeMillis(now)
            .addAllTargets(backups.targets())
            .setRestore(restore(shards.defaultShard().stateMachine().copies()))
            .setPrimaryLacksSchedule(backups.primaryLacksSchedule())
            .setPaused(!backups.isPrimary())
            .setEncryptedAtRest(backups.encryptsAtRest())
            .setFormatInUse(
                shards.defaultShard().stateMachine().tables().contentFeature().level()
                    >= ClusterFeature.JOURNALS.level());
    for (var schedule : table.schedules().values()) {
      var state = table.state(schedule.name());
      var message = message(state);
      for (var gap : state.evidence().gaps()) {
        message
            .addGapsBuilder()
            .setFromMillis(gap.fromMillis())
            .setToMillis(gap.toMillis())
            .setCause(backups.causeOf(schedule.name(), gap));
      }
      status.addSchedules(
          message
              .setName(schedule.name())
              .setEveryMillis(schedule.everyMillis())
              .setKeepMillis(schedule.keepMillis())
              .setUploadMillis(schedule.uploadMillis())
              .setProveMillis(schedule.proveMillis())
              .setWriterToken(state.count())
              .setNextMillis(schedule.nextMillis(state))
              .setOverdue(backups.isPrimary() && schedule.isOverdue(state, now)));
    }
    if (table.state("").savedMillis() != 0) {
      var manual = message(table.state(""));
      var all = List.copyOf(manual.getBackupsList());
      all.forEach(each -> status.addManualIds(each.getId()));
      status.setManual(
          manual
              .clearBackups()
              .addAllBackups(all.subList(Math.max(0, all.size() - 1), all.size())));
    }
    return status.build();
  }

  private static RestoreStatus.Builder restore(ClusterCopies copies) {
    var destination = copies.destination();
    var plan = new ByteWriter();
    if (destination.isRestoring() && destination.phase() == DestinationState.Phase.COPYING) {
      DestinationState.writePlan(plan, destination.plan());
    }
    return RestoreStatus.newBuilder()
        .setDescription(copies.describeRestore())
        .setPlan(ByteString.copyFrom(plan.finish().toByteBuffer()));
  }

  /// The time of the newest saved state in any target, or 0 if there is none.
  public static long savedMillis(BackupStatusResponse status) {
    return status.getSchedulesList().stream()
        .mapToLong(BackupTargetStatus::getSavedMillis)
        .reduce(status.getManual().getSavedMillis(), Math::max);
  }

  /// The long gaps of a schedule that have ended within the last day.
  public static List<BackupIndex.Gap> recentGaps(BackupTargetStatus schedule, long nowMillis) {
    return schedule.getGapsList().stream()
        .map(gap -> BackupIndex.Gap.between(gap.getFromMillis(), gap.getToMillis()))
        .filter(gap -> gap.isLong() && nowMillis - gap.toMillis() < Duration.ofDays(1).toMillis())
        .toList();
  }

  private static BackupTargetStatus.Builder message(TargetState state) {
    var message =
        BackupTargetStatus.newBuilder()
            .setLocation(state.location())
            .setEncrypted(state.encrypted())
            .setSavedMillis(state.savedMillis())
            .setError(state.error());
    for (var each : state.backups()) {
      message.addBackups(
          ListedBackup.newBuilder()
              .setId(each.id())
              .setFromMillis(each.fromMillis())
              .setToMillis(each.toMillis())
              .setSizeBytes(each.sizeBytes()));
    }
    var proof = state.evidence().proof();
    if (proof.millis() != 0) {
      message.setProof(
          ProvenRestore.newBuilder()
              .setTimeMillis(proof.millis())
              .setBackup(proof.backup())
              .setKeys(proof.keys())
              .setShards(proof.shards())
              .setComparedShards(proof.comparedShards()));
    }
    return state.copiedBytes() < 0 ? message : message.setCopiedBytes(state.copiedBytes());
  }
}
