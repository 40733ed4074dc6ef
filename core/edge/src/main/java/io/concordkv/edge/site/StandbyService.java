package io.concordkv.edge.site;

import com.google.protobuf.Message;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Reply;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.proto.v1.DetachRequest;
import io.concordkv.proto.v1.FollowRequest;
import io.concordkv.proto.v1.ListLostResponse;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.StandbyGrpc;
import io.concordkv.proto.v1.VerifyStandbyResponse;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Passes the calls of `concordkv.v1.Standby` to the node.
public final class StandbyService implements ServerFeature {
  private static final int MAX_LOST = 1000;
  private static final int MAX_NAME_CHARS = 63;

  private final Standby standby;
  private final BiConsumer<UnaryCall<?>, Runnable> tenants;

  /// @param tenants runs a task if the caller may read and replace all keyspaces
  public StandbyService(Standby standby, BiConsumer<UnaryCall<?>, Runnable> tenants) {
    this.standby = standby;
    this.tenants = tenants;
  }

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    return scope.isCluster() ? List.of(bind(scope::service)) : List.of();
  }

  /// @param services returns the builder of a service by its name
  public ServerServiceDefinition bind(Function<String, ServiceBuilder> services) {
    return services
        .apply(StandbyGrpc.SERVICE_NAME)
        .unary(reads(StandbyGrpc.getStatusMethod()), (_, call) -> standby.status(status(call)))
        .unary(
            writes(StandbyGrpc.getFollowMethod())
                .audits("peer", "fence_millis", "discard", "plain", "allow_open"),
            (request, call) -> tenants.accept(call, () -> follow(request, call)))
        .unary(
            writes(StandbyGrpc.getSwitchoverMethod()),
            (_, call) -> standby.switchover(status(call)))
        .unary(
            writes(StandbyGrpc.getFailoverMethod()).audits("primary_is_stopped", "dry_run"),
            (request, call) ->
                standby.failover(request.getPrimaryIsStopped(), request.getDryRun(), status(call)))
        .unary(
            writes(StandbyGrpc.getDetachMethod())
                .audits("standby_is_stopped", "allow_open", "both_writable"),
            this::detach)
        .unary(
            reads(StandbyGrpc.getListLostMethod()),
            (_, call) ->
                tenants.accept(
                    call, () -> standby.lost(MAX_LOST, call.reply(StandbyService::loss))))
        .unary(
            reads(StandbyGrpc.getVerifyMethod()),
            (_, call) ->
                tenants.accept(
                    call, () -> standby.verify(reply(call, StandbyService::comparisons))))
        .build();
  }

  private static <Q extends Message, A> MethodSpec<Q, A> reads(MethodDescriptor<Q, A> method) {
    return MethodSpec.reads(method, CallPermission.LATEST_ROOT).in(MethodScope.CLUSTER);
  }

  private static <Q extends Message, A> MethodSpec<Q, A> writes(MethodDescriptor<Q, A> method) {
    return MethodSpec.writes(method, CallPermission.LATEST_ROOT).in(MethodScope.CLUSTER);
  }

  private void follow(FollowRequest request, UnaryCall<PairStatus> call) {
    var peer = request.getPeer().strip().toLowerCase(Locale.ROOT);
    if (peer.length() > MAX_NAME_CHARS) {
      throw new ConcordException(ErrorCode.BAD_SETTING);
    }
    var consents = EnumSet.noneOf(Standby.Consent.class);
    if (request.getDiscard()) {
      consents.add(Standby.Consent.DISCARD);
    }
    if (request.getPlain()) {
      consents.add(Standby.Consent.PLAIN);
    }
    if (request.getAllowOpen()) {
      consents.add(Standby.Consent.OPEN);
    }
    standby.follow(peer, Duration.ofMillis(request.getFenceMillis()), consents, status(call));
  }

  private void detach(DetachRequest request, UnaryCall<PairStatus> call) {
    var consents = EnumSet.noneOf(Standby.Consent.class);
    if (request.getStandbyIsStopped()) {
      consents.add(Standby.Consent.STANDBY_IS_STOPPED);
    }
    if (request.getAllowOpen()) {
      consents.add(Standby.Consent.OPEN);
    }
    if (request.getBothWritable()) {
      consents.add(Standby.Consent.BOTH_WRITABLE);
    }
    standby.detach(consents, status(call));
  }

  /// The result of [Standby#recentStatus] as a message. On the loop.
  public static Optional<PairStatus> recentStatus(Standby standby) {
    return standby.recentStatus().map(status -> message(standby, status));
  }

  private Reply<StandbyStatus> status(UnaryCall<PairStatus> call) {
    return reply(call, status -> message(standby, status));
  }

  /// Keeps the whole text of an error, which tells why the other cluster is unreachable.
  private static <T, A> Reply<T> reply(UnaryCall<A> call, Function<T, A> message) {
    return call.handle(
        result -> call.answer(message.apply(result)),
        error -> call.fail(ErrorStatuses.of(error).withDescription(error.getMessage())));
  }

  private static PairStatus message(Standby standby, StandbyStatus status) {
    var message =
        PairStatus.newBuilder()
            .setRole(
                switch (status.role()) {
                  case ALONE -> PairStatus.Role.ALONE;
                  case PRIMARY -> PairStatus.Role.PRIMARY;
                  case STANDBY -> PairStatus.Role.STANDBY;
                  case FENCED -> PairStatus.Role.FENCED;
                  case DRAINING, SEALED, REOPENING -> PairStatus.Role.YIELDING;
                  case SWITCHING, PROMOTING, DETACHING -> PairStatus.Role.PROMOTING;
                })
            .setGeneration(status.generation())
            .setPeer(status.peer())
            .setFenceMillis(status.fenceMillis())
            .setComplete(status.complete())
            .setFoundingId(standby.founding())
            .setWaiting(status.isWaiting())
            .addAllWarnings(standby.warnings())
            .setProblem(status.problem());
    if (status.silentMillis() >= 0) {
      message.setSilentMillis(status.silentMillis());
    }
    if (status.lagMillis() >= 0) {
      message.setLagMillis(status.lagMillis());
    }
    for (var shard : status.shards()) {
      message
          .addShardsBuilder()
          .setKeyspace(shard.keyspace())
          .setId(shard.id())
          .setRevision(shard.revision())
          .setMissingChanges(shard.missing());
    }
    return message.build();
  }

  private static ListLostResponse loss(Standby.Loss loss) {
    var message =
        ListLostResponse.newBuilder()
            .setTotal(loss.total())
            .addAllUnknownKeyspaces(loss.keyspaces());
    for (var name : loss.unverified()) {
      message.addUnknownKeyspaces(
          name + " (only if it has run on older disks: no copied change can be compared)");
    }
    for (var change : loss.changes()) {
      message
          .addChangesBuilder()
          .setKeyspace(change.keyspace())
          .setShard(change.shard())
          .setRevision(change.revision())
          .setTimeMillis(change.millis())
          .setSummary(change.summary());
    }
    return message.build();
  }

  private static VerifyStandbyResponse comparisons(List<Standby.Comparison> shards) {
    var message = VerifyStandbyResponse.newBuilder();
    for (var each : shards) {
      message
          .addShardsBuilder()
          .setKeyspace(each.keyspace())
          .setShard(each.shard())
          .setRevision(each.revision())
          .setEqual(each.equal());
    }
    return message.build();
  }
}
