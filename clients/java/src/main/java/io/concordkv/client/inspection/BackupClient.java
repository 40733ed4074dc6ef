package io.concordkv.client.inspection;

import io.concordkv.proto.v1.BackupStatusRequest;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.BackupsGrpc;
import io.concordkv.proto.v1.RecordBackupRequest;
import io.concordkv.proto.v1.ScheduleBackupRequest;
import io.concordkv.proto.v1.UnscheduleBackupRequest;
import io.grpc.MethodDescriptor;

/// Manages backup schedules. All calls need a quorum, and the role `root` in the default keyspace.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class BackupClient {
  private final Calls calls;

  /// Internal: the connection that `ConcordClient` provides.
  public interface Calls {
    /// Sends a request and waits for its response.
    ///
    /// @param repeatable whether several members may execute the call
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable);
  }

  /// Internal: applications call `ConcordClient.backups`.
  public BackupClient(Calls calls) {
    this.calls = calls;
  }

  /// The schedules and their results.
  public BackupStatusResponse status() {
    return calls.call(
        BackupsGrpc.getStatusMethod(), BackupStatusRequest.getDefaultInstance(), true);
  }

  /// Creates or changes a schedule.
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
