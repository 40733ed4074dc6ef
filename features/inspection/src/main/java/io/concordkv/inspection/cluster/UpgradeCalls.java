package io.concordkv.inspection.cluster;

import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;
import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.node.members.ClusterUpgrade;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.proto.v1.DescribeUpgradeRequest;
import io.concordkv.proto.v1.DescribeUpgradeResponse;
import io.concordkv.proto.v1.DescribeUpgradeResponse.State;
import io.concordkv.proto.v1.FinalizeUpgradeRequest;
import io.concordkv.proto.v1.FinalizeUpgradeResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.MemberFormat;

/// Serves `DescribeUpgrade` and `FinalizeUpgrade`. The node asks the other members on the peer
/// connections, so witnesses respond, too.
public record UpgradeCalls(NodeLoop loop, ClusterUpgrade upgrade) implements InspectionCalls {
  private static final MethodSpec<DescribeUpgradeRequest, DescribeUpgradeResponse> DESCRIBE =
      MethodSpec.reads(InspectionGrpc.getDescribeUpgradeMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA);
  private static final MethodSpec<FinalizeUpgradeRequest, FinalizeUpgradeResponse> FINALIZE =
      MethodSpec.writes(InspectionGrpc.getFinalizeUpgradeMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA);

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service
        .unary(DESCRIBE, (_, call) -> describe(call))
        .unary(FINALIZE, (_, call) -> finalizeUpgrade(call));
  }

  private void describe(UnaryCall<DescribeUpgradeResponse> call) {
    call.attemptOnLoop(
        loop, () -> upgrade.status(call.handle(status -> call.answer(message(status)))));
  }

  private void finalizeUpgrade(UnaryCall<FinalizeUpgradeResponse> call) {
    var response = FinalizeUpgradeResponse.newBuilder().setFormat(ClusterFeature.FORMAT_VERSION);
    call.attemptOnLoop(
        loop,
        () ->
            upgrade.finalizeNow(
                call.handle(changed -> call.answer(response.setChanged(changed).build()))));
  }

  private static DescribeUpgradeResponse message(ClusterUpgrade.Status status) {
    var message =
        DescribeUpgradeResponse.newBuilder()
            .setState(state(status))
            .setFormat(status.baseline().format());
    for (var member : status.members()) {
      message
          .setNewestFormat(Math.max(message.getNewestFormat(), member.format()))
          .addMembers(
              MemberFormat.newBuilder()
                  .setId(member.id())
                  .setName(member.name())
                  .setFormat(member.format())
                  .setHolds(member.holds()));
    }
    return message.build();
  }

  private static State state(ClusterUpgrade.Status status) {
    if (status.isFinalized()) {
      return State.FINALIZED;
    } else if (status.founding()
        && status.members().stream().noneMatch(ClusterUpgrade.MemberRelease::holds)) {
      return State.FOUNDING;
    }
    return status.behind().isEmpty() ? State.READY : State.INCOMPLETE;
  }
}
