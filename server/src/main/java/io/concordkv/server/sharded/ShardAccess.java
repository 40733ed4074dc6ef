package io.concordkv.server.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardRange;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.server.auth.CallPermission;
import io.concordkv.server.call.CallCredentials;
import io.concordkv.server.call.PermissionRule;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.call.RefusedCalls;
import io.concordkv.server.call.ScopedServices;
import io.concordkv.server.spec.MethodScope;
import io.concordkv.server.spec.MethodSpec;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

/// The rules for calls to a sharded keyspace and to its shards.
///
/// - The keyspace has no users of its own. While the default keyspace enforces permissions, a call
///   needs one of its users with the role `root`, who logs in with a password.
/// - A shard refuses the keys of other shards. Otherwise a client with an outdated shard map would
///   write a key that no other client finds.
public final class ShardAccess {
  private final PermissionRule permissions;
  private final ServerServiceDefinition logins;

  /// @param permissions those of the default keyspace
  /// @param logins the service `Auth` of the default keyspace
  public ShardAccess(PermissionRule permissions, ServerServiceDefinition logins) {
    this.permissions = permissions;
    this.logins = logins;
  }

  /// Returns `service` with calls that need the role `root` of the default keyspace.
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    var name = service.getServiceDescriptor().getName();
    if (name.equals(AuthGrpc.SERVICE_NAME)) {
      return onlyLogins();
    }
    return name.equals(HealthGrpc.SERVICE_NAME)
        ? service
        : CallCredentials.withoutCertificates(
            ServerInterceptors.intercept(service, new RootOnly(permissions)));
  }

  private ServerServiceDefinition onlyLogins() {
    var kept = ServerServiceDefinition.builder(AuthGrpc.SERVICE_NAME);
    logins.getMethods().stream()
        .filter(method -> MethodSpec.of(method.getMethodDescriptor()).scope() != MethodScope.USERS)
        .forEach(kept::addMethod);
    return RefusedCalls.allBut(kept.build(), logins, ScopedServices.refusal(MethodScope.USERS));
  }

  /// As [#guard], for the services of one shard with the keys of `range`.
  public ServerServiceDefinition guard(ServerServiceDefinition service, ShardRange range) {
    return guard(ServerInterceptors.intercept(service, new OwnKeysOnly(range)));
  }

  private record RootOnly(PermissionRule permissions) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return permissions.guard(CallPermission.ROOT, next).startCall(call, headers);
    }
  }

  private record OwnKeysOnly(ShardRange range) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        private boolean refused;

        @Override
        public void onMessage(Q message) {
          if (message instanceof ReceivedMessage.Message<?>(var request, _, _)
              && !RequestSpans.of(request).stream().allMatch(range::mayHave)) {
            refused = true;
            call.close(ErrorStatuses.of(ErrorCode.KEY_OF_OTHER_SHARD), new Metadata());
          }
          if (!refused) {
            super.onMessage(message);
          }
        }

        @Override
        public void onHalfClose() {
          if (!refused) {
            super.onHalfClose();
          }
        }
      };
    }
  }
}
