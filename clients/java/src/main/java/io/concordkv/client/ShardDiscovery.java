package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.client.internal.shard.ShardTable;
import io.concordkv.client.internal.shard.SplitScans;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.ListKeyspacesResponse;
import io.concordkv.proto.v1.Shard;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Leads the calls of a client to the shards of its keyspace.
///
/// 1. A client begins without knowledge. Its calls go to any member, which finds the shard itself.
///    If the keyspace is sharded, the responses have the header [#MEMBER]. Only a burst waits for
///    step 2.
/// 2. Then the client reads the shards once. From then on, a call about the keys of one shard goes
///    to the leader of this shard ([ShardRoute]).
/// 3. Each response of a shard names its leader in the header [#LEADER], and the route follows it.
/// 4. When responses show that a replica has moved, or a member refuses a call because of its
///    shard, the client reads the shards again, and any member serves the call meanwhile.
///
/// Reads and commits of the service `Store` start at a leader, too ([#leaderOfLast]). All other
/// calls move to a random member after step 1.
final class ShardDiscovery {
  /// The id of the member that responds. Only sharded keyspaces send it.
  static final Metadata.Key<String> MEMBER =
      Metadata.Key.of("concord-member", Metadata.ASCII_STRING_MARSHALLER);

  /// The id of the shard's leader, or 0 if the member knows none.
  private static final Metadata.Key<String> LEADER =
      Metadata.Key.of("concord-leader", Metadata.ASCII_STRING_MARSHALLER);

  /// The keyspace that describes the others.
  private static final String DEFAULT = "default";

  /// The time between two requests for the shards. It doubles while they do not change.
  private static final long MIN_PAUSE_MILLIS = 1000;

  private static final long MAX_PAUSE_MILLIS = 10_000;

  /// The calls of a new client that do not wait for its routes, as those of a short command.
  private static final int UNROUTED_CALLS = 3;

  /// The longest wait for the first routes.
  private static final long LOAD_MILLIS = 1000;

  private final CallRouter calls;

  /// The ids of the members behind the endpoints, as far as they are known.
  private final Map<Endpoint, Long> ids = new ConcurrentHashMap<>();

  /// The last leader that a response of each shard has named, by the id of the shard.
  private final Map<Long, Long> hints = new ConcurrentHashMap<>();

  /// The shards whose latest response had no hint. The next list of the shards names their leaders.
  private final Set<Long> hintless = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean spread = new AtomicBoolean();
  private final AtomicInteger firstCalls = new AtomicInteger();
  private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();
  private volatile @Nullable Known known;

  /// The latest request for the shards. Guarded by this.
  private @Nullable CompletableFuture<Known> request;

  private long requestedNanos;

  /// The consecutive responses that have repeated the known shards.
  private int unchanged;

  /// The shards at one time.
  ///
  /// @param routes by the id of the shard, created when they are needed
  record Known(Keyspace keyspace, ShardTable table, Map<Long, ShardRoute> routes) {
    static Known of(Keyspace keyspace) {
      return new Known(keyspace, new ShardTable(keyspace), new ConcurrentHashMap<>());
    }
  }

  ShardDiscovery(CallRouter calls) {
    this.calls = calls;
  }

  /// Whether the keyspace of the client is sharded. False until the first response.
  boolean sharded() {
    return !ids.isEmpty();
  }

  /// Returns the first load of the routes if a call should wait for it, and otherwise null. A burst
  /// would otherwise go to one member, which would forward most of it.
  @Nullable CompletableFuture<Boolean> awaitedByBurst() {
    if (loaded.isDone() || calls.options().keyspace().isEmpty() || calls.members().size() < 2) {
      return null;
    }
    int earlier = firstCalls.getAndIncrement();
    if (earlier == UNROUTED_CALLS) {
      calls.later(LOAD_MILLIS, () -> loaded.complete(false));
      var _ =
          calls
              .members()
              .get(0)
              .check()
              .thenCompose(health -> sharded() ? load() : CompletableFuture.completedFuture(true))
              .whenComplete((any, failure) -> loaded.complete(failure == null));
    }
    return earlier < UNROUTED_CALLS || loaded.isDone() ? null : loaded;
  }

  /// Reads the shards, and the ids of the members.
  private CompletableFuture<Boolean> load() {
    var shards = known == null ? read() : CompletableFuture.completedFuture(true);
    return identifyMembers().thenCombine(shards, (checked, read) -> true);
  }

  /// Checks the members with an unknown id, because a check shows it.
  private CompletableFuture<?> identifyMembers() {
    return CompletableFuture.allOf(
        calls.members().stream()
            .filter(member -> id(member) == 0)
            .map(MemberConnection::check)
            .toArray(CompletableFuture<?>[]::new));
  }

  /// Notes the member that responds at `endpoint`.
  ClientInterceptor observing(Endpoint endpoint) {
    return new ClientInterceptor() {
      @Override
      public <Q, A> ClientCall<Q, A> interceptCall(
          MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void start(Listener<A> listener, Metadata headers) {
            if (headers.containsKey(KeyspaceClient.HEADER)) {
              // The response describes another keyspace.
              super.start(listener, headers);
              return;
            }
            var shard = headers.get(ShardRoute.SHARD);
            super.start(
                new SimpleForwardingClientCallListener<>(listener) {
                  @Override
                  public void onHeaders(Metadata received) {
                    answered(endpoint, received.get(MEMBER));
                    if (shard != null) {
                      hinted(Long.parseUnsignedLong(shard), received.get(LEADER));
                    }
                    super.onHeaders(received);
                  }

                  @Override
                  public void onClose(Status status, Metadata trailers) {
                    answered(endpoint, trailers.get(MEMBER));
                    super.onClose(status, trailers);
                  }
                },
                headers);
          }
        };
      }
    };
  }

  private void answered(Endpoint endpoint, @Nullable String member) {
    if (member == null) {
      return;
    }
    var id = (Long) Long.parseUnsignedLong(member);
    if (!id.equals(ids.put(endpoint, id))) {
      forgetRoutes();
      if (!spread.getAndSet(true) && calls.members().size() > 1) {
        var shuffled = new ArrayList<>(calls.members());
        Collections.shuffle(shuffled);
        // The check shows the datacenter of the preferred member.
        var _ = calls.members().getFirst().check().thenRun(() -> preferFirst(shuffled.iterator()));
      }
    }
  }

  /// Prefers the first of `members` that serves the keyspace in the current datacenter.
  private void preferFirst(Iterator<MemberConnection> members) {
    if (!members.hasNext()) {
      return;
    }
    var member = members.next();
    var _ =
        member
            .check()
            .thenAccept(health -> {
              var datacenter = calls.members().getFirst().distance().datacenter();
              if (health instanceof MemberConnection.Health.Serving
                  && id(member) != 0
                  && member.distance().datacenter().equals(datacenter)) {
                calls.prefer(member);
              } else {
                preferFirst(members);
              }
            });
  }

  private void hinted(long shard, @Nullable String leader) {
    if (leader == null) {
      hintless.add(shard);
    } else if (!leader.equals("0")) {
      hintless.remove(shard);
      hints.put(shard, Long.parseUnsignedLong(leader));
    }
  }

  /// Whether the responses of a shard name its leader.
  boolean isHinted(Shard shard) {
    return !hintless.contains(shard.getId());
  }

  /// The last leader that a response of a shard has named, or 0 if none has.
  long hint(Shard shard) {
    return hints.getOrDefault(shard.getId(), 0L);
  }

  /// Returns the order of all members that begins with the one with this id, if it is known.
  MemberOrder startingAt(long member) {
    return new MemberOrder() {
      @Override
      public List<MemberConnection> members() {
        var all = calls.members();
        return member == 0
            ? all
            : all.stream().sorted(Comparator.comparing(each -> id(each) != member)).toList();
      }

      @Override
      public void prefer(MemberConnection found) {
        if (member == 0 || id(found) != member) {
          calls.prefer(found);
        }
      }

      @Override
      public void moveOnFrom(MemberConnection failed) {
        calls.moveOnFrom(failed);
      }
    };
  }

  /// Returns the order of all members for a call of the service `Store`. It begins with the leader
  /// of the last shard of `ranges`, if they are all in the client's keyspace. A burst blocks until
  /// the first routes are loaded.
  MemberOrder leaderOfLast(List<KeyRange> ranges, CallRouter sender) {
    var own = calls.options().keyspace();
    if (ranges.isEmpty()
        || !ranges.stream()
            .map(KeyRange::getKeyspace)
            .allMatch(name -> name.isEmpty() || name.equals(own))) {
      return calls;
    }
    var routes = awaitedByBurst();
    if (routes != null) {
      CallRouter.await(sender.untilDeadline(routes));
    }
    var now = now();
    if (now == null) {
      return calls;
    }
    // The responses have no hints, so only the list of the shards shows new leaders and splits.
    var shard = now.table().last(ranges);
    hintless.add(shard.getId());
    renew();
    return route(now, shard).leaderFirst();
  }

  /// Call it when the known members have changed: the routes choose from them.
  void forgetRoutes() {
    var now = known;
    if (now != null) {
      now.routes().clear();
    }
  }

  /// The id of the member behind an endpoint, or 0 if it is unknown.
  long id(MemberConnection member) {
    return ids.getOrDefault(member.endpoint(), 0L);
  }

  /// The route to the shard that has all keys from `key` to before `end`. It is null if the shards
  /// are unknown or there are several; any member then serves the call.
  @Nullable ShardRoute route(ByteString key, ByteString end) {
    var now = now();
    if (now == null) {
      return null;
    }
    var shards = now.table().shards(key, end);
    return shards.size() == 1 ? route(now, shards.getFirst()) : null;
  }

  /// The route to the shard that has all keys of a transaction, or null if any member serves the
  /// call.
  @Nullable ShardRoute route(TxnRequest request) {
    var now = now();
    if (now == null) {
      return null;
    }
    var shards = shards(now, request);
    return shards.size() == 1 ? route(now, shards.getFirst()) : null;
  }

  /// Whether the keys of a transaction are known to be in several shards.
  boolean spansShards(TxnRequest request) {
    var now = now();
    return now != null && shards(now, request).size() > 1;
  }

  /// Returns at most two of the shards of a transaction.
  private static List<Shard> shards(Known now, TxnRequest request) {
    return ranges(request)
        .flatMap(range -> now.table().shards(range.key(), range.end()).stream())
        .distinct()
        .limit(2)
        .toList();
  }

  private static Stream<PrefixRange> ranges(TxnRequest request) {
    return Stream.concat(
        request.getCompareList().stream()
            .map(each -> new PrefixRange(each.getKey(), each.getRangeEnd())),
        Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
            .flatMap(ShardDiscovery::ranges));
  }

  private static Stream<PrefixRange> ranges(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> {
        var range = operation.getRequestRange();
        yield Stream.of(new PrefixRange(range.getKey(), range.getRangeEnd()));
      }
      case REQUEST_PUT ->
          Stream.of(new PrefixRange(operation.getRequestPut().getKey(), ByteString.EMPTY));
      case REQUEST_DELETE_RANGE -> {
        var range = operation.getRequestDeleteRange();
        yield Stream.of(new PrefixRange(range.getKey(), range.getRangeEnd()));
      }
      case REQUEST_TXN -> ranges(operation.getRequestTxn());
      case REQUEST_NOT_SET -> Stream.empty();
    };
  }

  /// Scans a range in all its shards. Reads them from the cluster if they are unknown or split.
  KeyScan scan(PrefixRange range, CallRouter sender) {
    var now = now();
    Supplier<List<ScannedShard>> latest = () -> scanned(CallRouter.await(read()), range, sender);
    return new SplitScans(
            latest, CallRouter::await, ShardRoute::saysOtherShard, sender.options().callTimeout())
        .begin(now == null ? latest.get() : scanned(now, range, sender), range);
  }

  private List<ScannedShard> scanned(Known now, PrefixRange range, CallRouter sender) {
    return now.table().shards(range.key(), range.end()).stream()
        .map(shard -> route(now, shard).scanned(sender))
        .toList();
  }

  private ShardRoute route(Known now, Shard shard) {
    return now.routes()
        .computeIfAbsent(
            shard.getId(), ignored -> new ShardRoute(calls, this, shard, position(now, shard)));
  }

  private static WatchPosition position(Known now, Shard shard) {
    return WatchPosition.newBuilder()
        .setFrom(shard.getFrom())
        .setTo(shard.getTo())
        .setKeyspace(shard.hasCursorKeyspace() ? shard.getCursorKeyspace() : now.keyspace().getId())
        .build();
  }

  /// The known shards; null in an etcd keyspace, and until the first request for them has ended.
  private @Nullable Known now() {
    var now = known;
    if (now == null && sharded()) {
      renew();
    }
    return now;
  }

  /// Reads the shards again, because a route may be wrong.
  ///
  /// @return false if they were read a short time ago, and are not read again
  boolean renew() {
    synchronized (this) {
      long pauseMillis = RetryBackoff.doubled(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS, unchanged);
      if (request != null
          && System.nanoTime() - requestedNanos < TimeUnit.MILLISECONDS.toNanos(pauseMillis)) {
        return false;
      }
    }
    var _ = read();
    return true;
  }

  private CompletableFuture<Known> read() {
    CompletableFuture<Known> fresh;
    synchronized (this) {
      if (request != null && !request.isDone()) {
        return request;
      }
      fresh = new CompletableFuture<>();
      request = fresh;
      requestedNanos = System.nanoTime();
    }
    var _ = identifyMembers();
    return CallRouter.relay(
        list(CallKind.READ).thenApply(answer -> learn(answer.getKeyspaces(0))), fresh);
  }

  /// Asks the default keyspace for the shards of the client's keyspace.
  CompletableFuture<ListKeyspacesResponse> list(CallKind kind) {
    var name = calls.options().keyspace();
    var request = ListKeyspacesRequest.newBuilder().setName(name).setRoutesOnly(true).build();
    return calls.call(
        KeyspacesGrpc.getListMethod(), request, kind, calls, KeyspaceClient.header(DEFAULT));
  }

  private synchronized Known learn(Keyspace keyspace) {
    var before = known;
    boolean same = before != null && before.keyspace().equals(keyspace);
    unchanged = same ? unchanged + 1 : 0;
    hints
        .keySet()
        .retainAll(keyspace.getShardsList().stream().map(Shard::getId).collect(Collectors.toSet()));
    hints.keySet().removeAll(hintless);
    hintless.clear();
    // New routes begin with the leaders again, even if calls had moved on from them.
    var next = Known.of(keyspace);
    known = next;
    return next;
  }
}
