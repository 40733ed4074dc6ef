package io.concordkv.mvcc.watch;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.store.MvccStore;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// All watches of a keyspace.
///
/// Thousands of clients watch keys, and some read slowly or start in the past. No client may delay
/// the writers or the other clients, and memory must stay bounded. So the hub queues no events for
/// a watch. A watch that cannot keep up reads the history in the engine.
///
/// 1. A new watch starts *synced* if it starts at the next revision or later, otherwise *lagging*.
/// 2. [#publish] sends new revisions to the synced watches of their keys, several in one response.
///    A watch starts to lag if its consumer's buffer is full, or if [PreviousPairs] could not add
///    the previous pairs that it needs.
/// 3. [#catchUp] lets a worker read the next part of the history for a group of lagging watches.
///    Only one such read runs at a time. Watches that were served go to the end of the queue.
/// 4. A watch is synced again once it has the history up to the start of that read and all
///    revisions published since then ([RecentRevisions]).
/// 5. [#restored] cancels watches that need compacted revisions. The others continue at their next
///    revision. A compaction spares watches that have kept up ([CompactionGrace]). After it,
///    watches that want progress notifications get their position, so that their clients can still
///    resume them.
/// 6. A watch is cancelled if its events of one revision exceed its limit of memory.
/// 7. While no further event can follow (`endReason`), a watch is cancelled once it is synced.
///
/// In an ordered store, only the history up to the resolved revision is published or read
/// ([UnresolvedRevisions]).
///
/// Invariants:
/// - A watch receives every matching event exactly once, in the order of revisions.
/// - The events of a revision are sent together, unless the client accepts fragments.
/// - A synced watch has no unsent event up to the last published revision.
///
/// Owned by one event loop.
public final class WatchHub {

  /// The number of lagging watches that get their events in one task of the loop.
  private static final int FED_AT_ONCE = 8;

  /// A restore or a failover compacts the store at this revision or a higher one.
  private static final long RAISED = 1_000_000_000;

  /// In such a store, a start that is further ahead comes from another copy of the data. Its watch
  /// would stay silent.
  private static final long MAX_LEAD = 1_000_000;

  private static final int FAN_OUT_RUNS = 8;

  /// A response costs as much as this many further events in it.
  private static final double EVENTS_PER_RESPONSE = 8;

  private final MvccStore store;
  private final Env env;
  private final WatchOptions options;
  private final RandomGenerator jitter;
  private final WatchIndex synced = new WatchIndex();

  private final LaggingWatches lagging;
  private final PreviousPairs previousPairs;

  /// The sequence number of the next watch that becomes synced or lagging.
  private long nextSequence;

  /// A moving average of the responses for each revision.
  private double fanOut;

  // The streams with a due position, or with a request for progress that waits for events.
  private final LinkedHashSet<WatchStream> awaitingProgress = new LinkedHashSet<>();

  /// The synced watches by their sequence numbers, for a fixed order when the content is replaced.
  private final TreeMap<Long, RegisteredWatch> syncedBySequence = new TreeMap<>();

  private final RecentRevisions recent;
  private final UnresolvedRevisions unresolved;
  private final TouchedWatches touchedWatches;
  private final CompactionGrace grace;
  private final Consumer<CorruptionError> damaged;

  /// Whether a worker is reading the history for lagging watches. At most one is.
  private boolean reading;

  /// The number of open streams.
  private int streams;

  /// Returns the reason why all watches must end, or null while they may run.
  private final Supplier<@Nullable String> endReason;

  // The content in which a read met damage. Lagging watches wait until it is replaced.
  private long unreadableEra = -1;

  // The last revision that was published to the synced watches.
  private long published;

  // The latest compaction that the watches were told of.
  private long reportedCompaction;

  /// @param damaged receives the error if the history is damaged
  /// @param endReason returns the reason why no further event can follow, or null while events can
  ///   follow
  public WatchHub(
      MvccStore store,
      Env env,
      WatchOptions options,
      Consumer<CorruptionError> damaged,
      Supplier<@Nullable String> endReason) {
    this.endReason = endReason;
    this.store = store;
    this.damaged = damaged;
    this.env = env;
    this.options = options;
    lagging = new LaggingWatches(options);
    previousPairs = new PreviousPairs(store, env, options, this::send);
    recent = new RecentRevisions(options.recentBytes());
    touchedWatches =
        new TouchedWatches(synced, syncedBySequence.values(), options.catchUpRevisions());
    grace = new CompactionGrace(store, env.loop());
    jitter = env.random("watch-progress");
    published = store.resolvedRevision();
    unresolved = new UnresolvedRevisions(options.recentBytes());
    unresolved.reset(published, store.revision());
    reportedCompaction = store.compactRevision();
  }

  public WatchStream open(WatchSink sink) {
    streams++;
    return new WatchStream(this, sink);
  }

  void streamClosed(WatchStream stream) {
    awaitingProgress.remove(stream);
    if (--streams == 0) {
      grace.release();
    }
  }

  void sent(int events) {
    env.measure(Measure.WATCH_EVENTS, events);
  }

  /// The number of open streams.
  public int streams() {
    return streams;
  }

  /// The number of watches that get events, also the lagging ones.
  public int watchers() {
    return syncedBySequence.size() + lagging.size();
  }

  /// The moving average of the work for the synced watches that a revision causes, in responses.
  public long fanOut() {
    return syncedBySequence.isEmpty() ? 0 : (long) fanOut;
  }

  public int laggingWatchers() {
    return lagging.size();
  }

  /// Sends new revisions to the watches. Call it after they were written to the engine, and
  /// whenever the resolved revision has risen.
  public void publish(List<Revision> revisions) {
    boolean compacted = grace.noticeCompaction();
    var resolved =
        store.isOrdered()
            ? unresolved.release(revisions, store.resolvedRevision(), store.revision())
            : revisions;
    if (resolved == null) {
      env.reached("watch/resolved-from-history");
      skipToResolved();
      catchUp();
      answerProgress();
    } else {
      previousPairs.publish(resolved);
    }
    if (compacted) {
      grace.releaseIfUnused(lagging, published);
    }
    reportCompaction();
  }

  private void reportCompaction() {
    if (reportedCompaction != store.compactRevision()) {
      reportedCompaction = store.compactRevision();
      syncedBySequence.values().forEach(watch -> watch.stream.noteCompaction(watch));
      lagging.all().forEach(watch -> watch.stream.noteCompaction(watch));
      answerProgress();
    }
  }

  private void send(List<Revision> revisions) {
    boolean behind = false;
    for (int from = 0, to; from < revisions.size(); from = to) {
      to = syncedBySequence.isEmpty() ? revisions.size() : TouchedWatches.endOfRun(revisions, from);
      var run = revisions.subList(from, to);
      if (reading) {
        run.forEach(recent::add);
      }
      published = run.getLast().number();
      behind |= !syncedBySequence.isEmpty() && !sendRun(run);
    }
    // Earlier lagging watches are already being served, or wait for their consumers.
    if (behind) {
      catchUp();
    }
    answerProgress();
  }

  /// Sends each synced watch its events of `run` in one response; false if one starts to lag.
  private boolean sendRun(List<Revision> run) {
    boolean all = true;
    var touched = touchedWatches.find(run);
    var sharing = new EventSharing(touched.size());
    double responses = 0;
    for (var watch : touched) {
      boolean late = env.fault("watch/lag") || watch.overrun;
      watch.overrun = false;
      if (watch.state == RegisteredWatch.State.SYNCED
          && (late || !sendLive(watch, published, watch.pending, sharing))) {
        synced.remove(watch);
        syncedBySequence.remove(watch.sequence);
        lag(watch, watch.pending.isEmpty() ? published : firstRevision(watch.pending));
        all = false;
        env.reached("watch/fell-behind");
        // Another watch of the stream may have filled the consumer's buffer with these revisions.
        watch.keptUp = late || watch.stream.liveRevision == published || watch.stream.ready();
      }
      responses += 1 + (Math.clamp(watch.pending.size(), 1, run.size()) - 1) / EVENTS_PER_RESPONSE;
      watch.clearPending();
    }
    touched.clear();
    fanOut += (responses / run.size() - fanOut) / FAN_OUT_RUNS;
    return all;
  }

  private static long firstRevision(List<Event> events) {
    return events.getFirst().pair().modRevision();
  }

  /// Lets `stream` respond to its requests for progress after further events.
  void awaitProgress(WatchStream stream) {
    awaitingProgress.add(stream);
  }

  private void answerProgress() {
    for (int left = awaitingProgress.size(); left > 0 && !awaitingProgress.isEmpty(); left--) {
      awaitingProgress.removeFirst().answerProgress();
    }
  }

  /// Call it after the store was compacted or its content was replaced by a snapshot. Cancels every
  /// watch that needs compacted revisions; the others continue at their next revision.
  public void restored() {
    grace.release();
    unresolved.reset(store.resolvedRevision(), store.revision());
    skipToResolved();
    lagging.all().forEach(this::cancelIfCompacted);
    reportCompaction();
    catchUp();
    endIfFinal();
  }

  /// Lets the synced watches read the unpublished revisions from the history.
  private void skipToResolved() {
    previousPairs.flush();
    long resolved = store.resolvedRevision();
    if (resolved != published) {
      for (var watch : new ArrayList<>(syncedBySequence.values())) {
        long next = Math.max(watch.next, published + 1);
        if (next <= resolved) {
          synced.remove(watch);
          syncedBySequence.remove(watch.sequence);
          lag(watch, next);
        }
      }
      recent.skip();
      published = resolved;
    }
  }

  /// Cancels the synced watches if no further event can follow. Call it when the reason changes.
  public void endIfFinal() {
    var reason = endReason.get();
    if (reason != null) {
      previousPairs.flush();
      for (var watch : new ArrayList<>(syncedBySequence.values())) {
        var _ = watch.stream.cancel(watch.id, reason);
      }
    }
  }

  /// Ends all watches as compacted, so that their clients read again.
  public void endAll() {
    previousPairs.flush();
    var all = new ArrayList<>(syncedBySequence.values());
    all.addAll(lagging.all());
    for (var watch : all) {
      stop(watch);
      watch.state = RegisteredWatch.State.COMPACTED;
      watch.stream.compacted(watch, store.revision());
    }
  }

  void start(RegisteredWatch watch, long startRevision) {
    // An idle shard of an ordered keyspace can be any number of revisions behind the others.
    if (!store.isOrdered()
        && store.compactRevision() >= RAISED
        && startRevision - revision() > MAX_LEAD) {
      watch.state = RegisteredWatch.State.COMPACTED;
      watch.stream.compacted(watch, store.compactRevision());
      return;
    }
    previousPairs.add(watch);
    if (startRevision == 0 || startRevision > revision()) {
      watch.next = Math.max(startRevision, revision() + 1);
      sync(watch);
    } else {
      lag(watch, startRevision);
      if (!cancelIfCompacted(watch)) {
        catchUp();
      }
    }
  }

  void stop(RegisteredWatch watch) {
    if (watch.state == RegisteredWatch.State.SYNCED
        || watch.state == RegisteredWatch.State.LAGGING) {
      previousPairs.remove(watch);
    }
    switch (watch.state) {
      case SYNCED -> {
        synced.remove(watch);
        syncedBySequence.remove(watch.sequence);
      }
      case LAGGING -> lagging.remove(watch);
      case COMPACTED, CLOSED -> {}
    }
    watch.state = RegisteredWatch.State.CLOSED;
  }

  /// Whether the watch has started, and has exactly its events up to [#published()].
  boolean upToDate(RegisteredWatch watch) {
    return watch.state == RegisteredWatch.State.SYNCED && watch.next <= published + 1;
  }

  /// Notes that the consumer of `stream` has buffer space again.
  void drained(WatchStream stream) {
    if (!stream.lagging.isEmpty()) {
      lagging.resume(stream);
      catchUp();
    }
  }

  /// Reads the next part of the history for lagging watches whose consumers are ready. One read
  /// runs at a time.
  private void catchUp() {
    if (reading || lagging.size() == 0 || store.reloading() || unreadableEra == store.era()) {
      return;
    }
    var group = lagging.group(grace, this::cancelIfCompacted);
    if (group.isEmpty()) {
      return;
    }
    reading = true;
    recent.clear();
    long frozen = store.resolvedRevision();
    long era = store.era();
    var history = grace.history(group, options.catchUpRevisions(), revisionBytes());
    var events = new CatchUpEvents(group);
    env.workers()
        .run(
            Workers.Lane.READ,
            () -> events.read(history),
            env.loop(),
            read -> {
              grace.readEnded();
              feed(group, 0, read, frozen, era);
            });
  }

  /// Limit of the events of one revision. A deletion of a range can have any size.
  private long revisionBytes() {
    return env.memory().limitBytes(MemoryUse.WATCHES) / 2;
  }

  /// The first revision of a group exceeds [#revisionBytes()]. Its watches try it one by one, and
  /// those that fail alone are cancelled.
  private void oversized(List<RegisteredWatch> group) {
    var first = group.getFirst();
    if (group.size() > 1) {
      group.forEach(watch -> watch.alone = true);
    } else if (first.state == RegisteredWatch.State.LAGGING) {
      first.stream.cancel(
          first.id,
          ("%s: the %s of revision %d exceed %d bytes, half of the limit for watches."
                  + " Take a snapshot of the range, and watch from there")
              .formatted(
                  ErrorCode.MEMORY_LIMIT.message(),
                  first.previous ? "previous pairs" : "events",
                  first.next,
                  revisionBytes()));
    }
  }

  /// Sends the events of a read to its group, in steps between other tasks of the loop.
  private void feed(
      List<RegisteredWatch> group, int from, CatchUpEvents read, long frozen, long era) {
    var damage = read.damage();
    if (damage != null) {
      reading = false;
      unreadableEra = era;
      damaged.accept(damage);
      return;
    }
    int to = Math.min(group.size(), from + FED_AT_ONCE);
    // If the content was replaced during the read, the result may have gaps.
    if (era == store.era()
        && from == 0
        && read.through() < Math.min(frozen, group.getFirst().next)) {
      oversized(group);
    } else if (era == store.era()) {
      var sharing = new EventSharing(to - from);
      group.subList(from, to).forEach(watch -> feed(watch, read, frozen, sharing));
      if (to < group.size()) {
        env.loop().post(() -> feed(group, to, read, frozen, era));
        return;
      }
    }
    reading = false;
    grace.releaseIfUnused(lagging, published);
    catchUp();
    answerProgress();
  }

  /// The last revision that the synced watches have.
  long published() {
    return published;
  }

  long revision() {
    return store.readRevision();
  }

  boolean isOrdered() {
    return store.isOrdered();
  }

  long compactRevision() {
    return store.compactRevision();
  }

  long wallMillis() {
    return env.clock().wall().toEpochMilli();
  }

  int maxResponseBytes() {
    return options.maxResponseBytes();
  }

  Timer afterProgressInterval(Runnable task) {
    long nanos = options.progressInterval().toNanos();
    return env.loop()
        .after(options.progressInterval().plusNanos(jitter.nextLong(nanos / 10 + 1)), task);
  }

  /// Sends a watch its events up to revision `through`; false if they cannot be sent now.
  private static boolean sendLive(
      RegisteredWatch watch, long through, List<Event> events, EventSharing sharing) {
    if (!watch.stream.ready()) {
      return false;
    }
    for (var event : events) {
      if (watch.lacksPrevious(event)) {
        return false;
      }
    }
    watch.stream.liveRevision = through;
    watch.stream.send(watch, events.getLast().pair().modRevision(), sharing.seenBy(watch, events));
    return true;
  }

  private void feed(
      RegisteredWatch watch, CatchUpEvents history, long frozen, EventSharing sharing) {
    if (watch.state != RegisteredWatch.State.LAGGING || !watch.stream.ready()) {
      return;
    }
    lagging.remove(watch);
    var events = history.of(watch);
    if (!events.isEmpty()) {
      watch.stream.send(watch, history.through(), sharing.ofSeen(watch, events));
    }
    watch.next = Math.max(watch.next, history.through() + 1);
    boolean all = history.through() == frozen && recent.complete() && sendRecent(watch);
    // The consumer may close the stream when it receives a response.
    if (watch.state == RegisteredWatch.State.LAGGING) {
      if (all) {
        sync(watch);
      } else {
        lag(watch, watch.next);
      }
    }
  }

  /// Sends the revisions published during the history read; false if the watch could not take them
  /// all.
  private boolean sendRecent(RegisteredWatch watch) {
    var revisions = recent.revisions();
    for (int from = 0, to; from < revisions.size(); from = to) {
      to = TouchedWatches.endOfRun(revisions, from);
      var events = new ArrayList<Event>();
      for (var revision : revisions.subList(from, to)) {
        for (var event : revision.number() >= watch.next ? revision.events() : List.<Event>of()) {
          if (watch.span.contains(event.pair().key()) && watch.passes(event)) {
            events.add(event);
          }
        }
      }
      long through = revisions.get(to - 1).number();
      if (!events.isEmpty() && !sendLive(watch, through, events, new EventSharing(1))) {
        return false;
      }
      watch.next = Math.max(watch.next, through + 1);
    }
    return true;
  }

  private boolean cancelIfCompacted(RegisteredWatch watch) {
    if (!grace.isCompacted(watch)) {
      return false;
    }
    lagging.remove(watch);
    previousPairs.remove(watch);
    watch.state = RegisteredWatch.State.COMPACTED;
    env.reached("watch/compacted");
    watch.stream.compacted(watch, store.compactRevision());
    watch.stream.answerProgress();
    return true;
  }

  private void sync(RegisteredWatch watch) {
    watch.state = RegisteredWatch.State.SYNCED;
    watch.keptUp = false;
    watch.sequence = nextSequence++;
    synced.add(watch);
    syncedBySequence.put(watch.sequence, watch);
    watch.stream.queuePosition(watch);
    if (endReason.get() != null) {
      env.loop().post(this::endIfFinal);
    }
  }

  private void lag(RegisteredWatch watch, long next) {
    watch.state = RegisteredWatch.State.LAGGING;
    watch.next = next;
    watch.sequence = nextSequence++;
    lagging.add(watch);
  }
}
