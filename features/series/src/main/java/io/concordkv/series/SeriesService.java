package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.store.DenialDetails;
import io.concordkv.edge.store.NeededPermission;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.proto.v1.AlterSeriesRequest;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.AppendSeriesResponse;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.DeleteSeriesRequest;
import io.concordkv.proto.v1.DeleteSeriesResponse;
import io.concordkv.proto.v1.ListSeriesKeyspacesRequest;
import io.concordkv.proto.v1.ListSeriesKeyspacesResponse;
import io.concordkv.proto.v1.ListSeriesRequest;
import io.concordkv.proto.v1.ListSeriesResponse;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesResponse;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesKeyspace;
import io.concordkv.series.points.DroppedData;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesSelector;
import io.concordkv.series.prometheus.RemoteStorage;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The service `Series` for all keyspaces of a member.
public final class SeriesService implements ServerFeature {
  private static final MethodSpec<CreateSeriesRequest, SeriesKeyspace> CREATE =
      MethodSpec.writes(SeriesGrpc.getCreateMethod(), CallPermission.LATEST_ROOT)
          .in(MethodScope.CLUSTER)
          .audits("name", "retention_millis", "shards");
  private static final MethodSpec<AlterSeriesRequest, SeriesKeyspace> ALTER =
      MethodSpec.writes(SeriesGrpc.getAlterMethod(), CallPermission.LATEST_ROOT)
          .in(MethodScope.CLUSTER)
          .audits("name", "retention_millis");
  private static final MethodSpec<ListSeriesKeyspacesRequest, ListSeriesKeyspacesResponse>
      KEYSPACES =
          MethodSpec.reads(SeriesGrpc.getListKeyspacesMethod(), CallPermission.ROOT)
              .in(MethodScope.CLUSTER);
  private static final MethodSpec<AppendSeriesRequest, AppendSeriesResponse> APPEND =
      MethodSpec.writes(SeriesGrpc.getAppendMethod(), CallPermission.CONTENT)
          .that(MethodTrait.CHARGED, MethodTrait.CHECKS_KEYS);
  private static final MethodSpec<RangeSeriesRequest, RangeSeriesResponse> RANGE =
      MethodSpec.reads(SeriesGrpc.getRangeMethod(), CallPermission.USER)
          .audits("selector")
          .that(MethodTrait.RESERVES_ANSWER);
  private static final MethodSpec<ListSeriesRequest, ListSeriesResponse> LIST =
      MethodSpec.reads(SeriesGrpc.getListMethod(), CallPermission.USER)
          .audits("selector")
          .that(MethodTrait.RESERVES_ANSWER);
  private static final MethodSpec<DeleteSeriesRequest, DeleteSeriesResponse> DELETE =
      MethodSpec.writes(SeriesGrpc.getDeleteMethod(), CallPermission.USER).audits("selector");

  private static final Span ALL_KEYS = Span.prefix(Bytes.EMPTY);

  private static final NeededPermission WRITE_ALL = new NeededPermission("", ALL_KEYS, true, 0);
  private static final NeededPermission READ_ALL = new NeededPermission("", ALL_KEYS, false, 0);
  private static final NeededPermission READ_NAMES =
      new NeededPermission("", Span.prefix(Bytes.of("s/")), false, 0);

  private final SeriesRetention retention;
  private final HostedKeyspaces keyspaces;
  private final KeyspaceMethods methods;
  private final SeriesUpkeep upkeep;
  private final RequestLimits limits;
  private final DroppedData dropped = new DroppedData();
  private final RemoteStorage remote = new RemoteStorage(dropped);

  private interface Work<A> {
    A run() throws StatusException;
  }

  private interface Reading<A> {
    A run(SeriesReader reader, AssembledAnswer memory) throws StatusException;
  }

  /// @param clocks checks the wall clock before points expire
  public SeriesService(
      Env env,
      HostedKeyspaces keyspaces,
      KeyspaceMethods methods,
      ClockWatch clocks,
      RequestLimits limits) {
    this.keyspaces = keyspaces;
    this.methods = methods;
    this.limits = limits;
    retention =
        new SeriesRetention(env.clock(), clocks, keyspaces.local().loop(), keyspaces.changes());
    upkeep = new SeriesUpkeep(keyspaces.local(), env.memory(), retention);
  }

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    return List.of(bind(scope.service(SeriesGrpc.SERVICE_NAME), scope.memory(), scope.replica()));
  }

  @Override
  public List<HttpCalls> httpCalls() {
    return List.of(remote.ofKeyspace());
  }

  @Override
  public void collect(MetricSamples samples) {
    remote.collect(samples);
  }

  @Override
  public void start() {
    upkeep.start();
  }

  @Override
  public void stop() {
    upkeep.close();
  }

  /// @param replica the local replica, or null for the service of a whole sharded keyspace
  public ServerServiceDefinition bind(
      ServiceBuilder service, KeyspaceMemory memory, @Nullable HostedShard replica) {
    return service
        .unary(CREATE, this::create)
        .unary(ALTER, this::alter)
        .unary(KEYSPACES, (_, call) -> listKeyspaces(call))
        .unary(APPEND, (request, call) -> append(request, call, memory, replica))
        .unary(
            RANGE,
            (request, call) ->
                read(
                    call,
                    memory,
                    List.of(READ_ALL),
                    (reader, answer) ->
                        new SeriesPage(request, reader, answer)
                            .range(oldestMillis(memory.keyspace(), request.getFromMillis()))))
        .unary(
            LIST,
            (request, call) ->
                read(
                    call,
                    memory,
                    List.of(READ_NAMES),
                    (reader, answer) -> new SeriesPage(asRange(request), reader, answer).list()))
        .unary(DELETE, (request, call) -> delete(request, call, memory))
        .build();
  }

  private void create(CreateSeriesRequest request, UnaryCall<SeriesKeyspace> call) {
    var name = request.getName();
    int shards = request.getShards();
    if (shards < 0 || shards > SplitPlans.MAX_SHARDS) {
      throw new ConcordException(ErrorCode.BAD_SHARD_COUNT);
    } else if (request.hasClosed() && !request.getClosed()) {
      throw new ConcordException(ErrorCode.KEYSPACE_CANNOT_OPEN);
    }
    var wanted = request.getSettings();
    var declaration = SeriesDeclarations.of(0, SeriesDeclarations.initial(wanted, shards), wanted);
    // The caller has a name exactly if the default keyspace has authentication.
    boolean closed = shards == 0 && !call.principal().name().isEmpty();
    keyspaces
        .changes()
        .createDeclared(
            name,
            KeyspaceSettings.DEFAULT.withClosed(closed),
            shards,
            declaration,
            describe(name, call));
  }

  private void alter(AlterSeriesRequest request, UnaryCall<SeriesKeyspace> call) {
    keyspaces
        .changes()
        .change(
            map -> {
              int keyspace = SeriesDeclarations.keyspace(map, request.getName()).id();
              return map.declarations()
                  .put(
                      SeriesDeclarations.of(
                          keyspace,
                          SeriesDeclarations.settings(map, keyspace),
                          request.getSettings()));
            },
            describe(request.getName(), call));
  }

  /// Responds as soon as this member serves the keyspace with its new settings.
  private Reply<ShardMap> describe(String name, UnaryCall<SeriesKeyspace> call) {
    return call.handle(map ->
        keyspaces.whenServed(
            map,
            name,
            () ->
                call.attempt(() ->
                    call.answer(
                        SeriesDeclarations.describe(
                            map, SeriesDeclarations.keyspace(map, name))))));
  }

  private void listKeyspaces(UnaryCall<ListSeriesKeyspacesResponse> call) {
    keyspaces
        .changes()
        .map(
            call.handle(map ->
                call.attempt(() -> {
                  var answer = ListSeriesKeyspacesResponse.newBuilder();
                  for (var each : map.declarations().all(Declaration.Kind.SERIES)) {
                    answer.addKeyspaces(
                        SeriesDeclarations.describe(
                            map, Objects.requireNonNull(map.keyspace(each.keyspace()))));
                  }
                  call.answer(answer.build());
                })));
  }

  private void append(
      AppendSeriesRequest request,
      UnaryCall<AppendSeriesResponse> call,
      KeyspaceMemory memory,
      @Nullable HostedShard replica) {
    if (limits.exceededBy(call.requestBytes())) {
      throw new ConcordException(ErrorCode.REQUEST_TOO_LARGE);
    }
    var keyspace = memory.keyspace();
    long bytes = SeriesAppends.memoryBytes(request);
    var requests = new ShardedCalls(methods, keyspace).of(call);
    Work<AppendSeriesResponse> work =
        () -> {
          var settings = SeriesDeclarations.settings(keyspaces.map(), keyspace);
          if (replica == null) {
            return SeriesAppends.divide(
                request, () -> router(keyspace), settings.getPartitions(), requests);
          }
          try (var held = memory.requests().open()) {
            if (!held.tryAdd(bytes)) {
              throw memory.requests().refusal(bytes);
            }
            SeriesAppends.checkShard(
                request, router(keyspace), settings.getPartitions(), replica.id());

            return SeriesAppends.write(
                request,
                oldestMillis(keyspace, SeriesAppends.firstMillis(request)),
                upkeep.replica(replica).writer(settings),
                call::ended,
                dropped,
                keyspace);
          }
        };
    // A shard returns its count to the member that has divided the append.
    boolean ofShard = replica != null && isSharded(keyspace);
    Work<AppendSeriesResponse> checked =
        ofShard ? work : () -> SeriesAppends.requireStored(request, work.run());
    explainDenial(call, keyspace, List.of(WRITE_ALL));
    if (replica == null) {
      answer(call, requests, checked);
    } else {
      requireWrite(replica, call.handle(_ -> {}), () -> answer(call, requests, checked));
    }
  }

  /// The commit of an append compares keys, so in the name of the caller it would need read
  /// permission. An etcd keyspace has its users in `access`; the guard knows those of a sharded
  /// one.
  private static void requireWrite(HostedShard replica, Reply<?> reply, Runnable next) {
    replica
        .access()
        .requireWrite(
            ALL_KEYS,
            reply,
            () -> {
              if (replica.guard().enforced()) {
                replica.guard().write(new Operation.DeleteRange(ALL_KEYS, false), reply, next);
              } else {
                next.run();
              }
            });
  }

  /// Returns the time of the oldest point that has not expired. If that hides a point from
  /// `firstMillis` on, it checks the clock, and reads the latest retention, which may just have
  /// become longer. Blocks.
  private long oldestMillis(String keyspace, long firstMillis) {
    var settings = SeriesDeclarations.settings(keyspaces.map(), keyspace);
    long oldest = retention.estimatedOldestMillis(settings);
    if (settings.getRetentionMillis() == 0 || firstMillis >= oldest) {
      return oldest;
    }
    return retention.oldestKeptMillis(SeriesDeclarations.settings(retention.latestMap(), keyspace));
  }

  private static RangeSeriesRequest asRange(ListSeriesRequest request) {
    return RangeSeriesRequest.newBuilder()
        .setSelector(request.getSelector())
        .addAllMatchers(request.getMatchersList())
        .setAfter(request.getAfter())
        .build();
  }

  private void delete(
      DeleteSeriesRequest request, UnaryCall<DeleteSeriesResponse> call, KeyspaceMemory memory) {
    var result = DeleteSeriesResponse.newBuilder();
    read(
        call,
        memory,
        List.of(READ_NAMES, WRITE_ALL),
        (reader, answer) -> {
          var selector =
              new SeriesSelector(
                  request.getSelector(), request.getMatchersList(), answer.part()::resize);
          if (!selector.isSpecific()) {
            throw SeriesName.invalid(
                "a deletion needs a name, or a label with a value. {__name__=~\".+\"} selects all series");
          }
          reader.names(
              selector.span(),
              Bytes.EMPTY,
              (key, name) -> {
                if (selector.matches(name) && reader.delete(key)) {
                  result.setDeleted(result.getDeleted() + 1);
                }
                return !call.ended();
              });
          return result.build();
        });
  }

  /// Runs `reading` again with more memory as long as it lacks some.
  private <A> void read(
      UnaryCall<A> call, KeyspaceMemory memory, List<NeededPermission> needed, Reading<A> reading) {
    var keyspace = memory.keyspace();
    explainDenial(call, keyspace, needed);
    boolean partitioned =
        SeriesDeclarations.settings(keyspaces.map(), keyspace).getPartitions() > 0;
    var requests = new ShardedCalls(methods, keyspace).of(call);
    var answer = call.assemble();
    answer(
        call,
        requests,
        () -> {
          while (true) {
            try {
              var result =
                  reading.run(
                      new SeriesReader(requests, router(keyspace), answer, partitioned), answer);
              answer.trim();
              return result;
            } catch (StatusException e) {
              answer.awaitRetry(e.getStatus());
            } catch (ConcordException e) {
              answer.awaitRetry(ErrorStatuses.of(e));
            }
          }
        });
  }

  private static <A> void answer(UnaryCall<A> call, ShardRequests requests, Work<A> work) {
    call.attemptAside(() -> {
      try {
        call.answer(work.run());
      } catch (StatusException e) {
        call.fail(e.getStatus());
      } finally {
        requests.end(Status.CANCELLED);
      }
    });
  }

  private boolean isSharded(String keyspace) {
    var found = keyspaces.map().keyspace(keyspace);
    return found != null && found.isSharded();
  }

  private void explainDenial(UnaryCall<?> call, String keyspace, List<NeededPermission> needed) {
    var sharedUsers = isSharded(keyspace) ? keyspaces.local().defaultShard().access() : null;
    DenialDetails.explain(call, sharedUsers, keyspaces, keyspace, needed);
  }

  private ShardRouter router(String keyspace) {
    var shards = keyspaces.shards(keyspace);
    if (shards == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return shards.router();
  }
}
