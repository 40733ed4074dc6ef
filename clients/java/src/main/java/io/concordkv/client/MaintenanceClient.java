package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.DefragmentRequest;
import io.concordkv.proto.etcdserverpb.DefragmentResponse;
import io.concordkv.proto.etcdserverpb.DowngradeRequest;
import io.concordkv.proto.etcdserverpb.DowngradeResponse;
import io.concordkv.proto.etcdserverpb.HashKVRequest;
import io.concordkv.proto.etcdserverpb.HashKVResponse;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MoveLeaderRequest;
import io.concordkv.proto.etcdserverpb.MoveLeaderResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import io.concordkv.proto.v1.SaveSnapshotRequest;
import io.concordkv.proto.v1.SaveSnapshotResponse;
import io.concordkv.proto.v1.SnapshotsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Status requests and commands to single members.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class MaintenanceClient {
  private final CallRouter calls;

  MaintenanceClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Returns a view with another time limit for each call, such as a long defragmentation. It has
  /// the same connections.
  public MaintenanceClient withCallTimeout(Duration timeout) {
    return new MaintenanceClient(calls.withCallTimeout(timeout));
  }

  /// The endpoints in the client's options, for the calls that address one member.
  public List<Endpoint> endpoints() {
    return calls.options().endpoints();
  }

  /// Returns one member's version, data size, leader and Raft position. The call never fails over
  /// to another endpoint.
  public StatusResponse status(Endpoint endpoint) {
    return CallRouter.await(statusAsync(endpoint));
  }

  /// Requests one member's [status][#status(Endpoint)] without blocking. If the call fails, the
  /// future completes exceptionally.
  public CompletableFuture<StatusResponse> statusAsync(Endpoint endpoint) {
    return calls.readAt(
        endpoint, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /// Internal: the ids and the applied revision of a member, without a login. Empty if the member
  /// does not tell them.
  public Optional<ResponseHeader> identify(Endpoint endpoint) {
    return FirstHeader.of(calls.member(endpoint), calls.options().callTimeout());
  }

  /// Returns a hash of one member's key history, for comparison with other members.
  ///
  /// @param revision the last revision to include, or 0 for the member's latest
  public HashKVResponse hashKv(Endpoint endpoint, long revision) {
    var request = HashKVRequest.newBuilder().setRevision(revision).build();
    return CallRouter.await(calls.readAt(endpoint, MaintenanceGrpc.getHashKVMethod(), request));
  }

  /// Lets the member at `endpoint` save its state in a new directory on its disk.
  ///
  /// @param base the name of an earlier snapshot there whose files this one shares, or an empty
  ///   string to share none
  public SaveSnapshotResponse saveSnapshot(Endpoint endpoint, String name, String base) {
    var request = SaveSnapshotRequest.newBuilder().setName(name).setBase(base).build();
    return CallRouter.await(calls.writeAt(endpoint, SnapshotsGrpc.getSaveMethod(), request));
  }

  /// Transfers the leadership. `leader` must be the endpoint of the present leader.
  public MoveLeaderResponse moveLeader(Endpoint leader, long target) {
    var request = MoveLeaderRequest.newBuilder().setTargetID(target).build();
    return CallRouter.await(calls.writeAt(leader, MaintenanceGrpc.getMoveLeaderMethod(), request));
  }

  /// Returns the active alarms of all members.
  public AlarmResponse alarms() {
    var request = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET).build();
    return calls.awaitRead(MaintenanceGrpc.getAlarmMethod(), request);
  }

  /// Raises an alarm. `CORRUPT` makes the whole cluster refuse all changes of keys and leases.
  public AlarmResponse raise(AlarmMember alarm) {
    return change(AlarmRequest.AlarmAction.ACTIVATE, alarm);
  }

  /// Removes one alarm. The response has it only if it was active.
  public AlarmResponse disarm(AlarmMember alarm) {
    return change(AlarmRequest.AlarmAction.DEACTIVATE, alarm);
  }

  private AlarmResponse change(AlarmRequest.AlarmAction action, AlarmMember alarm) {
    var request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(alarm.getMemberID())
            .setAlarm(alarm.getAlarm())
            .build();
    return calls.awaitWrite(MaintenanceGrpc.getAlarmMethod(), request);
  }

  /// Lets the member at `endpoint` return free space of its files to the disk. An etcd member
  /// serves no other request in the meantime.
  public DefragmentResponse defragment(Endpoint endpoint) {
    return CallRouter.await(
        calls.writeAt(
            endpoint,
            MaintenanceGrpc.getDefragmentMethod(),
            DefragmentRequest.getDefaultInstance()));
  }

  /// Starts to read the state of the member at `endpoint`, with all acknowledged writes. There is
  /// no time limit. In a cluster with several keyspaces, the client must select one. A member that
  /// encrypts its data refuses the call.
  public SnapshotStream snapshot(Endpoint endpoint) throws InterruptedException {
    return snapshot(endpoint, Set.of());
  }

  /// Starts to read a [snapshot][#snapshot(Endpoint)] of the member at `endpoint`. Each option
  /// waives one of its guarantees.
  public SnapshotStream snapshot(Endpoint endpoint, Set<SnapshotOption> options)
      throws InterruptedException {
    return SnapshotStream.open(calls.member(endpoint), calls.login(), options);
  }

  /// Checks, starts or ends a downgrade of the cluster.
  ///
  /// @param version such as `3.6`; empty to end a downgrade
  public DowngradeResponse downgrade(DowngradeRequest.DowngradeAction action, String version) {
    var request = DowngradeRequest.newBuilder().setAction(action).setVersion(version).build();
    return calls.awaitWrite(MaintenanceGrpc.getDowngradeMethod(), request);
  }
}
