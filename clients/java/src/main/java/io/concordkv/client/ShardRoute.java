package io.concordkv.client;

import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.Shard;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/// The way to one shard. A call goes to the leader, and a serializable read to one of the members
/// with a replica, always the same. If this member fails, the call goes to another one, which
/// passes it on if it has no replica. Calls return as soon as the member passes a health check.
final class ShardRoute {
  /// The header that selects a shard.
  static final Metadata.Key<String> SHARD =
      Metadata.Key.of("concord-shard", Metadata.ASCII_STRING_MARSHALLER);

  /// Tells servers that scans of this client continue in the halves of a split shard.
  private static final Metadata.Key<String> SPLITS =
      Metadata.Key.of("concord-splits", Metadata.ASCII_STRING_MARSHALLER);

  private static final List<String> OTHER_SHARD =
      List.of("SHARD_OF_OTHER_KEYSPACE", "KEY_OF_OTHER_SHARD", "SHARD_IS_SPLIT");

  /// The time between two checks of a member that the calls have left.
  private static final long RETURN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CallRouter calls;
  private final ShardDiscovery routes;
  private final Shard shard;
  private final WatchPosition position;
  private final Metadata header = new Metadata();
  private final Order leaderFirst;
  private final Order replicaFirst;

  /// The member for serializable reads.
  private final long replica;

  /// @param position identifies the shard in a cursor
  ShardRoute(CallRouter calls, ShardDiscovery routes, Shard shard, WatchPosition position) {
    this.calls = calls;
    this.routes = routes;
    this.shard = shard;
    this.position = position;
    header.put(SHARD, Long.toUnsignedString(shard.getId()));
    header.put(SPLITS, "true");
    leaderFirst = new Order(leader());
    int replicas = shard.getPlacementCount();
    replica = replicas == 0 ? 0 : shard.getPlacement(ThreadLocalRandom.current().nextInt(replicas));
    replicaFirst = new Order(replica);
  }

  private long leader() {
    long hint = routes.hint(shard);
    return hint == 0 ? shard.getLeader() : hint;
  }

  /// The members, beginning with the shard's leader.
  MemberOrder leaderFirst() {
    return leaderFirst;
  }

  /// The members, beginning with one of them.
  private final class Order implements MemberOrder {
    private volatile List<MemberConnection> members;

    // The member and the time of the last check. Guarded by this.
    private long checked;
    private long checkedNanos;

    /// @param first the id of the first member. Other replicas follow, then all others
    Order(long first) {
      var order = new ArrayList<MemberConnection>();
      calls.members().stream().filter(each -> routes.id(each) == first).forEach(order::add);
      calls.members().stream()
          .filter(each -> shard.getPlacementList().contains(routes.id(each)))
          .forEach(order::add);
      order.addAll(calls.members());
      members = order.stream().distinct().toList();
    }

    @Override
    public List<MemberConnection> members() {
      return members;
    }

    @Override
    public void prefer(MemberConnection member) {
      if (!members.getFirst().equals(member)) {
        moveToFront(member);
        routes.renew();
      }
    }

    private void moveToFront(MemberConnection member) {
      var order = new ArrayList<>(members);
      order.remove(member);
      order.add(0, member);
      members = List.copyOf(order);
    }

    /// Lets calls start at the member with this id once it passes a check. No call waits for that,
    /// because the member may be unreachable for this client.
    void steerTo(long id) {
      if (id == 0 || routes.id(members.getFirst()) == id || !startCheck(id)) {
        return;
      }
      // An endpoint that has never responded may be that member.
      for (var member : members) {
        if (routes.id(member) == id || routes.id(member) == 0) {
          var _ =
              member
                  .check()
                  .thenAccept(health -> {
                    if (health instanceof MemberConnection.Health.Serving
                        && routes.id(member) == id) {
                      moveToFront(member);
                    }
                  });
        }
      }
    }

    private synchronized boolean startCheck(long id) {
      long now = System.nanoTime();
      if (id == checked && now - checkedNanos < RETURN_PAUSE_NANOS) {
        return false;
      }
      checked = id;
      checkedNanos = now;
      return true;
    }

    @Override
    public void moveOnFrom(MemberConnection member) {
      if (members.getFirst().equals(member)) {
        var order = new ArrayList<>(members);
        order.remove(member);
        order.add(member);
        members = List.copyOf(order);
        routes.renew();
      }
    }
  }

  /// Sends a call about keys of this shard. If the shard does not have them any more, the call was
  /// not executed, and any member serves it.
  ///
  /// @param sender has the time limit of the call
  /// @param headers returns the header of a response
  <Q, A> CompletableFuture<A> send(
      CallRouter sender,
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      Function<A, ResponseHeader> headers) {
    return send(sender, method, request, kind, headers, MemberConnection.NO_HEADERS);
  }

  /// The same with `more` headers of the request.
  <Q, A> CompletableFuture<A> send(
      CallRouter sender,
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      Function<A, ResponseHeader> headers,
      Metadata more) {
    var sent = new Metadata();
    sent.merge(header);
    sent.merge(more);
    var done = new CompletableFuture<A>();
    var order = kind == CallKind.LOCAL_READ ? nearestReplica() : leaderFirst;
    var _ =
        sender
            .call(method, request, kind, order, sent)
            .whenComplete((answer, why) -> {
              if (why == null) {
                done.complete(answer);
                check(headers.apply(answer), kind);
              } else if (saysOtherShard(why)) {
                routes.renew();
                var unusedRetry =
                    CallRouter.relay(sender.call(method, request, kind, sender), done);
              } else {
                done.completeExceptionally(why);
              }
            });
    return done;
  }

  /// A member in the client's datacenter has a replica, or passes the read on to the nearest one.
  private MemberOrder nearestReplica() {
    return calls.isNear(calls.members().getFirst()) ? calls : replicaFirst;
  }

  static boolean saysOtherShard(Throwable why) {
    return why instanceof ClientException.Rejected rejected
        && OTHER_SHARD.contains(rejected.errorName());
  }

  /// Corrects the route after a response, and reads the shards again if a replica has moved.
  private void check(ResponseHeader answer, CallKind kind) {
    boolean local = kind == CallKind.LOCAL_READ;
    var order = local ? nearestReplica() : leaderFirst;
    long first = routes.id(order.members().getFirst());
    if (order instanceof Order own) {
      own.steerTo(local ? replica : leader());
    }
    var placement = shard.getPlacementList();
    boolean forwarded = placement.contains(first) && answer.getMemberId() != first;
    boolean leaderUnknown = leader() == 0 && !routes.isHinted(shard);
    if (forwarded || leaderUnknown || !placement.contains(answer.getMemberId())) {
      routes.renew();
    }
  }

  /// The shard for a scan. No other member serves a refused read: it would return all shards.
  ScannedShard scanned(CallRouter sender) {
    var cluster = new AtomicLong();
    return new ScannedShard(
        position,
        request ->
            sender
                .call(
                    ScanMethods.forPage(KVGrpc.getRangeMethod(), request),
                    request,
                    CallKind.READ,
                    leaderFirst,
                    header)
                .thenApply(page -> {
                  // In the peer cluster, this shard's id may name another shard.
                  long id = page.getHeader().getClusterId();
                  if (!cluster.compareAndSet(0, id) && cluster.get() != id) {
                    throw calls.aborted("another cluster has become the primary: restart the scan");
                  }
                  leaderFirst.steerTo(leader());
                  return page;
                }));
  }
}
