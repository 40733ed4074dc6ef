package io.concordkv.client.inspection;

import io.concordkv.proto.v1.BackupStatusRequest;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupsGrpc;
import io.concordkv.proto.v1.RecordBackupRequest;
import io.concordkv.proto.v1.ScheduleBackupRequest;
import io.concordkv.proto.v1.UnscheduleBackupRequest;
import io.grpc.MethodDescriptor;

/// The schedules of backups. All calls need the root of the default keyspace, and a quorum.
public final class BackupClient {
  private final Calls calls;

  /// Sends a call and waits for its answer. `ConcordClient` provides it.
  public interface Calls {
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable);
  }

  public BackupClient(Calls calls) {
    this.calls = calls;
  }

  /// The schedules and their results.
  public BackupStatusResponse status() {
    return calls.call(
        BackupsGrpc.getStatusMethod(), BackupStatusRequest.getDefaultInstance(), true);
  }

  /// Creates or changes a schedule. Older releases cannot open the data of the cluster afterwards.
  public void schedule(ScheduleBackupRequest request) {
    calls.call(BackupsGrpc.getScheduleMethod(), request, true);
  }

  /// Ends a schedule. Its backups stay.
  public void unschedule(String name) {
    calls.call(
        BackupsGrpc.getUnscheduleMethod(),
        UnscheduleBackupRequest.newBuilder().setName(name).build(),
        false);
  }

  /// Tells the cluster of a backup that was just completed, for its metrics and findings.
  public void record(RecordBackupRequest request) {
    calls.call(BackupsGrpc.getRecordMethod(), request, true);
  }
}
