package io.concordkv.server.shadow;

import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;

import io.concordkv.base.Bytes;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.mvcc.lease.LeasePage;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.shadow.ShadowInput;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.proto.v1.ApplyShadowRequest;
import io.concordkv.proto.v1.ShadowLeasesRequest;
import io.concordkv.proto.v1.ShadowLeasesResponse;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.proto.v1.ShadowStatusRequest;
import io.concordkv.proto.v1.ShadowsGrpc;
import io.concordkv.shadow.ShadowMessages;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Serves `concordkv.v1.Shadows` in each keyspace without shards.
public final class ShadowService implements ServerFeature {
  private static final MethodSpec<ShadowStatusRequest, ShadowStatus> STATUS =
      MethodSpec.reads(ShadowsGrpc.getStatusMethod(), LATEST_ROOT).in(MethodScope.USERS);
  private static final MethodSpec<ShadowLeasesRequest, ShadowLeasesResponse> LIST_LEASES =
      MethodSpec.reads(ShadowsGrpc.getListLeasesMethod(), LATEST_ROOT).in(MethodScope.USERS).at();
  private static final MethodSpec<ApplyShadowRequest, ShadowStatus> APPLY =
      MethodSpec.writes(ShadowsGrpc.getApplyMethod(), LATEST_ROOT).in(MethodScope.USERS).at();

  private static final int MAX_PROBLEMS = 100;
  private static final ShadowLog LOG =
      new ShadowLog((warning, line) ->
          LoggerFactory.getLogger(ShadowLog.class)
              .atLevel(warning ? Level.WARN : Level.INFO)
              .log("{}", line));

  private final LocalShards shards;
  private final HostedKeyspaces keyspaces;
  private volatile Map<String, ShadowStatus> sampled = Map.of();

  public ShadowService(HostedKeyspaces keyspaces) {
    this.keyspaces = keyspaces;
    shards = keyspaces.local();
  }

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    var shard = scope.replica();
    if (shard == null) {
      return List.of();
    }
    var shadow = shard.shadow();
    Function<ShadowState, ShadowStatus> status = state -> status(scope.name(), state);
    return List.of(
        scope
            .service(ShadowsGrpc.SERVICE_NAME)
            .unary(
                STATUS,
                (_, call) ->
                    shadow.status(
                        call.reply(status.andThen(each -> withBindings(scope.name(), each)))))
            .unary(
                LIST_LEASES,
                (request, call) ->
                    shadow.leases(
                        request.getFromId(),
                        request.getLimit() > 0 ? request.getLimit() : Integer.MAX_VALUE,
                        call.reply(ShadowService::leases)))
            .unary(
                APPLY,
                (request, call) ->
                    shadow.apply(
                        ShadowInput.decode(Bytes.wrap(request.getCommand().toByteArray())),
                        call.reply(status)))
            .build());
  }

  /// On the loop.
  private ShadowStatus status(String name, ShadowState state) {
    var keyspace = keyspaces.map().keyspace(name);
    var cluster = shards.defaultShard().stateMachine();
    var pair = cluster.copies().pair();
    return ShadowMessages.status(state).toBuilder()
        .setClosed(keyspace != null && keyspace.isTenant() && cluster.auth().enabled())
        .setHasStandby(pair.role() != PairRole.ALONE)
        .build();
  }

  private ShadowStatus withBindings(String name, ShadowStatus status) {
    var map = keyspaces.map();
    var keyspace = map.keyspace(name);
    return keyspace == null
        ? status
        : status.toBuilder().putAllBoundUsers(map.bindings().usersOf(keyspace)).build();
  }

  private static ShadowLeasesResponse leases(LeasePage page) {
    var response = ShadowLeasesResponse.newBuilder().setNextId(page.nextId());
    page.rows()
        .forEach(row ->
            response
                .addIds(row.lease().id())
                .addTtlSeconds(row.lease().ttlSeconds())
                .addKeyCounts(row.keyCount()));
    return response.build();
  }

  @Override
  public void tick() {
    shards.loop().inspect(() -> sample(_ -> true), Reply.from(this::keep, _ -> {}));
  }

  private void keep(Map<String, ShadowStatus> all) {
    LOG.compare(sampled, all);
    sampled = all;
  }

  private Map<String, ShadowStatus> sample(Predicate<HostedShard> chosen) {
    var all = new TreeMap<String, ShadowStatus>();
    for (var hosted : shards.all()) {
      if (hosted.stateMachine().tables().shadow().version() == 0
          || hosted.memberType() != MemberType.VOTER
          || !chosen.test(hosted)) {
        continue;
      }
      var shard = keyspaces.map().shard(hosted.id());
      var name = shard == null ? KeyspaceSelector.DEFAULT : keyspaces.name(shard.keyspace());
      all.put(name, status(name, hosted.shadow().current()));
    }
    return all;
  }

  /// Gives `each` the keyspace and the problem of the failing shadows that this member leads. Only
  /// the leader reports them, because a lagging member would miss the replicators' latest updates.
  /// On the loop.
  public void problems(BiConsumer<String, String> each) {
    sample(hosted -> hosted.status().leader() == shards.member()).entrySet().stream()
        .filter(shadow -> !shadow.getValue().getProblem().isEmpty())
        .limit(MAX_PROBLEMS)
        .forEach(shadow ->
            each.accept(shadow.getKey(), ShadowMessages.problemForOperators(shadow.getValue())));
  }

  @Override
  public void collect(MetricSamples out) {
    sampled.forEach((keyspace, status) -> ShadowMetrics.collect(keyspace, status, out));
  }
}
