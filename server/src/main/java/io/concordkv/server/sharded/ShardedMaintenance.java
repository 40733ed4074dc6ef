package io.concordkv.server.sharded;

import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.server.call.RefusedCalls;
import io.concordkv.server.call.ServiceBuilder;
import io.concordkv.server.call.UnaryCall;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;

/// The alarms of all shards of a keyspace. Each shard raises and obeys its own. The other calls for
/// maintenance concern one shard.
public final class ShardedMaintenance {
  private static final String OF_SHARD =
      "it concerns one shard, which the header concord-shard selects. The default keyspace reports"
          + " the state of the members";

  private final ShardedRules rules;
  private final ShardedCalls calls;

  public ShardedMaintenance(ShardedRules rules, ShardedCalls calls) {
    this.rules = rules;
    this.calls = calls;
  }

  /// @param all the complete service of another keyspace
  public ServerServiceDefinition bind(ServerServiceDefinition all, ServiceBuilder service) {
    var own =
        service.unary(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.parser(), this::alarm).build();
    return RefusedCalls.allBut(own, all, ErrorStatuses.of(ShardedRules.refusal(OF_SHARD)));
  }

  private void alarm(AlarmRequest request, UnaryCall<AlarmResponse> call) {
    var requests = calls.of(call);
    var _ =
        Thread.startVirtualThread(() -> {
          try {
            var answers = requests.all(rules.all(), MaintenanceGrpc.getAlarmMethod(), request);
            call.answer(
                AlarmResponse.newBuilder()
                    .setHeader(ResponseHeader.getDefaultInstance())
                    .addAllAlarms(
                        answers.stream()
                            .flatMap(answer -> answer.getAlarmsList().stream())
                            .distinct()
                            .toList())
                    .build());
          } catch (StatusException e) {
            call.fail(e.getStatus());
          }
        });
  }
}
