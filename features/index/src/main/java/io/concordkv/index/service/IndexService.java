package io.concordkv.index.service;

import com.google.protobuf.Message;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryMethod;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.index.IndexSchema;
import io.concordkv.node.HostedShard;
import io.concordkv.node.access.ReadableKeys;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.CreateIndexRequest;
import io.concordkv.proto.v1.CreateIndexResponse;
import io.concordkv.proto.v1.DropIndexRequest;
import io.concordkv.proto.v1.DropIndexResponse;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.ListIndexesRequest;
import io.concordkv.proto.v1.ListIndexesResponse;
import io.concordkv.proto.v1.RebuildIndexRequest;
import io.concordkv.proto.v1.RebuildIndexResponse;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import io.concordkv.proto.v1.ShardQueryRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// The service `concordkv.v1.Indexes` of all keyspaces and shards.
public final class IndexService implements ServerFeature {
  private static final MethodSpec<CreateIndexRequest, CreateIndexResponse> CREATE =
      MethodSpec.writes(IndexesGrpc.getCreateMethod(), CallPermission.LATEST_ROOT)
          .audits("name", "prefix")
          .that(MethodTrait.CHARGED);
  private static final MethodSpec<RebuildIndexRequest, RebuildIndexResponse> REBUILD =
      MethodSpec.writes(IndexesGrpc.getRebuildMethod(), CallPermission.LATEST_ROOT)
          .audits("name")
          .that(MethodTrait.CHARGED);
  private static final MethodSpec<DropIndexRequest, DropIndexResponse> DROP =
      MethodSpec.writes(IndexesGrpc.getDropMethod(), CallPermission.LATEST_ROOT).audits("name");
  private static final MethodSpec<ListIndexesRequest, ListIndexesResponse> LIST =
      MethodSpec.reads(IndexesGrpc.getListMethod(), CallPermission.USER)
          .audits("name")
          .that(MethodTrait.CHARGED);
  private static final MethodSpec<SearchRequest, SearchResponse> SEARCH =
      query(IndexesGrpc.getSearchMethod());
  private static final MethodSpec<AggregateRequest, AggregateResponse> AGGREGATE =
      query(IndexesGrpc.getAggregateMethod());
  private static final MethodSpec<ShardQueryRequest, ShardQueryResponse> QUERY_SHARD =
      query(IndexesGrpc.getQueryShardMethod())
          .in(MethodScope.SHARD)
          .audits("index", "prefix", "keys")
          .at();

  /// Limit of the running calls of a keyspace or shard.
  private static final int MAX_CALLS = 128;

  private final MemoryBudget memory;
  private final LocalIndexes indexes;
  private final HostedKeyspaces keyspaces;
  private final KeyspaceMethods methods;
  private final KnownMembers members;
  private final RequestProxy proxy;

  /// @param proxy passes a query to another replica
  public IndexService(
      MemoryBudget memory,
      LocalIndexes indexes,
      HostedKeyspaces keyspaces,
      KeyspaceMethods methods,
      KnownMembers members,
      RequestProxy proxy) {
    this.memory = memory;
    this.indexes = indexes;
    this.keyspaces = keyspaces;
    this.methods = methods;
    this.members = members;
    this.proxy = proxy;
  }

  private static <Q extends Message, A> MethodSpec<Q, A> query(MethodDescriptor<Q, A> method) {
    return MethodSpec.reads(method, CallPermission.USER)
        .audits("index", "prefix")
        .that(MethodTrait.CHARGED, MethodTrait.RESERVES_ANSWER);
  }

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    var service = scope.service(IndexesGrpc.SERVICE_NAME);
    return List.of(
        switch (scope.data()) {
          case ServiceScope.OfReplica(var shard) -> bind(service, scope.name(), shard);
          case ServiceScope.OfShards(var rules, _) -> bind(service, scope.name(), rules);
        });
  }

  @Override
  public void collect(MetricSamples samples) {
    indexes.collect(samples);
  }

  @Override
  public void start() {
    indexes.start();
  }

  @Override
  public void stop() {
    indexes.stop();
  }

  /// The service of an etcd keyspace, or of one shard.
  public ServerServiceDefinition bind(ServiceBuilder service, String name, HostedShard replica) {
    var parts = ShardName.parse(name);
    var rights =
        parts.shard() == null
            ? new ReadableKeys(replica.access(), "")
            : sharedUsers(parts.keyspace());
    Function<QueryCall, OwnShard> local =
        call ->
            new OwnShard(
                new ReplicaQuery(indexes, replica, call),
                () -> others(service.build(), name, replica.id()));
    var calls = new Calls(parts.keyspace(), replica.id(), rights, local::apply);
    service.unary(
        QUERY_SHARD,
        calls.aside((request, call) -> local.apply(call).answer(request, call.untilSent())));
    return calls.bind(service);
  }

  /// The service of a sharded keyspace.
  public ServerServiceDefinition bind(ServiceBuilder service, String name, ShardedRules rules) {
    return new Calls(name, 0, sharedUsers(name), call -> new RoutedShards(rules, call.shards))
        .bind(service);
  }

  private ReadableKeys sharedUsers(String keyspace) {
    return new ReadableKeys(keyspaces.local().defaultShard().access(), keyspace);
  }

  private List<LocalMethods> others(ServerServiceDefinition service, String name, long shard) {
    var placed = keyspaces.map().shard(shard);
    return members.all().stream()
        .filter(member -> member.id() != keyspaces.local().member() && !member.witness())
        .filter(member ->
            shard == ShardMap.DEFAULT_SHARD
                || (placed != null && placed.placement().contains(member.id())))
        .map(member -> proxy.methods(List.of(service), name, List.of(member.id()), false))
        .toList();
  }

  private interface Work<Q, A> {
    A run(Q request, QueryCall call) throws StatusException;
  }

  /// The handlers of one keyspace or shard.
  private final class Calls {
    private final String keyspace;
    private final long shard;
    private final ReadableKeys rights;
    private final Function<QueryCall, KeyspaceQuery.Shards> shards;
    private final Semaphore room = new Semaphore(MAX_CALLS);

    /// Keeps the queue of the threads short, so that the keyspaces share the threads fairly.
    private final Semaphore turns = new Semaphore(IndexThreads.COUNT, true);

    /// @param shard the id of the shard, or 0 for a whole sharded keyspace
    Calls(
        String keyspace,
        long shard,
        ReadableKeys rights,
        Function<QueryCall, KeyspaceQuery.Shards> shards) {
      this.keyspace = keyspace;
      this.shard = shard;
      this.rights = rights;
      this.shards = shards;
    }

    ServerServiceDefinition bind(ServiceBuilder service) {
      return service
          .unary(CREATE, aside(this::create))
          .unary(
              REBUILD,
              aside((request, call) ->
                  change(
                      call,
                      all -> all.rebuild(request.getName()),
                      RebuildIndexResponse.getDefaultInstance())))
          .unary(
              DROP,
              aside((request, call) ->
                  change(
                      call,
                      all -> all.drop(request.getName()),
                      DropIndexResponse.getDefaultInstance())))
          .unary(LIST, aside(this::list))
          .unary(SEARCH, aside((request, call) -> open(request.getQuery(), call).search(request)))
          .unary(
              AGGREGATE,
              aside((request, call) -> open(request.getQuery(), call).aggregate(request)))
          .build();
    }

    <Q, A> UnaryMethod.Method<Q, A> aside(Work<Q, A> work) {
      return (request, client) -> {
        var call =
            new QueryCall(
                client,
                keyspace,
                new ShardedCalls(methods, keyspace),
                memory.account(MemoryUse.QUERIES, keyspace),
                rights,
                turns);
        if (!room.tryAcquire()) {
          throw new ConcordException(
              ErrorCode.TOO_MANY_REQUESTS,
              "concordkv: the keyspace has reached its limit of "
                  + MAX_CALLS
                  + " running index calls");
        }
        client.attemptAside(() -> {
          try {
            client.answer(
                shard == 0
                    ? call.shards.acrossSplits(() -> work.run(request, call))
                    : work.run(request, call));
          } catch (StatusException e) {
            client.fail(e.getStatus());
          } finally {
            room.release();
          }
        });
      };
    }

    /// A newer keyspace with the same name has other users.
    private IndexDeclarations in(ShardMap map) {
      var found = map.keyspace(keyspace);
      if (found == null || (shard == 0 ? !found.isSharded() : map.wasDropped(shard))) {
        throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
      }
      return new IndexDeclarations(map, found.id());
    }

    private CreateIndexResponse create(CreateIndexRequest request, QueryCall call) {
      var index = new IndexSchema(request.getIndex()).declaration();
      return change(call, all -> all.create(index), CreateIndexResponse.getDefaultInstance());
    }

    private <A> A change(
        QueryCall call, Function<IndexDeclarations, ShardMapUpdate> edit, A answer) {
      if (!rights.keyspace().isEmpty()) {
        // The rule of a sharded keyspace does not wait for the latest changes of users.
        var _ =
            call.answers()
                .<Boolean>await(reply ->
                    keyspaces
                        .local()
                        .defaultShard()
                        .access()
                        .requireLatestRoot(reply, () -> reply.done(true)));
      }
      var _ =
          call.answers()
              .<ShardMap>await(
                  reply -> keyspaces.changes().change(map -> edit.apply(in(map)), reply));
      return answer;
    }

    private ListIndexesResponse list(ListIndexesRequest request, QueryCall call)
        throws StatusException {
      var list = ListIndexesResponse.newBuilder();
      if (request.getName().isEmpty()) {
        current(call, request.getSerializable()).all().stream()
            .map(LocalIndexes::parse)
            .filter(index -> !call.readable(IndexedKeys.spanOf(index)).isEmpty())
            .forEach(list::addIndexes);
        return list.build();
      }
      var query =
          open(
              IndexQuery.newBuilder()
                  .setIndex(request.getName())
                  .setSerializable(request.getSerializable())
                  .build(),
              call);
      return list.addIndexes(query.schema().declaration())
          .setStatus(query.status(request.getSerializable()))
          .build();
    }

    private IndexDeclarations current(QueryCall call, boolean serializable) {
      return in(serializable ? keyspaces.map() : call.answers().await(keyspaces.changes()::map));
    }

    private KeyspaceQuery open(IndexQuery query, QueryCall call) {
      var declared = current(call, query.getSerializable()).named(query.getIndex());
      var index = LocalIndexes.parse(declared);
      // Errors name the fields.
      if (call.readable(IndexedKeys.spanOf(index)).isEmpty()) {
        throw call.denial();
      }
      return new KeyspaceQuery(
          new IndexSchema(index),
          declared.id(),
          shards.apply(call),
          call,
          indexes.shared().threads);
    }
  }
}
