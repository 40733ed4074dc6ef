package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.requests.RequestDispatcher;
import io.grpc.Context;
import io.grpc.Status;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Applies the rate limit of a keyspace to the methods with [MethodTrait#CHARGED].
///
/// @param map supplies the applied shard map, which has the limit; called on the loop
public record RateRule(
    Scheduler loop,
    FairAdmission admission,
    Supplier<ShardMap> map,
    String keyspace,
    PermissionRule permissions) {
  /// Returns a handler that runs `method` within the rate limit.
  <Q, A> UnaryMethod.Method<Q, A> guard(MethodSpec<?, ?> spec, UnaryMethod.Method<Q, A> method) {
    if (!spec.has(MethodTrait.CHARGED)) {
      return method;
    }
    var cost = spec.effect() == MethodSpec.Effect.READS ? CallCost.GET : CallCost.GRANT;
    return (request, call) ->
        charge(cost, call, Context.current().wrap(() -> method.run(request, call)));
  }

  private void charge(CallCost cost, UnaryCall<?> call, Runnable handler) {

    Consumer<Reply<Boolean>> start =
        admitted -> {
          call.charged(status -> report(status, call, admitted));
          call.attemptOnConnection(handler);
        };
    Reply<Boolean> rejected =
        call.handle(
            _ -> {},
            why -> {
              if (!call.isCharged()) {
                call.fail(ErrorStatuses.of(why));
              }
            });
    new RequestDispatcher(loop)
        .start(
            rejected, reply -> admission.charge(map.get().keyspace(keyspace), cost, reply, start));
  }

  /// Some failures return the token of the call. So does any outcome of a stranger's call.
  private void report(Status outcome, UnaryCall<?> call, Reply<Boolean> admitted) {
    boolean stranger =
        permissions.appliesTo(CallPermission.USER) && call.principal().name().isEmpty();
    var code = stranger ? ErrorCode.USER_EMPTY : ErrorStatuses.codeOf(outcome);
    if (code != null) {
      try {
        loop.post(() -> admitted.failed(new ConcordException(code)));
      } catch (RejectedExecutionException _) {
        // The rate limit has ended with the node.
      }
    }
  }
}
