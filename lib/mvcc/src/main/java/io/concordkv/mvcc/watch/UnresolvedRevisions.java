package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Sorts the revisions of an ordered store for its watches. A revision waits here while a pending
/// write can still get a lower one.
///
/// The buffer is bounded. After an overflow, and after a start, the events of the unresolved
/// revisions are only in the history.
final class UnresolvedRevisions {
  private final long maxBytes;
  private final TreeMap<Long, Revision> waiting = new TreeMap<>();

  /// The estimated size of `waiting`.
  private long bytes;

  /// The resolved revision of the last call.
  private long released;

  /// The buffer lacks the events up to this revision.
  private long missingThrough;

  UnresolvedRevisions(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Forgets all events of a store that has applied `applied`. The watches read them from the
  /// history.
  void reset(long resolved, long applied) {
    waiting.clear();
    bytes = 0;
    released = resolved;
    missingThrough = applied;
  }

  /// Adds the revisions of a batch, and returns those that have become final, in order. The last
  /// one is `resolved`, even without events. Returns null if only the history has all of them.
  ///
  /// @param applied the highest revision of the store
  @Nullable List<Revision> release(List<Revision> written, long resolved, long applied) {
    boolean complete = released >= missingThrough;
    if (waiting.isEmpty() && complete && applied <= resolved) {
      return through(resolved, written);
    }
    for (var revision : written) {
      if (revision.number() > missingThrough) {
        waiting.put(revision.number(), revision);
        bytes += RecentRevisions.bytes(revision, maxBytes);
      }
    }
    var ready = new ArrayList<Revision>();
    while (!waiting.isEmpty() && waiting.firstKey() <= resolved) {
      ready.add(waiting.pollFirstEntry().getValue());
      bytes -= RecentRevisions.bytes(ready.getLast(), maxBytes);
    }
    var result = through(resolved, ready);
    if (bytes > maxBytes) {
      reset(resolved, applied);
    }
    return complete || result.isEmpty() ? result : null;
  }

  private List<Revision> through(long resolved, List<Revision> ready) {
    long last = ready.isEmpty() ? released : ready.getLast().number();
    released = resolved;
    if (last == resolved) {
      return ready;
    }
    var all = new ArrayList<>(ready);
    all.add(new Revision(resolved, List.of()));
    return all;
  }
}
