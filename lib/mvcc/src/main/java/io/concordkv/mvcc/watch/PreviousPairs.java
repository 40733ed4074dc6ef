package io.concordkv.mvcc.watch;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.store.MvccStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Gives events their previous pairs before the hub sends them, once for all watches. On the loop.
///
/// Revisions wait here, in order, while a worker reads the pairs that are not in memory. If too
/// many wait, or one has too many pairs, they go on without them, and their watches read the
/// history.
final class PreviousPairs {
  private final MvccStore store;
  private final Env env;
  private final WatchOptions options;
  private final Consumer<List<Revision>> next;
  private final WatchIndex watches = new WatchIndex();
  private final List<RegisteredWatch> found = new ArrayList<>();
  private final ArrayDeque<Revision> waiting = new ArrayDeque<>(0);

  /// The number of watches that want previous key-value pairs.
  private int watchCount;

  /// The size of the revisions that wait for a read.
  private long waitingBytes;

  /// Whether a worker is reading. At most one is.
  private boolean reading;

  /// Counts the calls of [#flush], after which a running read is of no use.
  private long flushes;

  PreviousPairs(MvccStore store, Env env, WatchOptions options, Consumer<List<Revision>> next) {
    this.store = store;
    this.env = env;
    this.options = options;
    this.next = next;
  }

  void add(RegisteredWatch watch) {
    if (watch.previous) {
      watches.add(watch);
      store.offerPrevious(++watchCount > 0);
    }
  }

  void remove(RegisteredWatch watch) {
    if (watch.previous) {
      watches.remove(watch);
      store.offerPrevious(--watchCount > 0);
    }
  }

  void publish(List<Revision> revisions) {
    if (watchCount == 0 && waiting.isEmpty()) {
      next.accept(revisions);
      return;
    }
    for (var revision : revisions) {
      waiting.add(revision);
      waitingBytes += bytes(revision);
    }
    if (waitingBytes
        > Math.min(options.recentBytes(), env.memory().guaranteedBytes(MemoryUse.WATCHES))) {
      flush();
    } else if (!reading) {
      proceed();
    }
  }

  private long bytes(Revision revision) {
    return revision.events().size() > options.catchUpRevisions()
        ? options.recentBytes() + 1
        : RecentRevisions.bytes(revision);
  }

  /// Passes all revisions on as they are.
  void flush() {
    var all = List.copyOf(waiting);
    waiting.clear();
    waitingBytes = 0;
    flushes++;
    next.accept(all);
  }

  /// Takes the first waiting revision.
  private Revision take() {
    var first = waiting.remove();
    waitingBytes -= bytes(first);
    return first;
  }

  private void proceed() {
    var complete = new ArrayList<Revision>();
    while (!waiting.isEmpty() && !lacksPairs(waiting.getFirst())) {
      complete.add(take());
    }
    next.accept(complete);
    var wanted =
        waiting.stream().flatMap(each -> each.events().stream()).filter(this::isWanted).toList();
    if (wanted.isEmpty()) {
      // The revisions just sent may have filled the buffers of the watches that wanted pairs.
      if (!waiting.isEmpty()) {
        proceed();
      }
      return;
    }
    var read = store.withPrevious(wanted);
    long flushed = flushes;
    reading = true;
    env.workers()
        .run(
            Workers.Lane.READ,
            () -> unlessDamaged(read),
            env.loop(),
            events -> {
              if (flushed == flushes) {
                complete(
                    new ArrayDeque<>(events),
                    events.size() < wanted.size()
                        ? wanted.get(events.size()).pair().modRevision() - 1
                        : wanted.getLast().pair().modRevision());
              }
              reading = false;
              proceed();
            });
  }

  /// The watches then meet the damage in the history, and report it.
  private static List<Event> unlessDamaged(Supplier<List<Event>> read) {
    try {
      return read.get();
    } catch (CorruptionError _) {
      return List.of();
    }
  }

  /// Passes on the first revision, and all up to `through`, with the events that were read.
  private void complete(ArrayDeque<Event> read, long through) {
    var complete = new ArrayList<Revision>();
    do {
      var revision = take();
      var events = new ArrayList<>(revision.events());
      events.replaceAll(event ->
          !read.isEmpty() && read.getFirst().pair().equals(event.pair()) ? read.remove() : event);
      complete.add(new Revision(revision.number(), events));
    } while (!waiting.isEmpty() && waiting.getFirst().number() <= through);
    next.accept(complete);
  }

  private boolean lacksPairs(Revision revision) {
    for (var event : revision.events()) {
      if (isWanted(event)) {
        return true;
      }
    }
    return false;
  }

  private boolean isWanted(Event event) {
    if (!RegisteredWatch.isIncomplete(event)
        || store.reloading()
        || event.pair().modRevision() <= store.compactRevision()) {
      return false;
    }
    found.clear();
    watches.find(event.pair().key(), found);
    return found.stream().anyMatch(watch -> watch.passes(event) && watch.stream.ready());
  }
}
