package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// One watch stream of etcd on an ordered keyspace. Each watch is a [MergedWatch], and the stream
/// has one call and one thread for each watched shard. It serves one request at a time.
///
/// Clients resume all watches of a stream after the revision of a progress notification. So no
/// event above that revision may precede it, and such events wait while one is due.
public final class OrderedWatchCall extends PacedCall<WatchRequest, WatchResponse> {
  private static final long ALL_WATCHES = -1;
  private static final String DUPLICATE = "mvcc: duplicate watch ID provided on the WatchStream";

  /// A request for progress is dropped after this time, as etcd does while a watch lags. An
  /// unavailable shard would otherwise stop the watches of all others.
  private static final Duration PROGRESS_PATIENCE = Duration.ofSeconds(1);

  /// Memory of a watch here, and for each of its shards. The shards count their own.
  private static final int WATCH_BYTES = 480;

  private static final int PART_BYTES = 320;

  private final ShardedRules rules;
  private final KeyspaceRevisions revisions;
  private final ShardRequests requests;
  private final MemoryAccount account;
  private final MemoryReservation memory;
  private final MergedWatch.Stream stream = new Responses();

  /// Guards the fields below, and the watches. A thread keeps it while it waits for the client.
  private final Object lock = new Object();

  private final Map<Long, ShardWatches> parts = new HashMap<>();
  private final TreeMap<Long, MergedWatch> watches = new TreeMap<>();

  /// The reserved memory of each watch without its events, by its id.
  private final Map<Long, Long> reserved = new HashMap<>();

  /// The watches that have not reached `progress`.
  private final Set<MergedWatch> behind = new HashSet<>();

  /// The revision of the due progress notification, or 0 if none is due.
  private long progress;

  /// The lowest id that the stream may give to a watch without one.
  private long nextId;

  /// The id of the latest watch in a shard.
  private long partIds;

  /// Released when the current request has its response, or the stream has ended.
  private volatile CountDownLatch served = new CountDownLatch(0);

  private volatile boolean over;

  public OrderedWatchCall(
      ServerCall<ReceivedMessage<WatchRequest>, WatchResponse> call,
      Metadata headers,
      OpenStreams streams,
      ShardedRules rules,
      KeyspaceRevisions revisions,
      ShardedCalls calls,
      MemoryAccount account) {
    super(call, headers, streams);
    this.rules = rules;
    this.revisions = revisions;
    this.account = account;
    requests = calls.of(call, headers);
    memory = account.open();
    memory.cancelWith(sender()::shed);
    open();
  }

  @Override
  protected void received(WatchRequest request) {
    var creation = WatchMessages.detached(request.getCreateRequest());
    var kind = request.getRequestUnionCase();
    long cancelled = request.getCancelRequest().getWatchId();
    start(() -> {
      switch (kind) {
        case CREATE_REQUEST -> create(creation);
        case CANCEL_REQUEST -> cancel(cancelled);
        case PROGRESS_REQUEST -> reportProgress();
        // Ignore request types that this API level does not know.
        case REQUESTUNION_NOT_SET -> {}
      }
      // Requests have responses, so a client that does not read cannot send more of them.
      awaitRoom();
      next();
    });
  }

  private void create(WatchCreateRequest request) throws StatusException {
    requests.checkAccess();
    long newest = revisions.newest();
    var shards = rules.shards(request);
    long bytes = WATCH_BYTES + request.getSerializedSize() + (long) PART_BYTES * shards.size();
    synchronized (lock) {
      long threads = shards.stream().filter(shard -> !parts.containsKey(shard)).count();
      long needed = bytes + threads * KeyspaceMemory.STREAM_BYTES;
      long id = request.getWatchId();
      if (request.getStartRevision() < 0) {
        refuse(ErrorCode.COMPACTED.message(), newest);
        return;
      } else if (id != 0 && watches.containsKey(id)) {
        refuse(DUPLICATE, newest);
        return;
      } else if (!memory.tryAdd(needed)) {
        refuse(String.valueOf(account.refusal(needed).getMessage()), newest);
        return;
      }
      while (id == 0 && watches.containsKey(nextId)) {
        nextId++;
      }
      var watch = new MergedWatch(stream, id == 0 ? nextId++ : id, request, shards, newest, memory);
      watches.put(watch.id, watch);
      reserved.put(watch.id, bytes);
      served = watch.started;
      watch.start(shards, shard -> parts.computeIfAbsent(shard, this::follow));
    }
    awaitResponse(Long.MAX_VALUE);
  }

  private ShardWatches follow(long shard) {
    var part = new ShardWatches(requests, shard, half -> start(half::run));
    start(part::run);
    return part;
  }

  private void refuse(String reason, long revision) throws StatusException {
    var refusal = WatchResponse.newBuilder().setHeader(OrderedRequests.header(revision));
    stream.respond(
        refusal.setCreated(true).setCanceled(true).setCancelReason(reason), MergedWatch.REFUSED);
  }

  private void cancel(long id) throws StatusException {
    synchronized (lock) {
      var watch = watches.get(id);
      if (watch != null) {
        watch.end(WatchResponse.newBuilder().setHeader(OrderedRequests.header(watch.sent())));
      }
    }
  }

  private void reportProgress() throws StatusException {
    long newest = revisions.newest();
    synchronized (lock) {
      // As in etcd, there is no response without a watch, or while one begins in the future.
      if (watches.isEmpty()
          || watches.values().stream().anyMatch(watch -> watch.beginsAfter(newest))) {
        return;
      }
      progress = watches.values().stream().mapToLong(MergedWatch::sent).reduce(newest, Math::max);
      served = new CountDownLatch(1);
      behind.addAll(watches.values());
      for (var watch : List.copyOf(behind)) {
        flush(watch);
      }
    }
    awaitResponse(PROGRESS_PATIENCE.toNanos());
    synchronized (lock) {
      if (progress != 0) {
        releaseEvents();
      }
    }
  }

  private void awaitResponse(long nanos) throws StatusException {
    try {
      boolean _ = over || served.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
    }
  }

  private void flush(MergedWatch watch) throws StatusException {
    watch.flush(progress);
    if (watch.complete() >= progress) {
      behind.remove(watch);
    }
    if (progress != 0 && behind.isEmpty()) {
      stream.respond(
          WatchResponse.newBuilder().setHeader(OrderedRequests.header(progress)), ALL_WATCHES);
      served.countDown();
      releaseEvents();
    }
  }

  /// Sends the events that have waited for a progress notification.
  private void releaseEvents() throws StatusException {
    progress = 0;
    behind.clear();
    for (var watch : watches.values()) {
      watch.flush(0);
    }
  }

  private final class Responses implements MergedWatch.Stream {
    @Override
    public void update(MergedWatch watch, MergedWatch.Change change) throws StatusException {
      synchronized (lock) {
        change.run();
        flush(watch);
      }
    }

    @Override
    public void respond(WatchResponse.Builder response, long watchId) throws StatusException {
      sendPaced(response.setWatchId(watchId).build());
    }

    @Override
    public long nextPartId() {
      return ++partIds;
    }

    @Override
    public void remove(MergedWatch watch) {
      watches.remove(watch.id);
      behind.remove(watch);
      memory.release(Objects.requireNonNull(reserved.remove(watch.id)));
    }
  }

  @Override
  protected void ended() {
    super.ended();
    over = true;
    served.countDown();
    requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
    memory.close();
  }
}
