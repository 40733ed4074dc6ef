package io.concordkv.edge.sharded;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;

/// The alarms of all shards of a keyspace. Each shard raises and obeys its own. The other calls for
/// maintenance concern one shard.
public final class ShardedMaintenance {
  private final ShardedRules rules;
  private final ShardedCalls calls;

  public ShardedMaintenance(ShardedRules rules, ShardedCalls calls) {
    this.rules = rules;
    this.calls = calls;
  }

  public ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(EtcdMethods.ALARM, this::alarm).build();
  }

  private void alarm(AlarmRequest request, UnaryCall<AlarmResponse> call) {
    var requests = calls.of(call);
    var _ =
        Thread.startVirtualThread(() -> {
          try {
            var answers =
                requests.acrossSplits(
                    () -> requests.all(rules.all(), MaintenanceGrpc.getAlarmMethod(), request));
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
