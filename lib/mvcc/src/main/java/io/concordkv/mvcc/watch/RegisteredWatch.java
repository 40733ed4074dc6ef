package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;

/// One watch of a stream.
final class RegisteredWatch {
  enum State {
    /// All published events of the watch were sent, or precede its start.
    SYNCED,
    /// The watch needs events from the history, from `next` on.
    LAGGING,
    /// Cancelled by a compaction; its id stays reserved.
    COMPACTED,
    CLOSED
  }

  final WatchStream stream;
  final long id;
  final Span span;
  final boolean previous;
  final boolean progressNotify;
  final boolean fragment;
  private final boolean noPut;
  private final boolean noDelete;

  final long startedMillis;

  /// The number of events that this watch has got.
  long eventsSent;

  /// Whether the watch is synced, lagging or closed.
  State state = State.CLOSED;

  /// The next revision to send. Earlier ones are never sent.
  long next;

  /// The lowest revision from which a client would resume the watch after its responses so far.
  long resumeRevision;

  /// Whether a compaction has made a progress notification due.
  boolean positionDue;

  /// The position in the queue of lagging watches.
  long sequence;

  /// Whether its next read of the history is for this watch only.
  boolean alone;

  /// Whether events were sent since the last progress interval.
  boolean fed;

  /// Whether the revision that is being published has too many events of the watch to send them
  /// live.
  boolean overrun;

  /// Whether it lags for another reason than a slow client. See [CompactionGrace].
  boolean keptUp;

  /// The watch's events in the revisions that are being published.
  List<Event> pending = new ArrayList<>(1);

  RegisteredWatch(
      WatchStream stream, long id, Span span, WatchRequest request, long startedMillis) {
    this.startedMillis = startedMillis;
    this.stream = stream;
    this.id = id;
    this.span = span;
    previous = request.previous();
    progressNotify = request.progressNotify();
    fragment = request.fragment();
    noPut = request.noPut();
    noDelete = request.noDelete();
  }

  /// An idle watch must not keep a large array.
  void clearPending() {
    if (pending.size() > 1) {
      pending = new ArrayList<>(1);
    } else {
      pending.clear();
    }
  }

  boolean passes(Event event) {
    return switch (event.kind()) {
      case PUT -> !noPut;
      case DELETE -> !noDelete;
    };
  }

  /// The event as requested: without the previous pair unless the watch asked for it.
  Event seen(Event event) {
    return previous || event.previous() == null
        ? event
        : new Event(event.kind(), event.pair(), null);
  }

  /// Whether the previous pair has to be read before the event can be sent.
  boolean lacksPrevious(Event event) {
    return previous && isIncomplete(event);
  }

  /// Whether `event` has changed an existing key, and lacks its previous pair.
  static boolean isIncomplete(Event event) {
    return event.previous() == null && event.pair().createRevision() != event.pair().modRevision();
  }
}
