package io.concordkv.server.rpc;

import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.call.AuditedCalls;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.MemberTypeRule;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PermissionRule;
import io.concordkv.edge.call.ProcessLimits;
import io.concordkv.edge.call.RateRule;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.RefusedCalls;
import io.concordkv.edge.call.ScopedServices;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.SlowCalls;
import io.concordkv.edge.call.TenantAccess;
import io.concordkv.edge.call.UnknownMethods;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.health.StoreHealth;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.MemberHeader;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.KeyspaceRevisions;
import io.concordkv.edge.sharded.ShardAccess;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.sharded.ShardedRoles;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.store.BoundWrite;
import io.concordkv.edge.store.KeyBinding;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.ShardRange;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.MembersGrpc;
import io.concordkv.proto.v1.PlacementGrpc;
import io.concordkv.proto.v1.SnapshotsGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.server.plugin.CommitValidation;
import io.concordkv.server.plugin.KnownValidators;
import io.concordkv.server.plugin.WriteValidation;
import io.grpc.HandlerRegistry;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// All gRPC services of one etcd keyspace.
public final class EtcdServices implements KeyspaceStreams {
  private final LeaderRule leaderRule;
  private final MemberTypeRule memberTypeRule;
  private final PermissionRule permissionRule;
  private final RateRule rateRule;
  private final OpenStreams streams;

  /// The streams of the default keyspace, which stop with the member.
  private final OpenStreams memberStreams;

  private final LockKeyspace locks;

  /// Null in the default keyspace, whose services last as long as their replica.
  private final @Nullable Lifetime lifetime;

  private final ProcessLimits process;
  private final KeyspaceMemory memory;
  private final SlowCalls slowCalls;
  private final RequestLimits limits;
  private final AuthOptions auth;
  private final @Nullable AuditLog audit;
  private final StoreGateway gateway;
  private final Shared shared;
  private final Node node;
  private final List<ServerServiceDefinition> definitions;

  /// Adds checks that all calls of a keyspace need.
  private interface Guard {
    ServerServiceDefinition apply(OpenStreams streams, ServerServiceDefinition service);
  }

  /// The parts that the services of all keyspaces share.
  private record Shared(
      ServerContext server,
      List<ServerFeature> features,
      KnownValidators validators,
      ProcessLimits process,
      ClusterAuthentication protection,
      StoreGateway gateway) {}

  /// The services of the default keyspace.
  ///
  /// @param validators the rules that writes must pass
  public EtcdServices(
      ServerContext server,
      List<ServerFeature> features,
      KnownValidators validators,
      AuthOptions auth,
      ClusterAuthentication protection,
      ProcessLimits process) {
    this(
        new Shared(
            server,
            features,
            validators,
            process,
            protection,
            new StoreGateway(
                server.node().transactions(),
                server.keyspaces(),
                server.methods(),
                protection,
                server.limits())),
        server.node().defaultShard(),
        auth,
        null,
        "",
        (_, service) -> service);
  }

  /// The differences of a keyspace from the default one.
  ///
  /// @param defaults the services of the default keyspace
  private record Tenant(
      Lifetime lifetime,
      KeyspaceMembers members,
      List<ServerServiceDefinition> defaults,
      OpenStreams memberStreams) {}

  /// @param keyspace is empty for the default keyspace, which has no `tenant`
  private EtcdServices(
      Shared shared,
      HostedShard store,
      AuthOptions auth,
      @Nullable Tenant tenant,
      String keyspace,
      Guard guard) {
    this.shared = shared;
    this.auth = auth;
    node = shared.server.node();
    limits = shared.server.limits();
    audit = shared.server.audit();
    process = shared.process;
    gateway = shared.gateway;
    var name = keyspace.isEmpty() ? KeyspaceSelector.DEFAULT : keyspace;
    memory = memoryOf(name);
    slowCalls = process.slowCalls().of(name, true);
    lifetime = tenant == null ? null : tenant.lifetime;
    leaderRule =
        new LeaderRule(observer -> {
          // The first call of another keyspace creates its services. It does not wait for the node,
          // and the replica usually knows a leader.
          observer.accept(!keyspace.isEmpty());
          if (tenant == null) {
            store.observeFollowing(observer);
          } else {
            store.observeFollowing(tenant.lifetime, observer);
          }
        });
    permissionRule = PermissionRule.of(store.access());
    rateRule =
        new RateRule(
            node.env().loop(),
            node.admission(),
            node.shards()::map,
            memory.keyspace(),
            permissionRule);
    // A replica of another keyspace is a learner only while it moves, and then serves all calls.
    memberTypeRule = new MemberTypeRule(keyspace.isEmpty() ? store::observeMemberType : _ -> {});
    streams = new OpenStreams(leaderRule);
    store.access().expireSessionsAfter(auth.sessionTtl());
    if (auth.jwt() != null) {
      store.access().verifyTokens(auth.jwt());
    }
    var logins = new LoginCalls(store.accounts(), process.passwords(), auth, name);
    var validation = new WriteValidation(shared.validators, memory.keyspace(), store);
    var keys = new KvService(store, limits, streams, validation, binder(name));
    var data =
        List.of(
            keys.bind(service(KVGrpc.SERVICE_NAME)),
            keys.bindKeyed(service(KeyedKVGrpc.SERVICE_NAME)),
            service(WatchGrpc.SERVICE_NAME).stream(
                    EtcdMethods.WATCH,
                    (call, headers) ->
                        WatchCall.start(call, headers, store, streams, memory, process, name))
                .build(),
            new LeaseService(store, streams).bind(service(LeaseGrpc.SERVICE_NAME)));
    memberStreams = tenant == null ? streams : tenant.memberStreams;
    locks =
        new LockKeyspace(
            shared.server,
            name,
            memberStreams,
            new LockKeyspace.LocalServices(store, new LocalMethods(data), streams));
    var waits = new WaitingCalls(locks, streams, memory.watches());
    var scope =
        new ServiceScope(name, new ServiceScope.OfReplica(store), memory, streams, this::service);
    var etcd =
        List.of(
            new LockService(waits).bind(service(LockGrpc.SERVICE_NAME)),
            new ElectionService(waits).bind(service(ElectionGrpc.SERVICE_NAME)),
            new AuthService(store.accounts(), logins, tenant == null ? shared.protection : null)
                .bind(service(AuthGrpc.SERVICE_NAME)),
            new MaintenanceService(store, limits, streams)
                .bind(scope.operatorService(MaintenanceGrpc.SERVICE_NAME)),
            new StoreService(
                    gateway,
                    node.cuts(),
                    new CommitValidation(shared.validators),
                    store.access(),
                    limits,
                    streams,
                    memory,
                    keyspace)
                .bind(service(StoreGrpc.SERVICE_NAME)),
            new HealthService(streams, new StoreHealth(store))
                .bind(scope.operatorService(HealthGrpc.SERVICE_NAME)));
    var added = shared.features.stream().flatMap(each -> each.services(scope).stream()).toList();
    var members =
        tenant == null
            ? wholeCluster(shared.server.keyspaces())
            : List.of(
                new KeyspaceClusterService(store.membership(), tenant.members)
                    .bind(service(ClusterGrpc.SERVICE_NAME)));
    var own = Stream.of(data, etcd, added, members).flatMap(List::stream).toList();
    definitions =
        (tenant == null ? own : ScopedServices.complete(own, tenant.defaults))
            .stream()
                .map(service -> guard.apply(streams, service))
                .map(service -> AuditedCalls.of(service, audit, keyspace))
                .toList();
  }

  private KvService.KeyBinder binder(String name) {
    var shard = ShardName.parse(name);
    if (shard.shard() == null) {
      return KvService.KeyBinder.NONE;
    }
    return (key, mutation, call, reply, write) -> {
      var owner = gateway.keyspaces().map().keyspace(shard.keyspace());
      int fingerprint = WriteKey.fingerprint("", mutation);
      if (owner != null && owner.partitioning().placesKeys()) {
        var binding =
            new KeyBinding(new HashBuckets(owner.partitioning()), key, (Operation) mutation);
        boolean reads =
            mutation instanceof Operation.GuardedCommit commit && KeyspaceReads.readsOnly(commit);
        if (reads || !binding.isNeeded()) {
          call.useKey(reads ? null : key.atHome(fingerprint));
          write.accept(reply);
          return;
        }
        fingerprint = binding.fingerprint();
      }
      var calls =
          new KeyspaceCalls(
              gateway.methods(), shard.keyspace(), call.headers(), call.attributes(), call::fail);
      boolean resent = key.ageMillis() != IdempotencyKey.FIRST;
      new BoundWrite(calls, shard.keyspace(), key, fingerprint, resent)
          .run(reply, _ -> true, write);
    };
  }

  private List<ServerServiceDefinition> wholeCluster(HostedKeyspaces keyspaces) {
    var cluster = new ClusterService(node.defaultShard().membership(), keyspaces::map);
    return List.of(
        cluster.bind(service(ClusterGrpc.SERVICE_NAME)),
        cluster.bindOwn(service(MembersGrpc.SERVICE_NAME)),
        new KeyspaceService(
                node.keyspaces(),
                node.placement(),
                keyspaces,
                gateway.methods(),
                node.defaultShard().access())
            .bind(service(KeyspacesGrpc.SERVICE_NAME)),
        new PlacementService(node.placement(), node.splits())
            .bind(service(PlacementGrpc.SERVICE_NAME)),
        new SnapshotService(node.defaultShard().snapshots())
            .bind(service(SnapshotsGrpc.SERVICE_NAME)));
  }

  /// Returns the services of another keyspace. They share the limits of this process. Services for
  /// the whole cluster refuse all calls.
  public EtcdServices ofKeyspace(String name, HostedShard store, KeyspaceMembers members) {
    var lifetime = new Lifetime(node.env().loop());
    var access =
        new TenantAccess(
            lifetime, store.access(), node.defaultShard().access(), methods(), shared.protection);
    var reset =
        new RootReset(name, node.keyspaces(), store.accounts(), process.passwords())
            .bind(service(KeyspacesGrpc.SERVICE_NAME));
    return ofKeyspace(
        lifetime,
        name,
        store,
        members,
        (open, service) -> {
          if (service.getServiceDescriptor().getName().equals(KeyspacesGrpc.SERVICE_NAME)) {
            return RefusedCalls.allBut(reset, service, RefusedCalls.WHOLE_CLUSTER);
          }
          ServerCallHandler<ReceivedMessage<SnapshotRequest>, SnapshotResponse> save =
              (call, headers) -> new SnapshotCall(call, headers, store, open).begin();
          return access.guard(service, save);
        });
  }

  /// Returns the services of one shard of a sharded keyspace.
  ///
  /// @param name of the shard
  public EtcdServices ofShard(
      String name, HostedShard store, ShardRange range, KeyspaceMembers members) {
    var calls = shardAccess(ShardName.parse(name).keyspace());
    var lifetime = new Lifetime(node.env().loop());
    return ofKeyspace(lifetime, name, store, members, (_, service) -> calls.guard(service, range));
  }

  /// Returns the services of a sharded keyspace, which find the shards of each call.
  public ShardedServices ofShardedKeyspace(
      String name, ShardRouter router, KeyspaceMembers members) {
    return new ShardedServices(
        definitions,
        shared.features,
        new ShardedRules(() -> gateway.keyspaces().router(name, router)),
        new KeyspaceRevisions(gateway.keyspaces(), router.keyspace()),
        node.keyspaces(),
        new ShardedCalls(gateway.methods(), name),
        new LockKeyspace(shared.server, name, streams, null),
        new KeyspaceClusterService(node.defaultShard().membership(), members),
        new StoreService(
            gateway,
            node.cuts(),
            new CommitValidation(shared.validators),
            node.defaultShard().access(),
            limits,
            streams,
            memoryOf(name),
            name),
        name,
        memoryOf(name),
        process,
        limits,
        service ->
            ServerInterceptors.intercept(
                AuditedCalls.of(guardSharded(name, service), audit, name),
                new MemberHeader(node.id())));
  }

  static ServerServiceDefinition named(String name, List<ServerServiceDefinition> services) {
    return services.stream()
        .filter(each -> each.getServiceDescriptor().getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  /// The calls for permissions are those of the default keyspace, with its checks.
  private ServerServiceDefinition guardSharded(String keyspace, ServerServiceDefinition service) {
    var guarded = shardAccess(keyspace).guard(service);
    return service.getServiceDescriptor().getName().equals(AuthGrpc.SERVICE_NAME)
        ? new ShardedRoles(node.defaultShard(), node.keyspaces(), keyspace)
            .addTo(guarded, service(AuthGrpc.SERVICE_NAME))
        : guarded;
  }

  private ShardAccess shardAccess(String keyspace) {
    return new ShardAccess(
        permissionRule,
        named(AuthGrpc.SERVICE_NAME, definitions),
        node.defaultShard().access(),
        shared.protection,
        keyspace);
  }

  private EtcdServices ofKeyspace(
      Lifetime lifetime, String name, HostedShard store, KeyspaceMembers members, Guard guard) {
    var tokens = auth.ofKeyspace(gateway.keyspaces().tokensOf(name, store));
    return new EtcdServices(
        shared, store, tokens, new Tenant(lifetime, members, definitions, streams), name, guard);
  }

  /// The memory for the calls to a keyspace, or to a shard of it.
  public KeyspaceMemory memoryOf(String name) {
    return new KeyspaceMemory(process.budget(), ShardName.parse(name).keyspace());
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
        rateRule,
        open,
        slowCalls,
        limits.receiveBytes());
  }

  /// The audit log, or null if there is none.
  public @Nullable AuditLog audit() {
    return audit;
  }

  public List<ServerServiceDefinition> definitions() {
    return definitions;
  }

  /// The methods of all services, for calls inside this process.
  public LocalMethods methods() {
    return new LocalMethods(definitions);
  }

  /// The handlers of methods that no service has.
  public HandlerRegistry fallback() {
    return new UnknownMethods(
        definitions.stream()
            .map(definition -> definition.getServiceDescriptor().getName())
            .collect(Collectors.toSet()));
  }

  /// Call it once per election timeout, always on the same thread. Ends streams that require a
  /// leader if there is none, and closes connections of clients that do not read their responses.
  public void tick() {
    tickStreams();
    process.unsentEvents().tick();
  }

  @Override
  public void tickStreams() {
    streams.tick();
  }

  @Override
  public void stop() {
    if (locks.hasMoved()) {
      streams.stopForMove(memberStreams);
    } else {
      streams.stop();
    }
    if (lifetime != null) {
      lifetime.post(lifetime::end);
    }
  }
}
