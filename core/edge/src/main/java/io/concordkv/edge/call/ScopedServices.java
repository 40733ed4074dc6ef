package io.concordkv.edge.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.List;

/// Gives each keyspace all methods. Those outside their [MethodScope] refuse their calls.
public final class ScopedServices {
  private ScopedServices() {}

  /// Returns the services of a keyspace other than the default one, or those of a shard.
  ///
  /// @param own the methods for which the keyspace has handlers. It does not serve those for the
  ///   whole cluster
  /// @param all the services of the default keyspace
  public static List<ServerServiceDefinition> complete(
      List<ServerServiceDefinition> own, List<ServerServiceDefinition> all) {
    var handlers = new LocalMethods(own);
    return all.stream().map(service -> complete(handlers, service)).toList();
  }

  private static ServerServiceDefinition complete(LocalMethods own, ServerServiceDefinition all) {
    var service = ServerServiceDefinition.builder(all.getServiceDescriptor().getName());
    for (var method : all.getMethods()) {
      var spec = MethodSpec.of(method.getMethodDescriptor());
      ServerMethodDefinition<?, ?> handler =
          spec.scope() == MethodScope.CLUSTER ? null : own.find(spec.name());
      if (handler == null) {
        handler = RefusedCalls.one(method, refusal(spec.scope()));
      }
      service.addMethod(handler);
    }
    return service.build();
  }

  /// The status of a call in a keyspace that does not serve the methods of `scope`.
  public static Status refusal(MethodScope scope) {
    return switch (scope) {
      case CLUSTER -> RefusedCalls.WHOLE_CLUSTER;
      case KEYSPACE, LEASES -> sharded("it does not have this call");
      case USERS ->
          sharded(
              "it has no users of its own. Add users and roles in the default keyspace, and grant"
                  + " permissions with `concord --keyspace=NAME role grant-permission`");
      case SHARD ->
          sharded(
              "it concerns one shard, which the header concord-shard selects. The default keyspace"
                  + " reports the state of the members, and `concord backup save` saves all shards");
    };
  }

  private static Status sharded(String reason) {
    var code = ErrorCode.KEYSPACE_IS_SHARDED;
    return Status.FAILED_PRECONDITION.withDescription(code.message() + ": " + reason);
  }
}
