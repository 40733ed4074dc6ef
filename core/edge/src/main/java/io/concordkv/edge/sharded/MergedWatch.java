package io.concordkv.edge.sharded;

import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.node.order.RevisionMerge;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.grpc.StatusException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongFunction;

/// One watch of an ordered keyspace, with its part in each shard.
///
/// Events wait until all shards have reached their revision, so each shard that is behind is asked
/// for its progress. If too many events of a shard wait, its part is paused: the shard's watch
/// ends, and a new one continues from the history. Blocking would also stop the other watches of
/// the stream, whose progress this one may need.
///
/// The lock of the stream guards all fields.
final class MergedWatch {
  /// The stream of the client.
  interface Stream {
    /// Runs `change` with the lock of the stream, and then lets `watch` [MergedWatch#flush].
    void update(MergedWatch watch, Change change) throws StatusException;

    /// Sends a response of a watch, as soon as the client can take it.
    void respond(WatchResponse.Builder response, long watchId) throws StatusException;

    /// Returns a new id for the watch of a shard.
    long nextPartId();

    /// The watch has sent its last response.
    void remove(MergedWatch watch);
  }

  interface Change {
    void run() throws StatusException;
  }

  /// The id in the response to a refused watch.
  static final long REFUSED = -1;

  /// Limit of the waiting events of one shard, beyond those of its last response.
  private static final long MAX_WAITING_BYTES = 256 << 10;

  /// A response ends at this size, after a revision or as a fragment.
  private static final long RESPONSE_BYTES = 1 << 20;

  /// The memory of a decoded event beyond its encoded size.
  private static final long EVENT_BYTES = 200;

  final long id;

  /// Released when the client has the first response.
  final CountDownLatch started = new CountDownLatch(1);

  private final Stream stream;
  private final WatchCreateRequest request;
  private final MemoryReservation memory;
  private final long createdRevision;
  private final RevisionMerge<Event> merge;

  /// The running or paused part in each shard.
  private final Map<Long, Part> parts = new TreeMap<>();

  /// The number of shards that have not accepted the watch yet.
  private int unconfirmed;

  /// The revision of the last event or progress notification that the client has.
  private long sent;

  /// The revision that a due progress notification must reach, or 0 if none is due.
  private long notifyAt;

  private boolean ended;

  /// @param newest a fresh revision of the keyspace
  MergedWatch(
      Stream stream,
      long id,
      WatchCreateRequest request,
      List<Long> shards,
      long newest,
      MemoryReservation memory) {
    this.stream = stream;
    this.id = id;
    this.request = request;
    this.memory = memory;
    createdRevision = newest;
    sent = request.getStartRevision() == 0 ? newest : request.getStartRevision() - 1;
    merge = new RevisionMerge<>(shards, sent, MergedWatch::revision);
    unconfirmed = shards.size();
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  /// Starts the watch in `shards`.
  void start(List<Long> shards, LongFunction<ShardWatches> watchesOf) {
    shards.forEach(shard -> parts.put(shard, new Part(shard, watchesOf.apply(shard))));
  }

  /// One watch of one shard.
  private final class Part implements ShardWatches.Sink {
    final long partId = stream.nextPartId();
    final long shard;
    final ShardWatches watches;

    /// The reserved size of the events that have arrived since the last time that none waited.
    long bytes;

    /// Whether its watch in the shard has been cancelled.
    boolean paused;

    /// Whether the last response has ended within a revision.
    boolean torn;

    /// Whether the memory of its events exceeds the budget.
    boolean overdrawn;

    /// Whether the timer of the periodic notifications has fired, and the shard was asked.
    boolean notificationDue;

    Part(long shard, ShardWatches watches) {
      this.shard = shard;
      this.watches = watches;
      // The timer of one shard suffices for the periodic notifications.
      boolean notifies =
          request.getProgressNotify()
              && (parts.isEmpty() || parts.keySet().iterator().next() == shard);
      var own =
          request.toBuilder()
              .setStartRevision(merge.position(shard) + 1)
              .setProgressNotify(notifies);
      watches.add(partId, own.build(), this);
    }

    @Override
    public void accept(WatchResponse response, long position) throws StatusException {
      stream.update(MergedWatch.this, () -> receive(response, position));
    }

    @Override
    public void advanced(long position) throws StatusException {
      stream.update(MergedWatch.this, () -> advance(position));
    }

    private void advance(long position) {
      if (!paused) {
        merge.add(shard, List.of(), position);
        notifyAt = notificationDue && notifyAt == 0 ? position : notifyAt;
        notificationDue = false;
      }
    }

    private void receive(WatchResponse response, long position) throws StatusException {
      if (ended || paused) {
        return;
      } else if (response.getCanceled()) {
        end(response.toBuilder());
      } else if (response.getCreated()) {
        if (unconfirmed > 0 && --unconfirmed == 0) {
          confirm();
        }
      } else if (response.getEventsCount() == 0) {
        merge.add(shard, List.of(), position);
        // An idle shard learns the newest revision only when it is asked.
        notificationDue = request.getProgressNotify();
        watches.askProgress();
      } else {
        long size = response.getSerializedSize() + EVENT_BYTES * response.getEventsCount();
        if (!memory.tryAdd(size)) {
          memory.charge(size);
          overdrawn = true;
        }
        bytes += size;
        torn = response.getFragment();
        merge.add(shard, response.getEventsList(), position);
      }
    }

    /// Pauses, resumes or asks the shard, after the complete revisions were sent.
    ///
    /// @param needed the revision that the watch waits for
    void steer(long needed) {
      if (!merge.holds(shard)) {
        memory.release(bytes);
        bytes = 0;
        overdrawn = false;
        if (paused) {
          parts.put(shard, new Part(shard, watches));
        }
      } else if (!paused && !torn && (overdrawn || bytes > MAX_WAITING_BYTES)) {
        paused = true;
        watches.cancel(partId);
      }
      if (merge.position(shard) < needed && !(paused && merge.holds(shard))) {
        watches.askProgress();
      }
    }
  }

  private void confirm() throws StatusException {
    unconfirmed = 0;
    stream.respond(response(createdRevision).setCreated(true), id);
    started.countDown();
  }

  private static WatchResponse.Builder response(long revision) {
    return WatchResponse.newBuilder().setHeader(OrderedRequests.header(revision));
  }

  /// The revision of the last event or progress notification that the client has, or else the one
  /// before the start of the watch.
  long sent() {
    return sent;
  }

  /// Whether the watch starts in the future of the revision `newest`.
  boolean beginsAfter(long newest) {
    return request.getStartRevision() > newest + 1;
  }

  /// The revision up to which all events have arrived here.
  long complete() {
    return merge.complete();
  }

  /// Sends the complete revisions, and asks the shards that are behind.
  ///
  /// @param progress the revision of the stream's next progress notification, or 0 if none is due.
  ///   Later events wait for it
  void flush(long progress) throws StatusException {
    if (ended || unconfirmed > 0) {
      return;
    }
    long limit = progress == 0 ? Long.MAX_VALUE : progress;
    send(merge.take(limit));
    long through = Math.min(limit, merge.complete());
    if (notifyAt > 0 && through >= notifyAt) {
      notifyAt = 0;
      sent = through;
      stream.respond(response(through), id);
    }
    long needed = Math.max(progress, Math.max(notifyAt, merge.newest()));
    List.copyOf(parts.values()).forEach(part -> part.steer(needed));
  }

  private void send(List<Event> events) throws StatusException {
    long bytes = 0;
    for (int from = 0, to = 1; to <= events.size(); to++) {
      long revision = revision(events.get(to - 1));
      bytes += events.get(to - 1).getSerializedSize();
      boolean whole = to == events.size() || revision(events.get(to)) != revision;
      if (to == events.size() || (bytes >= RESPONSE_BYTES && (whole || request.getFragment()))) {
        stream.respond(
            response(revision).addAllEvents(events.subList(from, to)).setFragment(!whole), id);
        sent = revision;
        from = to;
        bytes = 0;
      }
    }
  }

  /// Ends the watch with its last response. That is `created`, too, if a shard has refused it.
  void end(WatchResponse.Builder last) throws StatusException {
    boolean refused = last.getCreated() && unconfirmed > 0;
    if (unconfirmed > 0 && !refused) {
      confirm();
    }
    ended = true;
    for (var part : parts.values()) {
      part.watches.cancel(part.partId);
      memory.release(part.bytes);
    }
    stream.remove(this);
    stream.respond(last.setCreated(refused).setCanceled(true), refused ? REFUSED : id);
    started.countDown();
  }
}
