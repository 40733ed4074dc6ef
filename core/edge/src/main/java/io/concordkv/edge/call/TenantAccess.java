package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.ShadowsGrpc;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/// The rights of the cluster's root in a keyspace with users of its own. The cluster's root is each
/// user of the default keyspace with the role `root`.
///
/// - It may save the keyspace, sum its folders, read the report of its shadow, and list and disarm
///   its alarms.
/// - While `default` has authentication, a keyspace without its own admits nobody else. Its logins
///   are then those of `default`.
/// - Such a keyspace cannot disable its authentication. So a replica that has seen it enabled needs
///   no further check, however far it is behind.
public final class TenantAccess {
  private static final String LOGIN = AuthGrpc.getAuthenticateMethod().getFullMethodName();
  private static final String ENABLE = AuthGrpc.getAuthEnableMethod().getFullMethodName();
  private static final String DISABLE = AuthGrpc.getAuthDisableMethod().getFullMethodName();
  private static final String SAVE = MaintenanceGrpc.getSnapshotMethod().getFullMethodName();

  private static final Set<String> OF_OPERATORS =
      Set.of(
          MaintenanceGrpc.getAlarmMethod().getFullMethodName(),
          ShadowsGrpc.getStatusMethod().getFullMethodName(),
          InspectionGrpc.getScanUsageMethod().getFullMethodName());

  private final AccessControl own;
  private final AccessControl cluster;
  private final LocalMethods defaults;
  private final ClusterAuthentication protection;

  /// Written by the node's loop, read by any thread.
  private volatile boolean enforced;

  /// @param lifetime that of the guarded services
  /// @param own checks the users of the keyspace
  /// @param cluster checks the users of the default keyspace
  /// @param defaults the methods of the default keyspace
  public TenantAccess(
      Lifetime lifetime,
      AccessControl own,
      AccessControl cluster,
      LocalMethods defaults,
      ClusterAuthentication protection) {
    this.own = own;
    this.cluster = cluster;
    this.defaults = defaults;
    this.protection = protection;
    own.observe(lifetime, now -> enforced = now);
  }

  /// Returns a service of the keyspace with these rules. Only a certificate that is bound to the
  /// keyspace proves one of its own users.
  ///
  /// @param save serves `Maintenance/Snapshot` without a check of the caller
  public ServerServiceDefinition guard(
      ServerServiceDefinition service, ServerCallHandler<?, ?> save) {
    var name = service.getServiceDescriptor().getName();
    if (name.equals(HealthGrpc.SERVICE_NAME)) {
      return service;
    }
    var guarded = ServerServiceDefinition.builder(name);
    CallCredentials.withoutCertificates(service)
        .getMethods()
        .forEach(method -> guarded.addMethod(guard(method, save)));
    return guarded.build();
  }

  private <Q, A> ServerMethodDefinition<Q, A> guard(
      ServerMethodDefinition<Q, A> method, ServerCallHandler<?, ?> save) {
    var name = method.getMethodDescriptor().getFullMethodName();
    var handler = protect(method);
    if (OF_OPERATORS.contains(name)) {
      var either = orClusterRoot(handler, asOwnRoot(handler));
      return method.withServerCallHandler(
          (call, headers) -> (enforced ? either : handler).startCall(call, headers));
    }
    return method.withServerCallHandler(
        name.equals(SAVE) ? orClusterRoot(handler, same(save)) : handler);
  }

  /// A keyspace with authentication always has the user `root`.
  private <Q, A> ServerCallHandler<Q, A> asOwnRoot(ServerCallHandler<Q, A> usual) {
    var root = new CallerCredentials.BoundCertificate(own.keyspace(), AuthUser.ROOT);
    return (call, headers) ->
        usual.startCall(ClientCertificate.bound(call, root), CallCredentials.withoutToken(headers));
  }

  @SuppressWarnings("unchecked") // All handlers of a method have the same messages.
  private static <Q, A> ServerCallHandler<Q, A> same(ServerCallHandler<?, ?> handler) {
    return (ServerCallHandler<Q, A>) handler;
  }

  private <Q, A> ServerCallHandler<Q, A> protect(ServerMethodDefinition<Q, A> method) {
    var name = method.getMethodDescriptor().getFullMethodName();
    var usual = method.getServerCallHandler();
    if (name.equals(DISABLE)) {
      return byLatestState(
          usual,
          (call, headers) -> {
            call.close(ErrorStatuses.of(ErrorCode.KEYSPACE_KEEPS_USERS), new Metadata());
            return new ServerCall.Listener<>() {};
          });
    }
    var closed = onlyClusterRoot(name, usual);
    var withoutUsers =
        protection.<Q, A>whenKnown(
            (call, headers) -> (protection.isEnabled() ? closed : usual).startCall(call, headers));
    // A member without a majority must not let a client become the root of the keyspace.
    var guarded = name.equals(ENABLE) ? byLatestState(usual, closed) : withoutUsers;
    return (call, headers) -> (enforced ? usual : guarded).startCall(call, headers);
  }

  /// Asks the quorum of `default` whether it has authentication, and starts one of the handlers.
  private <Q, A> ServerCallHandler<Q, A> byLatestState(
      ServerCallHandler<Q, A> without, ServerCallHandler<Q, A> with) {
    return (call, headers) -> {
      var late = new LateStart<>(call, headers);
      cluster.whetherEnforced(
          late.check(headers, late::refuse), enabled -> late.start(enabled ? with : without));
      return late.listener;
    };
  }

  /// Admits the cluster's root, unless the keyspace has just enabled its own authentication.
  private <Q, A> ServerCallHandler<Q, A> onlyClusterRoot(
      String method, ServerCallHandler<Q, A> usual) {
    return (call, headers) -> {
      var late = new LateStart<>(call, headers);
      own.whetherEnforced(
          late.check(headers, late::refuse),
          hasUsers -> {
            if (hasUsers) {
              late.start(usual);
            } else if (ClientCertificate.binding(call) != null) {
              late.refuse(new ConcordException(ErrorCode.KEYSPACE_CLOSED));
            } else if (method.equals(LOGIN)) {
              late.start(same(Objects.requireNonNull(defaults.find(LOGIN)).getServerCallHandler()));
            } else {
              var check =
                  late.check(
                      CallCredentials.forCluster(headers), why -> late.refuse(explained(why)));
              cluster.requireLatestRoot(
                  check,
                  () -> {
                    // The call may go on to further closed keyspaces.
                    CallCredentials.offerClusterToken(headers, true, headers);
                    late.startAsCluster(whileRoot(check.caller(), usual));
                  });
            }
          });
      return late.listener;
    };
  }

  /// The keyspace has no users, so its watches end with the access to the default keyspace.
  private <Q, A> ServerCallHandler<Q, A> whileRoot(Caller caller, ServerCallHandler<Q, A> usual) {
    LongCall.Admission admission = end -> cluster.streams().followRoot(caller, end);
    return (call, headers) ->
        Contexts.interceptCall(
            Context.current().withValue(LongCall.ADMISSION, admission), call, headers, usual);
  }

  /// Other errors stay, because clients log in again after them.
  private static ConcordException explained(ConcordException why) {
    return switch (why.code()) {
      case USER_EMPTY, USER_NOT_FOUND, PERMISSION_DENIED ->
          new ConcordException(ErrorCode.KEYSPACE_CLOSED);
      default -> why;
    };
  }

  /// The keyspace decides first, so that its own root does not depend on the default keyspace.
  private <Q, A> ServerCallHandler<Q, A> orClusterRoot(
      ServerCallHandler<Q, A> usual, ServerCallHandler<Q, A> unchecked) {
    return (call, headers) -> {
      var late = new LateStart<>(call, headers);
      var asCluster = late.check(headers, _ -> late.start(usual));
      // Without authentication in the default keyspace, each caller passes, but has no name.
      Runnable admitted =
          () -> {
            if (asCluster.caller().principal().name().isEmpty()) {
              late.start(usual);
            } else {
              late.startAsCluster(unchecked);
            }
          };
      own.requireRoot(
          late.check(
              CallCredentials.withoutCertificate(headers),
              _ -> cluster.requireRoot(asCluster, admitted)),
          () -> late.start(usual));
      return late.listener;
    };
  }

  /// A call whose handler starts after checks of the caller.
  private static final class LateStart<Q, A> {
    private final ServerCall<Q, A> call;
    private final Metadata headers;
    private final Context context = Context.current();
    private final LateListener<Q> listener = new LateListener<>();

    LateStart(ServerCall<Q, A> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    void start(ServerCallHandler<Q, A> handler) {
      context.run(() -> listener.start(handler.startCall(call, headers)));
    }

    void startAsCluster(ServerCallHandler<Q, A> handler) {
      AuditedCalls.byClusterRoot(call);
      start(handler);
    }

    void refuse(ConcordException why) {
      call.close(ErrorStatuses.of(why), new Metadata());
    }

    /// The reply of a check of the credentials in `proof`.
    Reply<Void> check(Metadata proof, Consumer<ConcordException> refused) {
      var sender = new CallSender(call, proof);
      return new Reply<>() {
        @Override
        public void done(Void nothing) {}

        @Override
        public void failed(ConcordException error) {
          refused.accept(error);
        }

        @Override
        public Caller caller() {
          return sender;
        }

        @Override
        public boolean cancelled() {
          return call.isCancelled();
        }
      };
    }
  }
}
