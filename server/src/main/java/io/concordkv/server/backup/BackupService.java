package io.concordkv.server.backup;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;

import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.BackupMessages;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.control.BackupSchedules;
import io.concordkv.proto.v1.BackupChangeResponse;
import io.concordkv.proto.v1.BackupStatusRequest;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupsGrpc;
import io.concordkv.proto.v1.RecordBackupRequest;
import io.concordkv.proto.v1.ScheduleBackupRequest;
import io.concordkv.proto.v1.UnscheduleBackupRequest;
import io.concordkv.server.copy.ProtectedTenants;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Consumer;

/// Serves `concordkv.v1.Backups`.
public record BackupService(LocalShards shards, BackupSchedules backups, ProtectedTenants tenants)
    implements ServerFeature {
  private static final MethodSpec<BackupStatusRequest, BackupStatusResponse> STATUS =
      MethodSpec.reads(BackupsGrpc.getStatusMethod(), ROOT).in(CLUSTER);
  private static final MethodSpec<ScheduleBackupRequest, BackupChangeResponse> SCHEDULE =
      MethodSpec.writes(BackupsGrpc.getScheduleMethod(), CallPermission.LATEST_ROOT)
          .in(CLUSTER)
          .audits(
              "name",
              "every_millis",
              "keep_millis",
              "upload_millis",
              "now",
              "prove_millis",
              "adopt");
  private static final MethodSpec<UnscheduleBackupRequest, BackupChangeResponse> UNSCHEDULE =
      MethodSpec.writes(BackupsGrpc.getUnscheduleMethod(), CallPermission.LATEST_ROOT)
          .in(CLUSTER)
          .audits("name");
  private static final MethodSpec<RecordBackupRequest, BackupChangeResponse> RECORD =
      MethodSpec.writes(BackupsGrpc.getRecordMethod(), CallPermission.LATEST_ROOT)
          .in(CLUSTER)
          .audits("location");

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    return scope.isCluster() ? List.of(bind(scope.service(BackupsGrpc.SERVICE_NAME))) : List.of();
  }

  public ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(STATUS, this::status)
        .unary(SCHEDULE, (request, call) -> tenants.admit(call, () -> schedule(request, call)))
        .unary(UNSCHEDULE, this::unschedule)
        .unary(RECORD, this::record)
        .build();
  }

  private void status(BackupStatusRequest request, UnaryCall<BackupStatusResponse> call) {
    call.attemptOnLoop(
        shards.loop(),
        () ->
            backups.refresh(
                call.handle(_ ->
                    call.attemptOnLoop(
                        shards.loop(),
                        () -> call.answer(BackupMessages.status(shards, backups))))));
  }

  private void schedule(ScheduleBackupRequest request, UnaryCall<BackupChangeResponse> call) {
    change(call, reply -> backups.schedule(request.getName(), old -> changed(old, request), reply));
  }

  private BackupSchedule changed(BackupSchedule old, ScheduleBackupRequest request) {
    boolean starts = request.getNow() || request.getAdopt();
    return new BackupSchedule(
        old.name(),
        request.hasEveryMillis() ? request.getEveryMillis() : old.everyMillis(),
        request.hasKeepMillis() ? request.getKeepMillis() : old.keepMillis(),
        request.hasUploadMillis() ? request.getUploadMillis() : old.uploadMillis(),
        starts ? backups.nowMillis() : old.requestedMillis(),
        request.hasProveMillis() ? request.getProveMillis() : old.proveMillis(),
        starts ? request.getAdopt() : old.adopts());
  }

  private void unschedule(UnscheduleBackupRequest request, UnaryCall<BackupChangeResponse> call) {
    change(call, reply -> backups.unschedule(request.getName(), reply));
  }

  private void record(RecordBackupRequest request, UnaryCall<BackupChangeResponse> call) {
    var backup = request.getBackup();
    if (backup.getId().isEmpty() || request.getLocation().isEmpty()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          ErrorCode.BAD_SETTING.message() + ": the location and the id of the backup are needed");
    }
    var listed =
        new TargetState.Listed(
            backup.getId(), backup.getFromMillis(), backup.getToMillis(), backup.getSizeBytes());
    change(
        call,
        reply -> backups.record(request.getLocation(), request.getEncrypted(), listed, reply));
  }

  private void change(UnaryCall<BackupChangeResponse> call, Consumer<Reply<Boolean>> change) {
    call.attemptOnLoop(
        shards.loop(),
        () ->
            change.accept(
                call.handle(_ -> call.answer(BackupChangeResponse.getDefaultInstance()))));
  }
}
