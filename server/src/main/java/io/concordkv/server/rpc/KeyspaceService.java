package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;
import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.NamedDenial;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceLocation;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.OneAnswer;
import io.concordkv.edge.sharded.ShardCompaction;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.site.SiteMessages;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.control.ForcedDrop;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.placement.ShardCopies;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CompactKeyspaceRequest;
import io.concordkv.proto.v1.CompactKeyspaceResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceResponse;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceResponse;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.ListKeyspacesResponse;
import io.concordkv.proto.v1.ResetRootRequest;
import io.concordkv.proto.v1.ResetRootResponse;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Creates, lists, alters and drops keyspaces.
final class KeyspaceService {
  private static final MethodSpec<CreateKeyspaceRequest, KeyspaceResponse> CREATE =
      MethodSpec.writes(KeyspacesGrpc.getCreateMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits(
              "name",
              "replicas",
              "quota_bytes",
              "transactions",
              "closed",
              "shards",
              "rate_limit",
              "rate_limit_report_only",
              "idempotency_retention_seconds");

  private static final MethodSpec<ListKeyspacesRequest, ListKeyspacesResponse> LIST =
      MethodSpec.reads(KeyspacesGrpc.getListMethod(), ROOT)
          .permittedBy(request -> request.getName().isEmpty() ? ROOT : CallPermission.USER)
          .in(CLUSTER)
          .audits("name");

  private static final MethodSpec<AlterKeyspaceRequest, KeyspaceResponse> ALTER =
      MethodSpec.writes(KeyspacesGrpc.getAlterMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits(
              "name",
              "replicas",
              "quota_bytes",
              "transactions",
              "closed",
              "members",
              "rate_limit",
              "rate_limit_report_only",
              "idempotency_retention_seconds");

  private static final MethodSpec<CompactKeyspaceRequest, CompactKeyspaceResponse> COMPACT =
      MethodSpec.writes(KeyspacesGrpc.getCompactMethod(), ROOT).in(CLUSTER).audits("name");

  private static final MethodSpec<DropKeyspaceRequest, DropKeyspaceResponse> DROP =
      MethodSpec.writes(KeyspacesGrpc.getDropMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits("name", "force");

  static final MethodSpec<ResetRootRequest, ResetRootResponse> RESET_ROOT =
      MethodSpec.writes(KeyspacesGrpc.getResetRootMethod(), LATEST_ROOT).in(CLUSTER).audits("name");

  /// Maximum number of transactions that the response to a forced drop names.
  private static final int MAX_UNSETTLED = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(KeyspaceService.class);

  private final KeyspaceChanges keyspaces;
  private final HostedKeyspaces hosted;
  private final ClusterPlacement placement;
  private final KeyspaceMethods methods;
  private final AccessControl users;

  /// Whether `default` has authentication. Written by the loop, read by any thread.
  private volatile boolean authenticates;

  KeyspaceService(
      KeyspaceChanges keyspaces,
      ClusterPlacement placement,
      HostedKeyspaces hosted,
      KeyspaceMethods methods,
      AccessControl users) {
    this.users = users;
    this.methods = methods;
    this.keyspaces = keyspaces;
    this.placement = placement;
    this.hosted = hosted;
    users.observe(enforced -> authenticates = enforced);
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(CREATE, this::create)
        .unary(LIST, this::list)
        .unary(ALTER, this::alter)
        .unary(COMPACT, this::compact)
        .unary(DROP, this::drop)
        .unary(RESET_ROOT, this::resetRoot)
        .build();
  }

  /// Responds as soon as this member serves the keyspace.
  private void create(CreateKeyspaceRequest request, UnaryCall<KeyspaceResponse> call) {
    var wanted = request.getSettings();
    var defaults = io.concordkv.node.cluster.KeyspaceSettings.DEFAULT;
    var name = request.getName();
    Reply<ShardMap> reply =
        call.handle(map -> hosted.whenServed(map, name, () -> call.answer(response(map, name))));
    int shards = request.getShards();
    var policy =
        SiteMessages.hasPolicy(wanted)
            ? SiteMessages.changed(SitePolicy.NONE, wanted)
            : SitePolicy.NONE;
    if (shards == 0 && !request.hasPartitioning()) {
      keyspaces.create(
          name,
          KeyspaceMessages.changed(defaults.withClosed(!call.principal().name().isEmpty()), wanted),
          KeyspaceDescriptor.Partitioning.WHOLE,
          0,
          policy,
          reply);
    } else if (shards < 1 || shards > SplitPlans.MAX_SHARDS) {
      call.fail(ErrorCode.BAD_SHARD_COUNT);
    } else {
      // Without transactions, clients could change several keys together only within one shard.
      keyspaces.create(
          name,
          KeyspaceMessages.changed(defaults.withTransactions(true), wanted),
          KeyspaceMessages.partitioning(request.getPartitioning()),
          shards,
          policy,
          reply);
    }
  }

  /// Responds as soon as the settings are in effect on this member.
  private void alter(AlterKeyspaceRequest request, UnaryCall<KeyspaceResponse> call) {
    KeyspaceMessages.check(request.getSettings());
    var name = request.getName();
    Reply<ShardMap> reply =
        call.handle(map -> hosted.whenFollowed(map, () -> call.answer(response(map, name))));
    if (request.getMembersCount() == 0) {
      var wanted = request.getSettings();
      Runnable alter =
          () ->
              keyspaces.alter(name, settings -> KeyspaceMessages.changed(settings, wanted), reply);
      if (SiteMessages.hasPolicy(wanted)) {
        keyspaces.locate(
            name, policy -> SiteMessages.changed(policy, wanted), call.handle(_ -> alter.run()));
      } else {
        alter.run();
      }
    } else if (request.hasSettings()) {
      call.fail(ErrorCode.BAD_SETTING);
    } else {
      keyspaces.place(name, request.getMembersList(), reply);
    }
  }

  private void compact(CompactKeyspaceRequest request, UnaryCall<CompactKeyspaceResponse> call) {
    var name = request.getName();
    var requests = new ShardedCalls(methods, name).of(call);
    keyspaces.map(
        call.handle(map -> {
          var keyspace = map.keyspace(name);
          if (keyspace == null) {
            call.fail(ErrorCode.KEYSPACE_NOT_FOUND);
          } else if (!keyspace.isSharded()) {
            call.fail(ErrorCode.KEYSPACE_NOT_SHARDED);
          } else {
            var shards = map.shardsOf(keyspace.id()).stream().map(ShardDescriptor::id).toList();
            var _ =
                Thread.startVirtualThread(() -> {
                  try {
                    ShardCompaction.run(requests, shards);
                    call.answer(CompactKeyspaceResponse.getDefaultInstance());
                  } catch (StatusException e) {
                    call.fail(e.getStatus());
                  }
                });
          }
        }));
  }

  /// Sends the call to the [RootReset] of the keyspace.
  private void resetRoot(ResetRootRequest request, UnaryCall<ResetRootResponse> call) {
    var name = request.getName();
    var requests = new ShardedCalls(methods, name).of(call);
    keyspaces.map(
        call.handle(map -> {
          var keyspace = map.keyspace(name);
          if (keyspace == null) {
            call.fail(ErrorCode.KEYSPACE_NOT_FOUND);
          } else if (!keyspace.isTenant()) {
            call.fail(ErrorCode.KEYSPACE_HAS_CLUSTER_USERS);
          } else {
            long shard = map.shardsOf(keyspace.id()).getFirst().id();
            var method = KeyspacesGrpc.getResetRootMethod();
            hosted.whenServed(
                map,
                name,
                () ->
                    requests.pass(
                        shard, method, request, new OneAnswer<>(call::answer, call::fail)));
          }
        }));
  }

  /// Responds as soon as this member no longer serves the keyspace.
  private void drop(DropKeyspaceRequest request, UnaryCall<DropKeyspaceResponse> call) {
    var name = request.getName();
    if (request.getForce()) {
      keyspaces.dropByForce(name, call.handle(forced -> dropped(name, forced, call)));
    } else {
      keyspaces.drop(name, call.handle(map -> dropped(name, new ForcedDrop(map, List.of()), call)));
    }
  }

  private void dropped(String name, ForcedDrop result, UnaryCall<DropKeyspaceResponse> call) {
    var unsettled = result.unsettled().stream().limit(MAX_UNSETTLED).map(Object::toString).toList();
    if (!unsettled.isEmpty()) {
      LOG.warn("keyspace dropped by force name={} unsettled-transactions={}", name, unsettled);
    }
    var response = DropKeyspaceResponse.newBuilder().addAllUnsettledTransactions(unsettled).build();
    hosted.whenFollowed(result.map(), () -> call.answer(response));
  }

  /// The users of a sharded keyspace need its shards to send their calls to the leaders.
  private void list(ListKeyspacesRequest request, UnaryCall<ListKeyspacesResponse> call) {
    if (request.getName().isEmpty()) {
      describe(request, call);
    } else if (hosted.find(request.getName()) instanceof KeyspaceLocation.Sharded) {
      var check = NamedDenial.inKeyspace(LIST, call.handle(_ -> {}), request.getName());
      users.requirePermissionIn(request.getName(), false, check, () -> describe(request, call));
    } else {
      users.requireRoot(
          NamedDenial.ofRoot(LIST, call.handle(_ -> {})), () -> describe(request, call));
    }
  }

  private void describe(ListKeyspacesRequest request, UnaryCall<ListKeyspacesResponse> call) {
    var local = hosted.map();
    var routed = request.getRoutesOnly() ? local.keyspace(request.getName()) : null;
    if (routed != null && routed.isSharded()) {
      var routes =
          KeyspaceMessages.keyspace(
              local,
              routed,
              authenticates,
              shard -> hosted.leaderHint(ShardName.of(routed.name(), shard)));
      call.answer(ListKeyspacesResponse.newBuilder().addKeyspaces(routes).build());
      return;
    }
    keyspaces.map(
        call.handle(map -> {
          var all = chosen(map, request.getName());
          if (all.isEmpty()) {
            call.fail(ErrorCode.KEYSPACE_NOT_FOUND);
          } else {
            placement.shards(call.handle(shards -> call.answer(response(map, all, shards))));
          }
        }));
  }

  private ListKeyspacesResponse response(
      ShardMap map, Collection<KeyspaceDescriptor> all, List<ClusterPlacement.ShardState> shards) {
    var leaderless = new TreeSet<String>();
    var leaders = new TreeMap<Long, Long>();
    var copies = new TreeMap<String, ShardCopies>();
    var use = new TreeMap<String, Keyspace.Builder>();
    for (var shard : shards) {
      KeyspaceMessages.addUse(
          use.computeIfAbsent(shard.keyspace(), _ -> Keyspace.newBuilder()), shard);
      copies.merge(shard.keyspace(), shard.copies(), ShardCopies::fewer);
      leaders.put(shard.shard().id(), shard.leader());
      if (shard.leaderless()) {
        leaderless.add(shard.keyspace());
      }
    }
    var response = ListKeyspacesResponse.newBuilder();
    for (var each : all) {
      var fewest = copies.getOrDefault(each.name(), ShardCopies.UNKNOWN);
      response.addKeyspaces(
          KeyspaceMessages.keyspace(
                  map, each, authenticates, shard -> leaders.getOrDefault(shard, 0L))
              .toBuilder()
              .mergeFrom(use.getOrDefault(each.name(), Keyspace.newBuilder()).build())
              .setCopies(fewest.present())
              .addAllCriticalDatacenters(placement.datacenters().critical(map, each))
              .setWantedCopies(fewest.wanted())
              .setLeaderless(leaderless.contains(each.name())));
    }
    return response.build();
  }

  private static Collection<KeyspaceDescriptor> chosen(ShardMap map, String name) {
    var one = map.keyspace(name);
    return name.isEmpty() ? map.keyspaces() : one == null ? List.of() : List.of(one);
  }

  private KeyspaceResponse response(ShardMap map, String name) {
    var keyspace = map.keyspace(name);
    // Another client may have dropped it in the meantime.
    return keyspace == null
        ? KeyspaceResponse.getDefaultInstance()
        : KeyspaceResponse.newBuilder().setKeyspace(message(map, keyspace)).build();
  }

  private Keyspace message(ShardMap map, KeyspaceDescriptor keyspace) {
    var planned = placement.plannedCopies(map, keyspace);
    return KeyspaceMessages.keyspace(map, keyspace, authenticates, _ -> 0).toBuilder()
        .setCopies(planned.present())
        .addAllCriticalDatacenters(placement.datacenters().critical(map, keyspace))
        .setWantedCopies(planned.wanted())
        .setLeaderless(hosted.isLeaderless(keyspace.name()))
        .build();
  }
}
