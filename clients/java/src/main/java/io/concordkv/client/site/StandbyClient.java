package io.concordkv.client.site;

import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.proto.v1.DetachRequest;
import io.concordkv.proto.v1.FailoverRequest;
import io.concordkv.proto.v1.FollowRequest;
import io.concordkv.proto.v1.ListLostRequest;
import io.concordkv.proto.v1.ListLostResponse;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.PairStatusRequest;
import io.concordkv.proto.v1.StandbyGrpc;
import io.concordkv.proto.v1.SwitchoverRequest;
import io.concordkv.proto.v1.VerifyStandbyRequest;
import io.concordkv.proto.v1.VerifyStandbyResponse;
import java.time.Duration;

/// The commands for a primary cluster and its standby. They need the role `root`, and a client with
/// the endpoints of one cluster only. A command continues after its call has timed out.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class StandbyClient {
  private final InspectionClient.LeaderlessCalls calls;

  /// Internal: applications call `ConcordClient.standby`.
  public StandbyClient(InspectionClient.LeaderlessCalls calls) {
    this.calls = calls;
  }

  /// Returns this cluster's role and the state of replication between primary and standby.
  public PairStatus status() {
    return calls.call(StandbyGrpc.getStatusMethod(), PairStatusRequest.getDefaultInstance(), true);
  }

  /// Makes this cluster the standby of `peer`, a name in `--peer-cluster`.
  ///
  /// @param fenceAfter the time without its standby after which the primary stops, or zero if it
  ///   never stops
  /// @param discard whether the data of this cluster may be deleted
  public PairStatus follow(String peer, Duration fenceAfter, boolean discard) {
    return follow(
        FollowRequest.newBuilder()
            .setPeer(peer)
            .setFenceMillis(fenceAfter.toMillis())
            .setDiscard(discard)
            .build());
  }

  /// Makes this cluster the standby of a peer, with all options of the request.
  public PairStatus follow(FollowRequest request) {
    return calls.call(StandbyGrpc.getFollowMethod(), request, false);
  }

  /// Exchanges the roles without a loss, within 30 seconds.
  public PairStatus switchover() {
    return calls.call(
        StandbyGrpc.getSwitchoverMethod(), SwitchoverRequest.getDefaultInstance(), false);
  }

  /// Makes this standby the primary. The changes that it lacks are lost.
  public PairStatus failover(FailoverRequest request) {
    return calls.call(StandbyGrpc.getFailoverMethod(), request, false);
  }

  /// Ends replication between primary and standby. A standby becomes an independent cluster, and
  /// requires `both_writable` in [#detach(DetachRequest)].
  public PairStatus detach() {
    return detach(false);
  }

  /// Ends replication between this primary and its standby.
  ///
  /// @param standbyIsStopped lets a primary with a fence detach without a response from its
  ///   standby. Never fail over to that standby afterwards: both clusters would serve
  public PairStatus detach(boolean standbyIsStopped) {
    return detach(DetachRequest.newBuilder().setStandbyIsStopped(standbyIsStopped).build());
  }

  /// [Ends replication][#detach()] between primary and standby, with all options of the request.
  public PairStatus detach(DetachRequest request) {
    return calls.call(StandbyGrpc.getDetachMethod(), request, false);
  }

  /// The changes of this fenced cluster that the new primary lacks.
  public ListLostResponse lost() {
    return calls.call(StandbyGrpc.getListLostMethod(), ListLostRequest.getDefaultInstance(), false);
  }

  /// Compares each shard of this standby with that of the primary.
  public VerifyStandbyResponse verify() {
    return calls.call(
        StandbyGrpc.getVerifyMethod(), VerifyStandbyRequest.getDefaultInstance(), false);
  }
}
