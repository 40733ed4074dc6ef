package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.keyspace.KeyspaceShards;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.ShardOutages;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.sharded.ShardWatches;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.store.NeededPermission;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Watches a range over all its shards, with a position for each of them. Each response has events
/// of one shard and its new position, so a client continues exactly behind the last response that
/// it has received.
final class RangeWatchCall extends PacedCall<WatchRangeRequest, WatchRangeResponse> {
  /// It has the code of a compaction, after which clients read the range again.
  private static final Status OTHER_KEYSPACE = ErrorStatuses.of(ErrorCode.FOREIGN_SNAPSHOT);

  private static final Status MEMBER_BEHIND =
      Status.UNAVAILABLE.withDescription(
          "concordkv: this member does not know the split shards in the cursor yet: try again");
  private static final Status EMPTY_RANGE =
      Status.INVALID_ARGUMENT.withDescription("concordkv: the watched range is empty");

  private static final Status COMPACTED =
      ErrorStatuses.of(ErrorCode.COMPACTED)
          .augmentDescription(
              "concordkv: the events after the cursor are compacted: take a new snapshot of the"
                  + " range, and watch from its cursor");

  /// The time for which a new watch waits for an unavailable shard. Its client then tries again.
  private static final long START_NANOS = 500_000_000;

  /// A new watch ends if none of its remaining shards begins for this long, as on a frozen member.
  private static final long STALL_MILLIS = 2500;

  private static final int STALL_CHECKS = 10;

  private final long startNanos = System.nanoTime();
  private final StoreGateway gateway;
  private final KeyspaceCalls calls;
  private final MemoryAccount account;

  /// Has the threads, one for each shard.
  private final MemoryReservation memory;

  private final List<WatchPosition> begun = new ArrayList<>();
  private final Queue<ShardWatches> parts = new ConcurrentLinkedQueue<>();
  private final Set<Long> silent = ConcurrentHashMap.newKeySet();
  private final AtomicInteger missing = new AtomicInteger();
  private final CountDownLatch all = new CountDownLatch(1);
  private volatile @Nullable ShardRequests requests;

  /// @param selected the keyspace that the call selects
  RangeWatchCall(
      ServerCall<ReceivedMessage<WatchRangeRequest>, WatchRangeResponse> call,
      Metadata headers,
      OpenStreams streams,
      StoreGateway gateway,
      MemoryAccount account,
      String selected) {
    super(call, headers, streams);
    this.gateway = gateway;
    this.account = account;
    memory = account.open();
    calls = new KeyspaceCalls(gateway.methods(), selected, headers, call.getAttributes(), _ -> {});
    open();
  }

  @Override
  protected void received(WatchRangeRequest request) {
    if (request.getRange().getKey().isEmpty()) {
      end(ErrorStatuses.of(ErrorCode.KEY_EMPTY));
      return;
    }
    var keyspace = calls.keyspace(request.getRange().getKeyspace());
    var shardRequests =
        new ShardRequests(
            gateway.methods(), keyspace, calls.headers(keyspace), call().getAttributes());
    requests = shardRequests;
    gateway.shards(
        keyspace,
        shards -> begin(request, keyspace, shards, shardRequests),
        e -> end(ErrorStatuses.of(e)));
  }

  private void begin(
      WatchRangeRequest request, String name, KeyspaceShards keyspace, ShardRequests requests) {
    var range = request.getRange();
    var shards = keyspace.router().shards(KvRequests.span(range.getKey(), range.getRangeEnd()));
    long bytes = KeyspaceMemory.STREAM_BYTES * shards.size();
    if (!memory.tryAdd(bytes)) {
      end(ErrorStatuses.of(account.refusal(bytes)));
      return;
    }
    var watch =
        WatchCreateRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setPrevKv(request.getPrevKv())
            .setProgressNotify(true);
    missing.set(shards.size());
    var works = new ArrayList<Work>();
    for (var shard : shards) {
      var start = firstRevision(request.getCursorList(), shard.cursorId(), shard);
      boolean ahead = isAhead(request.getCursorList(), shard.cursorId(), shard);
      if (ahead || start == null) {
        end(ahead ? MEMBER_BEHIND : OTHER_KEYSPACE);
        return;
      }
      var one =
          new ShardWatches(
              requests,
              shard.id(),
              half -> {
                memory.charge(KeyspaceMemory.STREAM_BYTES / 2);
                start(half::run);
              });
      parts.add(one);
      silent.add(shard.id());
      works.add(one::run);
      one.add(1, watch.setStartRevision(start).build(), new Part(shard.cursorId(), shard, range));
    }
    if (works.isEmpty()) {
      end(EMPTY_RANGE);
    }
    works.forEach(this::start);
    start(() -> requireProgress(name));
  }

  private void requireProgress(String keyspace) throws StatusException {
    int before = missing.get();
    for (int quiet = 0; !awaitAll(STALL_MILLIS / STALL_CHECKS); ) {
      int now = missing.get();
      quiet = now == before ? quiet + 1 : 0;
      before = now;
      var first = silent.stream().min(Long::compare);
      if (quiet >= STALL_CHECKS && first.isPresent()) {
        throw ShardOutages.silence(keyspace, first.get()).asException();
      }
    }
  }

  /// Sends the responses of one shard.
  private final class Part implements ShardWatches.Sink {
    private final int keyspace;
    private final ShardDescriptor shard;
    private final KeyRange range;

    Part(int keyspace, ShardDescriptor shard, KeyRange range) {
      this.range = range;
      this.keyspace = keyspace;
      this.shard = shard;
    }

    @Override
    public void accept(WatchResponse response, long revision) throws StatusException {
      var position = position(keyspace, shard, revision);
      if (response.getCanceled()) {
        throw gateway
            .explain(canceled(response), () -> List.of(NeededPermission.read(range)), calls)
            .join()
            .asException();
      } else if (response.getCreated()) {
        silent.remove(shard.id());
        begun(position);
      } else {
        sendPaced(
            WatchRangeResponse.newBuilder()
                .addAllEvents(response.getEventsList())
                .addCursor(position)
                .build());
      }
    }

    @Override
    public boolean isOverdue() {
      return all.getCount() > 0 && System.nanoTime() - startNanos > START_NANOS;
    }

    /// One response has the positions of all halves: the first one replaces that of the parent.
    @Override
    public List<ShardWatches.Sink> divide(List<ShardDescriptor> halves, long revision)
        throws StatusException {
      if (revision < 0) {
        missing.addAndGet(halves.size() - 1);
        silent.remove(shard.id());
        halves.forEach(half -> silent.add(half.id()));
      } else {
        var cursor = halves.stream().map(half -> position(keyspace, half, revision)).toList();
        sendPaced(WatchRangeResponse.newBuilder().addAllCursor(cursor).build());
      }
      return halves.stream()
          .<ShardWatches.Sink>map(half -> new Part(keyspace, half, range))
          .toList();
    }
  }

  private static boolean covers(Bytes from, Bytes to, Bytes innerFrom, Bytes innerTo) {
    return from.compareTo(innerFrom) <= 0
        && (to.isEmpty() || (!innerTo.isEmpty() && innerTo.compareTo(to) <= 0));
  }

  /// Whether the cursor has a position of a part of `shard`.
  private static boolean isAhead(List<WatchPosition> cursor, int keyspace, ShardDescriptor shard) {
    return cursor.stream()
        .anyMatch(each ->
            each.getKeyspace() == keyspace
                && each.getRevision() > 0
                && !each.equals(position(keyspace, shard, each.getRevision()))
                && covers(
                    shard.from(),
                    shard.to(),
                    ByteStrings.of(each.getFrom()),
                    ByteStrings.of(each.getTo())));
  }

  /// The first revision to watch in a shard, or 0 to watch from now on. Returns null if the cursor
  /// does not fit.
  private static @Nullable Long firstRevision(
      List<WatchPosition> cursor, int keyspace, ShardDescriptor shard) {
    if (cursor.isEmpty()) {
      return 0L;
    }
    // The position of an ancestor holds, too. Revisions only grow, so the highest is the latest.
    return cursor.stream()
        .filter(each -> each.getKeyspace() == keyspace && each.getRevision() > 0)
        .filter(each ->
            covers(
                ByteStrings.of(each.getFrom()),
                ByteStrings.of(each.getTo()),
                shard.from(),
                shard.to()))
        .map(each -> each.getRevision() + 1)
        .max(Long::compare)
        .orElse(null);
  }

  private static WatchPosition position(int keyspace, ShardDescriptor shard, long revision) {
    return WatchPosition.newBuilder()
        .setKeyspace(keyspace)
        .setFrom(ByteStrings.of(shard.from()))
        .setTo(ByteStrings.of(shard.to()))
        .setRevision(revision)
        .build();
  }

  /// Waits until all shards have begun. The first response has all positions.
  private void begun(WatchPosition position) throws StatusException {
    synchronized (begun) {
      begun.add(position);
    }
    if (missing.decrementAndGet() == 0) {
      sendPaced(WatchRangeResponse.newBuilder().addAllCursor(begun).build());
      all.countDown();
    }
    var _ = awaitAll(Long.MAX_VALUE);
  }

  private boolean awaitAll(long millis) throws StatusException {
    try {
      return all.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
    }
  }

  private static Status canceled(WatchResponse response) {
    var reason = response.getCancelReason();
    var overload = ErrorStatuses.ofWatchWithoutMemory(reason);
    if (overload != null) {
      return overload;
    } else if (response.getCompactRevision() > 0) {
      return COMPACTED;
    }
    return ErrorStatuses.ofCancelledWatch(reason);
  }

  @Override
  public void stop() {
    ShardWatches.finish(parts, super::stop);
  }

  @Override
  protected void ended() {
    super.ended();
    memory.close();
    var sent = requests;
    if (sent != null) {
      sent.end(ErrorStatuses.of(ErrorCode.CANCELED));
    }
    all.countDown();
  }
}
