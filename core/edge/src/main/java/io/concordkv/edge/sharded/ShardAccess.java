package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.call.NamedDenial;
import io.concordkv.edge.call.PermissionRule;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.RefusedCalls;
import io.concordkv.edge.call.ScopedServices;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Caller;
import io.concordkv.node.cluster.ShardRange;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/// The rules for calls to a sharded keyspace and to its shards.
///
/// - The keyspace has no users of its own. While the default keyspace enforces permissions, a call
///   needs one of its users, by a token or a certificate. A call for keys or leases needs a
///   permission in the keyspace, and the shards check its keys. Other calls need the role `root`.
/// - A shard refuses the keys of other shards. Otherwise a client with an outdated shard map would
///   write a key that no other client finds.
public final class ShardAccess {
  private static final Attributes.Key<String> USER =
      Attributes.Key.create("io.concordkv.shard-user");

  /// The services of etcd whose keys the node checks.
  private static final Set<String> CHECKED =
      Set.of(
          KVGrpc.SERVICE_NAME,
          WatchGrpc.SERVICE_NAME,
          LeaseGrpc.SERVICE_NAME,
          LockGrpc.SERVICE_NAME,
          ElectionGrpc.SERVICE_NAME);

  private final PermissionRule permissions;
  private final ServerServiceDefinition logins;
  private final AccessControl users;
  private final ClusterAuthentication protection;
  private final String keyspace;

  /// @param permissions those of the default keyspace
  /// @param logins the service `Auth` of the default keyspace
  /// @param users those of the default keyspace
  /// @param keyspace the name of the sharded keyspace
  public ShardAccess(
      PermissionRule permissions,
      ServerServiceDefinition logins,
      AccessControl users,
      ClusterAuthentication protection,
      String keyspace) {
    this.protection = protection;
    this.permissions = permissions;
    this.logins = logins;
    this.users = users;
    this.keyspace = keyspace;
  }

  /// Returns `service` with calls that need a user of the default keyspace.
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    var name = service.getServiceDescriptor().getName();
    if (name.equals(AuthGrpc.SERVICE_NAME)) {
      return onlyLogins();
    }
    return name.equals(HealthGrpc.SERVICE_NAME)
        ? service
        : ServerInterceptors.intercept(service, new Admission());
  }

  private ServerServiceDefinition onlyLogins() {
    var kept = ServerServiceDefinition.builder(AuthGrpc.SERVICE_NAME);
    logins.getMethods().stream()
        .filter(method -> MethodSpec.of(method.getMethodDescriptor()).scope() != MethodScope.USERS)
        .forEach(kept::addMethod);
    return RefusedCalls.allBut(kept.build(), logins, ScopedServices.refusal(MethodScope.USERS));
  }

  /// Returns `service` of one shard with calls that need a user of the default keyspace, and that
  /// may use only the keys of `range`.
  public ServerServiceDefinition guard(ServerServiceDefinition service, ShardRange range) {
    return guard(ServerInterceptors.intercept(service, new OwnKeysOnly(range)));
  }

  /// The user of a watch stream of a shard, which has no users of its own; the name is empty
  /// without a user.
  public static String userOf(ServerCall<?, ?> call) {
    return Objects.requireNonNullElse(call.getAttributes().get(USER), "");
  }

  private static boolean isForUsers(MethodSpec<?, ?> spec) {
    return switch (spec.permission()) {
      case ROOT, LATEST_ROOT -> false;
      case USER -> true;
      case ANYBODY, CONTENT ->
          spec.has(MethodTrait.CHECKS_KEYS) || CHECKED.contains(spec.method().getServiceName());
    };
  }

  private final class Admission implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return protection
          .<Q, A>whenKnown((_, _) -> admit(call, headers, next))
          .startCall(call, headers);
    }

    private <Q, A> ServerCall.Listener<Q> admit(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      var spec = MethodSpec.of(call.getMethodDescriptor());
      Function<Caller, ServerCallHandler<Q, A>> handler =
          caller -> spec.has(MethodTrait.WAITS) ? named(caller, next) : next;
      if (!isForUsers(spec)) {
        return permissions.guardFor(spec, CallPermission.ROOT, handler).startCall(call, headers);
      }
      boolean writes =
          spec.scope() == MethodScope.LEASES
              && !spec.equals(EtcdMethods.LEADER)
              && !spec.equals(EtcdMethods.OBSERVE);
      return permissions
          .guardWith(
              (reply, start) ->
                  users.requirePermissionIn(
                      keyspace, writes, NamedDenial.inKeyspace(spec, reply, keyspace), start),
              handler)
          .startCall(call, headers);
    }

    private static <Q, A> ServerCallHandler<Q, A> named(
        Caller caller, ServerCallHandler<Q, A> next) {
      return (call, headers) -> {
        var attributes =
            call.getAttributes().toBuilder().set(USER, caller.principal().name()).build();
        return next.startCall(
            new SimpleForwardingServerCall<>(call) {
              @Override
              public Attributes getAttributes() {
                return attributes;
              }
            },
            headers);
      };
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
