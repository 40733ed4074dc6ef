package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.DeletedEvents;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.EventParts;
import io.concordkv.mvcc.Revision;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// Assigns the events of new revisions to the synced watches. On the loop.
final class TouchedWatches {
  /// Limit of the events of several revisions in one response. Clients limit its size, and the
  /// buffer of a stream must hold those of many watches.
  private static final long RUN_BYTES = 32 << 10;

  private final WatchIndex synced;
  private final Collection<RegisteredWatch> all;
  private final int maxLiveEvents;
  private final List<RegisteredWatch> found = new ArrayList<>();
  private final List<RegisteredWatch> touched = new ArrayList<>();

  /// @param all a view of the watches in `synced`, in a fixed order
  /// @param maxLiveEvents a watch with more events of a long deletion is overrun
  TouchedWatches(WatchIndex synced, Collection<RegisteredWatch> all, int maxLiveEvents) {
    this.synced = synced;
    this.all = all;
    this.maxLiveEvents = maxLiveEvents;
  }

  /// The exclusive end of the revisions from index `from` on that may share a response. A large
  /// revision is alone.
  static int endOfRun(List<Revision> revisions, int from) {
    long bytes = 0;
    for (int at = from; at < revisions.size(); at++) {
      var revision = revisions.get(at);
      bytes +=
          revision.events() instanceof EventParts ? RUN_BYTES + 1 : RecentRevisions.bytes(revision);
      if (bytes > RUN_BYTES) {
        return Math.max(at, from + 1);
      }
    }
    return revisions.size();
  }

  /// Returns the watches with events in `run`. The caller clears their events and the list.
  List<RegisteredWatch> find(List<Revision> run) {
    run.forEach(this::touch);
    return touched;
  }

  private void touch(Revision revision) {
    if (!(revision.events() instanceof EventParts events)) {
      revision.events().forEach(event -> touch(event, revision.number()));
      return;
    }
    for (var part : events.parts()) {
      if (part instanceof DeletedEvents deleted && deleted.size() > all.size()) {
        touch(deleted, revision.number());
      } else {
        part.forEach(event -> touch(event, revision.number()));
      }
    }
  }

  /// Adds the events of a long deletion to the watches, with a search for each watch instead of
  /// each event. A watch with many events reads them from the history, with the help of a worker.
  private void touch(DeletedEvents deleted, long revision) {
    for (var watch : all) {
      var events = deleted.within(watch.span);
      if (watch.next <= revision && !events.isEmpty() && watch.passes(events.getFirst())) {
        if (watch.pending.isEmpty() && !watch.overrun) {
          touched.add(watch);
        }
        if (events.size() > maxLiveEvents) {
          watch.overrun = true;
        } else {
          watch.pending.addAll(events);
        }
      }
    }
  }

  private void touch(Event event, long revision) {

    synced.find(event.pair().key(), found);
    for (var watch : found) {
      if (watch.next <= revision && watch.passes(event)) {
        if (watch.pending.isEmpty()) {
          touched.add(watch);
        }
        watch.pending.add(event);
      }
    }
    found.clear();
  }
}
