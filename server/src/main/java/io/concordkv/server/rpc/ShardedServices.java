package io.concordkv.server.rpc;

import io.concordkv.node.command.MemberType;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.server.call.LeaderRule;
import io.concordkv.server.call.MemberTypeRule;
import io.concordkv.server.call.OpenStreams;
import io.concordkv.server.call.PermissionRule;
import io.concordkv.server.call.ProcessLimits;
import io.concordkv.server.call.RefusedCalls;
import io.concordkv.server.call.ServiceBuilder;
import io.concordkv.server.local.LocalMethods;
import io.concordkv.server.memory.KeyspaceMemory;
import io.concordkv.server.sharded.ShardedCalls;
import io.concordkv.server.sharded.ShardedKvService;
import io.concordkv.server.sharded.ShardedMaintenance;
import io.concordkv.server.sharded.ShardedRules;
import io.concordkv.server.sharded.ShardedWatchCall;
import io.concordkv.server.wire.ErrorStatuses;
import io.concordkv.server.wire.RequestLimits;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.UnaryOperator;

/// All gRPC services of a sharded keyspace. They have no replica: each call goes to the shards of
/// its keys, on this node or on others. Services that need one order of all changes refuse their
/// calls.
public final class ShardedServices implements KeyspaceStreams {
  private static final String NO_LEASES =
      "it has no leases, and so no locks and elections. Use an etcd keyspace for them";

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
      ShardedRules rules,
      ShardedCalls calls,
      KeyspaceClusterService members,
      StoreService store,
      KeyspaceMemory memory,
      ProcessLimits process,
      RequestLimits limits,
      UnaryOperator<ServerServiceDefinition> guard) {
    this.process = process;
    this.memory = memory;
    this.limits = limits;
    definitions =
        defaults.stream()
            .map(service -> {
              var name = service.getServiceDescriptor().getName();
              return switch (name) {
                case KVGrpc.SERVICE_NAME ->
                    new ShardedKvService(rules, calls, limits, streams, memory).bind(service(name));
                case WatchGrpc.SERVICE_NAME ->
                    service(name).stream(
                            WatchGrpc.getWatchMethod(),
                            WatchRequest.parser(),
                            (call, headers) ->
                                new ShardedWatchCall(
                                        call, headers, streams, rules, calls, memory.watches())
                                    .begin())
                        .build();
                case ClusterGrpc.SERVICE_NAME -> members.bind(service(name));
                case StoreGrpc.SERVICE_NAME -> store.bind(service(name));
                case LeaseGrpc.SERVICE_NAME, LockGrpc.SERVICE_NAME, ElectionGrpc.SERVICE_NAME ->
                    refused(service, NO_LEASES);
                case MaintenanceGrpc.SERVICE_NAME ->
                    new ShardedMaintenance(rules, calls).bind(service, service(name));
                default ->
                    EtcdServices.isForWholeCluster(name)
                        ? RefusedCalls.all(service, RefusedCalls.WHOLE_CLUSTER)
                        // The guard replaces the service for users; the one for health is the same.
                        : service;
              };
            })
            .map(guard)
            .toList();
  }

  private static ServerServiceDefinition refused(ServerServiceDefinition service, String reason) {
    return RefusedCalls.all(service, ErrorStatuses.of(ShardedRules.refusal(reason)));
  }

  private ServiceBuilder service(String name) {
    return new ServiceBuilder(
        name,
        leaderRule,
        memberTypeRule,
        permissionRule,
        memory,
        process.slowCalls(),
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
