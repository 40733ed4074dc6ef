package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Revision;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A part of the change history, oldest revision first.
///
/// @param revisions the revisions with at least one requested event
/// @param through the last revision that was scanned; no event up to it is missing
public record HistoryPage(List<Revision> revisions, long through) {
  public HistoryPage {
    revisions = List.copyOf(revisions);
  }

  /// Overhead of an event in addition to its keys and values.
  private static final long PAIR_BYTES = 100;

  /// @param from the first revision to scan
  /// @param limit the maximum number of revisions to scan
  /// @param maxBytes limit of keys and values; the revision that reaches it is the last one
  /// @param wanted selects the keys
  /// @param previous whether events include the pair before the change
  /// @param maxRevisionBytes the page ends before a revision whose events exceed it
  record Request(
      long from,
      int limit,
      long maxBytes,
      Predicate<Bytes> wanted,
      boolean previous,
      long maxRevisionBytes) {}

  /// The change history as it was before the latest compaction. It holds a view of the engine, so
  /// close it soon, and only after its reads.
  public static final class Retained implements AutoCloseable {
    private final MvccStore store;
    private final View view;
    private final long era;
    private final long oldest;
    private final long revision;

    private Retained(MvccStore store) {
      this.store = store;
      view = store.engine.view();
      era = store.era;
      oldest = store.keyspace.previousCompactRevision;
      revision = store.resolvedRevision();
    }

    /// Null unless `store` has applied its last compaction, and no step of the purge. On the loop.
    public static @Nullable Retained of(MvccStore store) {
      return store.purge.hasAllRows() && !store.reloading() ? new Retained(store) : null;
    }

    /// Whether a read can start at `from`. On the loop.
    public boolean contains(long from) {
      return era == store.era && from >= oldest && from <= revision;
    }

    /// Returns the reading of the changes from revision `from` on, for [MvccStore#history(long,
    /// int, Predicate, boolean, long)].
    public Supplier<HistoryPage> history(
        long from, int limit, Predicate<Bytes> wanted, boolean previous, long revisionBytes) {
      var request =
          new Request(from, limit, store.options.historyBytes(), wanted, previous, revisionBytes);
      return () -> read(view, store.format, request, revision, oldest);
    }

    @Override
    public void close() {
      view.close();
    }
  }

  static HistoryPage read(
      View view, KeyspaceFormat format, Request request, long revision, long compactRevision) {
    var versions = new VersionReader(view, format);
    var revisions = new ArrayList<Revision>();
    var events = new ArrayList<Event>();
    long current = 0;
    long bytes = 0;
    int looked = 0;
    try (var cursor = view.scan(format.historyFrom(request.from), Order.ASCENDING)) {
      while (cursor.next()) {
        var at = format.readHistoryKey(cursor.key());
        if (at.main() > revision) {
          break;
        }
        if (at.main() != current) {
          if (!events.isEmpty()) {
            revisions.add(new Revision(current, events));
            events.clear();
          }
          if (looked == request.limit || bytes >= request.maxBytes) {
            return new HistoryPage(revisions, at.main() - 1);
          }
          looked++;
          current = at.main();
        }
        var key = cursor.value();
        if (request.wanted.test(key)) {
          boolean previous = request.previous && at.main() - 1 >= compactRevision;
          var event = event(view, format, key.detached(), at, previous ? versions : null);
          bytes += bytes(event.pair()) + (event.previous() == null ? 0 : bytes(event.previous()));
          if (bytes > request.maxBytes + request.maxRevisionBytes) {
            return new HistoryPage(revisions, current - 1);
          }
          events.add(event);
        }
      }
    }
    if (!events.isEmpty()) {
      revisions.add(new Revision(current, events));
    }
    return new HistoryPage(revisions, revision);
  }

  /// Returns the first `events` with their previous pairs, until those reach `maxBytes`. The
  /// revision before each must be readable. Closes the view.
  static List<Event> previous(VersionReader versions, List<Event> events, long maxBytes) {
    var complete = new ArrayList<Event>();
    try (versions.view) {
      for (long bytes = 0; complete.size() < events.size() && bytes < maxBytes; ) {
        var event = events.get(complete.size());
        var previous = versions.at(event.pair().key(), event.pair().modRevision() - 1);
        complete.add(new Event(event.kind(), event.pair(), previous));
        bytes += previous == null ? 0 : bytes(previous);
      }
    }
    return complete;
  }

  private static long bytes(KeyValue pair) {
    return PAIR_BYTES + pair.key().length() + pair.value().length();
  }

  private static Event event(
      View view,
      KeyspaceFormat format,
      Bytes key,
      KeyspaceFormat.HistoryKey at,
      @Nullable VersionReader previous) {
    var stored = view.get(format.dataKey(key, at.main(), at.sub()));
    if (stored == null) {
      throw new CorruptionError(
          "the history has key "
              + key
              + " at revision "
              + at.main()
              + ", but the data table does not");
    }
    var version = format.readVersion(stored.detached());
    // A put that creates the key has no previous pair, even if the same commit deleted the key
    // before.
    boolean made = !version.tombstone() && version.createRevision() == at.main();
    return new Event(
        version.tombstone() ? Event.Kind.DELETE : Event.Kind.PUT,
        version.pair(key, at.main()),
        previous == null || made ? null : previous.at(key, at.main() - 1));
  }
}
