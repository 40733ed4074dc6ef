package io.concordkv.mvcc.watch;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Timer;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The watches of one client stream. All methods are called on the loop.
public final class WatchStream implements AutoCloseable {
  private static final long REFUSED = -1;
  private static final long ALL = -1;
  private static final Bytes ZERO = Bytes.wrap(new byte[1]);
  private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  private static final String DUPLICATE = "mvcc: duplicate watch ID provided on the WatchStream";

  // Approximate overhead of a response and a pair, in addition to the bytes of keys and values.
  private static final long ANSWER_BYTES = 32;
  private static final long PAIR_BYTES = 40;

  /// Memory of a watch without its keys, with its places in the indexes of the hub.
  private static final long WATCH_BYTES = 560;

  /// Further open requests for progress share a response.
  private static final int MAX_PROGRESS_REQUESTS = 32;

  private final WatchHub hub;
  private final WatchSink sink;
  private final TreeMap<Long, RegisteredWatch> watches = new TreeMap<>();

  /// The lagging watches in queue order. Owned by the hub.
  final TreeMap<Long, RegisteredWatch> lagging = new TreeMap<>();

  /// The lowest id that the stream may give to a watch without one.
  private long nextId;

  /// The timer of the next progress notification, or null if none is scheduled.
  private @Nullable Timer progressTimer;

  /// The revision at each open request for progress.
  private final ArrayDeque<Long> progressWanted = new ArrayDeque<>(0);

  /// The synced watches whose position is due.
  private final LinkedHashSet<RegisteredWatch> positionsDue = new LinkedHashSet<>();

  private boolean closed;

  /// The latest revision of which a synced watch has sent events.
  long liveRevision;

  WatchStream(WatchHub hub, WatchSink sink) {
    this.hub = hub;
    this.sink = sink;
  }

  /// Creates a watch. The response is sent at once: with `created`, and also with `canceled` if the
  /// watch is refused.
  public void create(WatchRequest request) {
    create(request, _ -> null);
  }

  /// Creates a watch, unless `refusal` returns a reason against the watched span. The response is
  /// sent at once.
  public void create(WatchRequest request, Function<Span, @Nullable String> refusal) {
    if (closed) {
      return;
    }
    var span =
        request.span().key().isEmpty() ? new Span(ZERO, request.span().end()) : request.span();
    if (request.startRevision() < 0) {
      refuse(ErrorCode.COMPACTED.message());
      return;
    }
    var reason = refusal.apply(span);
    if (reason != null) {
      refuse(reason);
    } else if (span.isEmpty()) {
      refuse(EMPTY_RANGE);
    } else if (request.watchId() != 0 && watches.containsKey(request.watchId())) {
      refuse(DUPLICATE);
    } else {
      register(span, request);
    }
  }

  private void register(Span span, WatchRequest request) {
    var lack = sink.reserve(bytes(span));
    if (lack != null) {
      refuse(lack);
    } else {
      var watch = new RegisteredWatch(this, id(request), span, request, hub.wallMillis());
      watches.put(watch.id, watch);
      watch.resumeRevision =
          request.startRevision() == 0 ? hub.revision() : request.startRevision();
      send(watch.id, true, false, "");
      hub.start(watch, request.startRevision());
      if (watch.progressNotify && progressTimer == null) {
        scheduleProgress();
      }
    }
  }

  public void cancel(long watchId) {
    cancel(watchId, "");
  }

  /// Ends a watch with a reason for its client. Returns false if the stream has no such watch.
  public boolean cancel(long watchId, String reason) {
    var watch = closed ? null : watches.remove(watchId);
    if (watch != null) {
      hub.stop(watch);
      positionsDue.remove(watch);
      sink.release(bytes(watch.span));
      send(watchId, false, true, reason);
      answerProgress();
    }
    return watch != null;
  }

  /// Returns at most `limit` watches that get events, in the order of their ids from `fromId` on.
  public List<WatchStatus> list(long fromId, int limit) {
    var listed = new ArrayList<WatchStatus>();
    for (var watch : watches.tailMap(fromId).values()) {
      if (listed.size() == limit) {
        break;
      } else if (watch.state != RegisteredWatch.State.COMPACTED) {
        long behind =
            watch.state == RegisteredWatch.State.LAGGING ? hub.revision() + 1 - watch.next : 0;
        listed.add(
            new WatchStatus(
                watch.id, watch.span, watch.startedMillis, watch.eventsSent, Math.max(0, behind)));
      }
    }
    return listed;
  }

  /// Sends a progress notification as soon as all watches have all events up to now. As in etcd, it
  /// sends none without a watch, or while a watch begins in the future.
  public void progress() {
    if (progressWanted.size() == MAX_PROGRESS_REQUESTS) {
      progressWanted.removeLast();
    }
    progressWanted.add(hub.revision());
    answerProgress();
  }

  /// Sends the positions that clients need to resume their watches elsewhere. Call it just before
  /// the stream ends.
  ///
  /// A client that has not asked for progress notifications gets one only if its watch would
  /// otherwise fail as compacted.
  public void reportPositions() {
    for (var watch : List.copyOf(watches.values())) {
      boolean wanted = watch.progressNotify || sink.tracksPositions();
      long needed = wanted ? hub.published() : hub.compactRevision();
      if (!closed && hub.upToDate(watch) && (watch.positionDue || watch.resumeRevision < needed)) {
        sendPosition(watch);
      }
    }
  }

  /// Makes the position of a watch due if its client could not resume it after a compaction.
  void noteCompaction(RegisteredWatch watch) {
    watch.positionDue |=
        sink.tracksPositions()
            || (watch.progressNotify && watch.resumeRevision < hub.compactRevision());
    queuePosition(watch);
  }

  /// Queues a due position. That of a lagging watch waits until the watch is synced.
  void queuePosition(RegisteredWatch watch) {
    if (watch.positionDue && watch.state == RegisteredWatch.State.SYNCED) {
      positionsDue.add(watch);
      hub.awaitProgress(this);
    }
  }

  private void sendDuePositions() {
    while (!positionsDue.isEmpty() && ready()) {
      if (hub.published() < hub.compactRevision()) {
        hub.awaitProgress(this);
        return;
      }
      var watch = positionsDue.removeFirst();
      if (hub.upToDate(watch)) {
        sendPosition(watch);
      }
    }
  }

  private void sendPosition(RegisteredWatch watch) {
    watch.positionDue = false;
    watch.resumeRevision = hub.published();
    long compacted = sink.tracksPositions() ? Math.max(0, hub.compactRevision()) : 0;
    sink.send(
        new WatchAnswer(watch.id, hub.published(), false, false, compacted, "", false, List.of()));
  }

  void answerProgress() {
    sendDuePositions();
    while (!progressWanted.isEmpty() && ready()) {
      if (!lagging.isEmpty()
          || hub.published() < Math.min(hub.revision(), progressWanted.getFirst())) {
        hub.awaitProgress(this);
        return;
      }
      long next = 0;
      for (var watch : watches.values()) {
        next = watch.state == RegisteredWatch.State.SYNCED ? Math.max(next, watch.next) : next;
      }
      // A consumer that merges ordered shards waits for each response.
      boolean merges = sink.tracksPositions() && hub.isOrdered();
      if (!merges && (next == 0 || next > hub.revision() + 1)) {
        progressWanted.clear();
      } else if (!merges && next > hub.published() + 1) {
        hub.awaitProgress(this);
        return;
      } else {
        progressWanted.remove();
        sink.send(new WatchAnswer(ALL, hub.published(), false, false, 0, "", false, List.of()));
      }
    }
  }

  /// Reports that the consumer has room again.
  public void drained() {
    if (closed) {
      return;
    }
    answerProgress();
    hub.drained(this);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    hub.streamClosed(this);
    watches.values().forEach(hub::stop);
    watches.clear();
    positionsDue.clear();
    if (progressTimer != null) {
      progressTimer.cancel();
    }
  }

  boolean ready() {
    return !closed && sink.ready();
  }

  /// Sends all events of one or more complete revisions.
  void send(RegisteredWatch watch, long revision, List<Event> events) {
    watch.eventsSent += events.size();
    watch.fed = true;
    watch.resumeRevision = events.getLast().pair().modRevision() + 1;
    hub.sent(events.size());
    if (!watch.fragment || events.size() < 2 || bytes(events) < hub.maxResponseBytes()) {
      sink.send(new WatchAnswer(watch.id, revision, false, false, 0, "", false, events));
      return;
    }
    var part = new ArrayList<Event>();
    long bytes = ANSWER_BYTES;
    for (var event : events) {
      bytes += bytes(event);
      if (!part.isEmpty() && bytes >= hub.maxResponseBytes()) {
        sink.send(new WatchAnswer(watch.id, revision, false, false, 0, "", true, part));
        part.clear();
        bytes = ANSWER_BYTES + bytes(event);
      }
      part.add(event);
    }
    sink.send(new WatchAnswer(watch.id, revision, false, false, 0, "", false, part));
  }

  /// Cancels a watch that needs compacted revisions. Its id stays reserved until the client cancels
  /// it.
  void compacted(RegisteredWatch watch, long compactRevision) {
    sink.send(new WatchAnswer(watch.id, 0, false, true, compactRevision, "", false, List.of()));
  }

  private void refuse(String reason) {
    send(REFUSED, true, true, reason);
  }

  private void send(long watchId, boolean created, boolean canceled, String reason) {
    sink.send(
        new WatchAnswer(watchId, hub.revision(), created, canceled, 0, reason, false, List.of()));
  }

  private long id(WatchRequest request) {
    if (request.watchId() != 0) {
      return request.watchId();
    }
    while (watches.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  private void scheduleProgress() {
    progressTimer = hub.afterProgressInterval(this::tellProgress);
  }

  private void tellProgress() {
    progressTimer = null;
    boolean wanted = false;
    for (var watch : watches.values()) {
      if (watch.progressNotify) {
        wanted = true;
        if (!watch.fed && hub.upToDate(watch) && sink.ready()) {
          sendPosition(watch);
        }
        watch.fed = false;
      }
    }
    if (wanted) {
      scheduleProgress();
    }
  }

  private static long bytes(Span watched) {
    return WATCH_BYTES + watched.key().length() + 2L * watched.end().length();
  }

  private static long bytes(List<Event> events) {
    long bytes = ANSWER_BYTES;
    for (var event : events) {
      bytes += bytes(event);
    }
    return bytes;
  }

  private static long bytes(Event event) {
    return bytes(event.pair()) + (event.previous() == null ? 0 : bytes(event.previous()));
  }

  private static long bytes(KeyValue pair) {
    return PAIR_BYTES + pair.key().length() + pair.value().length();
  }
}
