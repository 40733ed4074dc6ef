package io.concordkv.edge.call;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

/// Services whose methods all fail with the same status.
public final class RefusedCalls {
  /// The users of a keyspace have no say over the cluster that hosts it.
  public static final Status WHOLE_CLUSTER =
      Status.FAILED_PRECONDITION.withDescription(
          "concordkv: this call concerns the whole cluster: send it to the default keyspace");

  private RefusedCalls() {}

  /// Returns `service` with methods that fail with `why`.
  public static ServerServiceDefinition all(ServerServiceDefinition service, Status why) {
    return allBut(ServerServiceDefinition.builder(name(service)).build(), service, why);
  }

  /// Returns `service` with the methods of `kept`, which has a part of the same service. All other
  /// methods fail with `why`.
  public static ServerServiceDefinition allBut(
      ServerServiceDefinition kept, ServerServiceDefinition service, Status why) {
    var merged = ServerServiceDefinition.builder(name(service));
    kept.getMethods().forEach(merged::addMethod);
    for (var method : service.getMethods()) {
      if (kept.getMethod(method.getMethodDescriptor().getFullMethodName()) == null) {
        merged.addMethod(one(method, why));
      }
    }
    return merged.build();
  }

  private static String name(ServerServiceDefinition service) {
    return service.getServiceDescriptor().getName();
  }

  static <Q, A> ServerMethodDefinition<Q, A> one(ServerMethodDefinition<Q, A> method, Status why) {
    return ServerMethodDefinition.create(
        method.getMethodDescriptor(),
        (call, _) -> {
          call.close(why, new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }
}
