package io.concordkv.client.internal;

import com.google.protobuf.ByteString;
import io.concordkv.client.inspection.BackupClient;
import io.concordkv.proto.v1.ApplyShadowRequest;
import io.concordkv.proto.v1.ShadowLeasesRequest;
import io.concordkv.proto.v1.ShadowLeasesResponse;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.proto.v1.ShadowStatusRequest;
import io.concordkv.proto.v1.ShadowsGrpc;

/// The shadow of a keyspace that follows an etcd. All calls need the root of that keyspace.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class ShadowClient {
  private final BackupClient.Calls calls;

  public ShadowClient(BackupClient.Calls calls) {
    this.calls = calls;
  }

  /// The latest state and report. Its version is 0 if the keyspace has no shadow.
  public ShadowStatus status() {
    return calls.call(
        ShadowsGrpc.getStatusMethod(), ShadowStatusRequest.getDefaultInstance(), true);
  }

  /// A page of the leases, for the replicator.
  public ShadowLeasesResponse leases(ShadowLeasesRequest request) {
    return calls.call(ShadowsGrpc.getListLeasesMethod(), request, true);
  }

  /// Executes a command of the replicator, and returns the state after it.
  public ShadowStatus apply(ByteString command) {
    var request = ApplyShadowRequest.newBuilder().setCommand(command).build();
    return calls.call(ShadowsGrpc.getApplyMethod(), request, false);
  }
}
