package io.concordkv.server.rpc;

import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.MemberTypeRule;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PermissionRule;
import io.concordkv.edge.call.ProcessLimits;
import io.concordkv.edge.call.ScopedServices;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.KeyspaceRevisions;
import io.concordkv.edge.sharded.OrderedWatchCall;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.sharded.ShardedKvService;
import io.concordkv.edge.sharded.ShardedLeaseService;
import io.concordkv.edge.sharded.ShardedMaintenance;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.sharded.ShardedWatchCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/// All gRPC services of a sharded keyspace. They have no replica: each call goes to the shards of
/// its keys, on this node or on others. Services that need one order of all changes refuse their
/// calls.
public final class ShardedServices implements KeyspaceStreams {
  /// The leader of each shard matters, which the shard checks itself.
  private final LeaderRule leaderRule = new LeaderRule(observer -> observer.accept(true));

  private final MemberTypeRule memberTypeRule =
      new MemberTypeRule(observer -> observer.accept(MemberType.VOTER));
  private final PermissionRule permissionRule = PermissionRule.none();
  private final OpenStreams streams = new OpenStreams(leaderRule);
  private final ProcessLimits process;
  private final KeyspaceMemory memory;
  private final RequestLimits limits;
  private final List<ServerServiceDefinition> definitions;

  /// @param defaults the services of the default keyspace
  /// @param members lists the members of the cluster
  /// @param store serves transactions
  /// @param guard adds the checks that all calls need
  ShardedServices(
      List<ServerServiceDefinition> defaults,
      List<ServerFeature> features,
      ShardedRules rules,
      KeyspaceRevisions revisions,
      KeyspaceChanges keyspaces,
      ShardedCalls calls,
      LockKeyspace locks,
      KeyspaceClusterService members,
      StoreService store,
      String name,
      KeyspaceMemory memory,
      ProcessLimits process,
      RequestLimits limits,
      UnaryOperator<ServerServiceDefinition> guard) {
    this.process = process;
    this.memory = memory;
    this.limits = limits;
    var keys = new ShardedKvService(rules, revisions, calls, limits, streams, memory);
    var scope =
        new ServiceScope(
            name, new ServiceScope.OfShards(rules, keys), memory, streams, this::service);
    var waits = new WaitingCalls(locks, streams, memory.watches());
    var own = new ArrayList<ServerServiceDefinition>();
    features.forEach(feature -> own.addAll(feature.services(scope)));
    own.addAll(
        List.of(
            keys.bind(service(KVGrpc.SERVICE_NAME)),
            keys.bindKeyed(service(KeyedKVGrpc.SERVICE_NAME)),
            service(WatchGrpc.SERVICE_NAME).stream(
                    EtcdMethods.WATCH,
                    (call, headers) ->
                        revisions.isOrdered()
                            ? new OrderedWatchCall(
                                    call,
                                    headers,
                                    streams,
                                    rules,
                                    revisions,
                                    calls,
                                    memory.watches())
                                .begin()
                            : new ShardedWatchCall(
                                    call, headers, streams, rules, calls, memory.watches())
                                .begin())
                .build(),
            new ShardedLeaseService(rules, calls, keyspaces, streams)
                .bind(service(LeaseGrpc.SERVICE_NAME)),
            new LockService(waits).bind(service(LockGrpc.SERVICE_NAME)),
            new ElectionService(waits).bind(service(ElectionGrpc.SERVICE_NAME)),
            members.bind(service(ClusterGrpc.SERVICE_NAME)),
            store.bind(service(StoreGrpc.SERVICE_NAME)),
            new ShardedMaintenance(rules, calls).bind(service(MaintenanceGrpc.SERVICE_NAME)),
            EtcdServices.named(HealthGrpc.SERVICE_NAME, defaults)));
    // The guard adds the logins.
    definitions = ScopedServices.complete(own, defaults).stream().map(guard).toList();
  }

  private ServiceBuilder service(String name) {
    return service(name, memory);
  }

  private ServiceBuilder service(String name, KeyspaceMemory open) {
    return new ServiceBuilder(
        name,
        leaderRule,
        memberTypeRule,
        permissionRule,
        null,
        open,
        process.slowCalls().of(memory.keyspace(), false),
        limits.receiveBytes());
  }

  public LocalMethods methods() {
    return new LocalMethods(definitions);
  }

  @Override
  public void tickStreams() {
    streams.tick();
  }

  @Override
  public void stop() {
    streams.stop();
  }
}
