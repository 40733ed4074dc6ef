package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchProgressRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.StatusException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The watches of one client stream in one shard. They share a call and a thread. If the member
/// that serves them stops, or the shard moves, they continue at another one, without a lost or
/// repeated event. After a split they continue in its halves. Any thread may call it.
///
/// The shard reports the position of each watch after a compaction and before it ends the stream.
/// So a watch of quiet keys never resumes at a compacted revision.
public final class ShardWatches {
  /// The header of a watch stream that wants these reports. They are progress notifications whose
  /// `compact_revision` is the shard's.
  public static final Metadata.Key<String> POSITIONS =
      Metadata.Key.of("concord-positions", Metadata.ASCII_STRING_MARSHALLER);

  /// The time for which a stopping stream waits for the last positions of its shards.
  private static final long FINISH_MILLIS = 500;

  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  /// Takes the responses of a watch, in order. It may block.
  public interface Sink {
    /// @param position the revision up to which the consumer has all events, with this response
    void accept(WatchResponse response, long position) throws StatusException;

    /// The shard has responded to [ShardWatches#askProgress]. The consumer has all events up to
    /// `position`.
    default void advanced(long position) throws StatusException {}

    /// The watch continues in `halves`. Returns their consumers, in this order.
    ///
    /// @param position is negative if the watch has not begun, so that each half sends a first
    ///   response
    default List<Sink> divide(List<ShardDescriptor> halves, long position) throws StatusException {
      return Collections.nCopies(halves.size(), this);
    }

    /// Whether the client waits for the start of its watch, and should now learn of an outage.
    default boolean isOverdue() {
      return false;
    }
  }

  private static final class Watch {
    final long id;
    final WatchCreateRequest request;
    final Sink sink;

    /// All events up to this revision have arrived; -1: the watch has not begun.
    long position = -1;

    Watch(long id, WatchCreateRequest request, Sink sink) {
      this.id = id;
      this.request = request;
      this.sink = sink;
    }
  }

  private final ShardRequests requests;
  private final long shard;

  // Guarded by `this`.
  private final Map<Long, Watch> watches = new LinkedHashMap<>();

  /// The call to the shard's member, or null before the first one.
  private ShardRequests.@Nullable Answers<WatchResponse> stream;

  /// The watches without a first response. A refusal has no id, but these responses are in order.
  private final ArrayDeque<Watch> creating = new ArrayDeque<>(1);

  /// Whether a part of a revision has arrived. A watch cannot continue in the middle of it.
  private boolean torn;

  /// Whether a request for progress has no response yet.
  private boolean askedProgress;

  /// Runs the watches of a half on a thread of their own.
  private final Consumer<ShardWatches> starter;

  /// The successors after a split, by their shards.
  private final Map<Long, ShardWatches> halves = new LinkedHashMap<>();

  /// Whether the shard is split and [#run] has ended.
  private boolean retired;

  /// Whether the watches wait only for their last positions.
  private volatile boolean finishing;

  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

  /// @param starter calls [#run] of its argument on another thread, after a split
  public ShardWatches(ShardRequests requests, long shard, Consumer<ShardWatches> starter) {
    this.starter = starter;
    this.requests = requests;
    this.shard = shard;
  }

  /// Starts a watch. Returns at once.
  ///
  /// @param id positive, and never used again
  public synchronized void add(long id, WatchCreateRequest request, Sink sink) {
    add(new Watch(id, request, sink));
  }

  private synchronized void add(Watch watch) {
    watches.put(watch.id, watch);
    create(watch);
    if (retired) {
      retired = false;
      starter.accept(this);
    }
  }

  /// Ends a watch. Its consumer may still get one response.
  synchronized void cancel(long id) {
    halves.values().forEach(half -> half.cancel(id));
    if (watches.remove(id) != null && stream != null) {
      var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
      stream.send(WatchRequest.newBuilder().setCancelRequest(cancel).build());
    }
  }

  /// Asks an ordered shard how far its watches have got, unless such a request is open. Returns at
  /// once.
  synchronized void askProgress() {
    if (!askedProgress && stream != null) {
      stream.send(PROGRESS);
    }
    askedProgress = true;
  }

  /// Stops the events of `parts`, passes their latest positions to the consumers, and runs `then`.
  /// Returns at once. A shard that does not respond soon is left out.
  public static void finish(Collection<ShardWatches> parts, Runnable then) {
    var _ =
        allFinished(parts)
            .orTimeout(FINISH_MILLIS, TimeUnit.MILLISECONDS)
            .whenComplete((_, _) -> then.run());
  }

  private static CompletableFuture<?> allFinished(Collection<ShardWatches> parts) {
    return CompletableFuture.allOf(
        parts.stream().map(ShardWatches::finish).toArray(CompletableFuture<?>[]::new));
  }

  private synchronized CompletableFuture<?> finish() {
    finishing = true;
    if (stream == null || watches.isEmpty()) {
      return allFinished(halves.values());
    }
    stream.send(PROGRESS);
    return finished;
  }

  private void create(Watch watch) {
    if (stream != null) {
      var next = watch.request.toBuilder().setWatchId(watch.id);
      if (watch.position >= 0) {
        next.setStartRevision(watch.position + 1);
      }
      creating.add(watch);
      stream.send(WatchRequest.newBuilder().setCreateRequest(next).build());
    }
  }

  /// Passes the responses on until a request fails for good. Blocks, so use it on a virtual thread.
  public void run() throws StatusException {
    var attempts = new SplitRetries(requests);
    while (!isSplit() && !finishing) {
      try (var answers = requests.watch(shard)) {
        connect(answers);
        while (receive(answers.next())) {
          attempts.succeeded();
        }
      } catch (StatusException e) {
        connect(null);
        if (finishing) {
          break;
        } else if (torn) {
          throw ErrorStatuses.of(ErrorCode.LEADER_CHANGED).asException();
        }
        if (ShardOutages.namesShard(e.getStatus()) && isOverdue()) {
          throw SplitRetries.withoutAdvice(e);
        } else if (!isSplit()) {
          attempts.awaitShard(e, true);
        }
      }
    }
    finished.complete(true);
    for (var watch = nextToDivide(); watch != null; watch = nextToDivide()) {
      divide(watch);
    }
  }

  private synchronized boolean isOverdue() {
    return !watches.isEmpty() && watches.values().iterator().next().sink.isOverdue();
  }

  private boolean isSplit() {
    return !requests.present(shard).contains(shard);
  }

  private synchronized @Nullable Watch nextToDivide() {
    retired = watches.isEmpty();
    return retired || finishing ? null : watches.values().iterator().next();
  }

  /// Both halves have the history of the parent, so the position holds in each.
  private void divide(Watch watch) throws StatusException {
    var shards = requests.successors(shard, WatchMessages.create(watch.request).span());
    if (shards.isEmpty()) {
      throw ErrorStatuses.of(ErrorCode.KEYSPACE_NOT_FOUND).asException();
    }
    var sinks = watch.sink.divide(shards, watch.position);
    synchronized (this) {
      if (watches.remove(watch.id) == null) {
        return;
      }
      for (int i = 0; i < shards.size(); i++) {
        var part = new Watch(watch.id, watch.request, sinks.get(i));
        part.position = watch.position;
        halves.computeIfAbsent(shards.get(i).id(), this::start).add(part);
      }
    }
  }

  private ShardWatches start(long half) {
    var next = new ShardWatches(requests, half, starter);
    starter.accept(next);
    return next;
  }

  private synchronized void connect(ShardRequests.@Nullable Answers<WatchResponse> next) {
    stream = next;
    creating.clear();
    watches.values().forEach(this::create);
    if (askedProgress && next != null) {
      next.send(PROGRESS);
    }
  }

  /// Returns false if the watches have finished.
  private boolean receive(WatchResponse response) throws StatusException {
    if (finishing && response.getEventsCount() > 0) {
      return false;
    }
    torn = response.getFragment();
    if (response.getWatchId() >= 0 || response.getCreated()) {
      pass(response);
      return true;
    }
    // All watches that have begun have all events up to this revision.
    List<Watch> begun;
    synchronized (this) {
      begun = watches.values().stream().filter(each -> !creating.contains(each)).toList();
      begun.forEach(each -> follow(each, response));
      askedProgress = false;
    }
    if (!finishing) {
      for (var watch : begun) {
        watch.sink.advanced(watch.position);
      }
      return true;
    }
    for (var watch : begun) {
      watch.sink.accept(response, watch.position);
    }
    return false;
  }

  private void pass(WatchResponse response) throws StatusException {
    Watch watch;
    long position;
    synchronized (this) {
      watch = response.getCreated() ? creating.poll() : watches.get(response.getWatchId());
      if (watch == null || !watches.containsKey(watch.id)) {
        return;
      } else if (response.getCanceled()) {
        // A compacted watch keeps its memory until it is cancelled.
        cancel(watch.id);
      } else if (response.getCreated() && watch.position >= 0) {
        return;
      } else {
        follow(watch, response);
      }
      position = watch.position;
    }
    watch.sink.accept(response, position);
  }

  private static void follow(Watch watch, WatchResponse response) {
    long start = watch.request.getStartRevision();
    if (response.getCreated()) {
      watch.position = start == 0 ? response.getHeader().getRevision() : start - 1;
    } else if (response.getEventsCount() == 0) {
      watch.position = Math.max(watch.position, response.getHeader().getRevision());
    } else if (!response.getFragment()) {
      watch.position = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
    }
  }
}
