package io.concordkv.server.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.StatusException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The watches of one client stream in one shard. They share a call and a thread. If the member
/// that serves them stops, or the shard moves, they continue at another one, without a lost or
/// repeated event. Any thread may call it.
public final class ShardWatches {
  /// Takes the responses of a watch, in order. It may block.
  public interface Sink {
    /// @param position the revision up to which the sink has all events, with this response
    void accept(WatchResponse response, long position) throws StatusException;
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
  private ShardRequests.@Nullable Answers<WatchResponse> stream;

  /// The watches without a first response. A refusal has no id, but these responses are in order.
  private final ArrayDeque<Watch> creating = new ArrayDeque<>(1);

  /// Whether a part of a revision has arrived. A watch cannot continue in the middle of it.
  private boolean torn;

  public ShardWatches(ShardRequests requests, long shard) {
    this.requests = requests;
    this.shard = shard;
  }

  /// Starts a watch. Returns at once.
  ///
  /// @param id positive, and never used again
  public synchronized void add(long id, WatchCreateRequest request, Sink sink) {
    var watch = new Watch(id, request, sink);
    watches.put(id, watch);
    create(watch);
  }

  /// Ends a watch. Its sink may still get one response.
  synchronized void cancel(long id) {
    if (watches.remove(id) != null && stream != null) {
      var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
      stream.send(WatchRequest.newBuilder().setCancelRequest(cancel).build());
    }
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
    var attempts = new ShardRetries(requests);
    while (true) {
      try (var answers = requests.open(shard, WatchGrpc.getWatchMethod())) {
        connect(answers);
        while (true) {
          receive(answers.next());
          attempts.succeeded();
        }
      } catch (StatusException e) {
        connect(null);
        if (torn) {
          throw ErrorStatuses.of(ErrorCode.LEADER_CHANGED).asException();
        }
        attempts.await(e);
      }
    }
  }

  private synchronized void connect(ShardRequests.@Nullable Answers<WatchResponse> next) {
    stream = next;
    creating.clear();
    watches.values().forEach(this::create);
  }

  private void receive(WatchResponse response) throws StatusException {
    Watch watch;
    long position;
    torn = response.getFragment();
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
