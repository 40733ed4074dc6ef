package io.concordkv.client.internal.watch;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import org.jspecify.annotations.Nullable;

/// The position of a watch, exact to the event. One revision can have many events, and a connection
/// can break between two messages of a revision.
public final class WatchPosition {
  /// The first revision that is not completely delivered; 0 until the server has reported the
  /// start.
  private long revision;

  /// Number of delivered events of that revision.
  private int told;

  /// Number of events that a new connection repeats.
  private int repeated;

  /// @param revision the start of the watch, or 0 for the next change
  public WatchPosition(long revision) {
    this.revision = revision;
  }

  public long revision() {
    return revision;
  }

  /// Whether the next revision is known.
  public boolean known() {
    return revision != 0;
  }

  /// Returns the request that continues the watch on a new connection.
  public WatchCreateRequest resume(WatchCreateRequest request) {
    repeated = told;
    return request.toBuilder().setStartRevision(revision).build();
  }

  /// Advances by `message`. Returns its new part, or null if it has none.
  public @Nullable WatchResponse advance(WatchResponse message) {
    long current = message.getHeader().getRevision();
    if (message.getCreated()) {
      revision = revision == 0 ? current + 1 : revision;
      return null;
    }
    if (message.getEventsCount() == 0) {
      if (current >= revision) {
        reach(current + 1, 0);
      }
      return message;
    }
    var fresh = withoutRepeated(message);
    if (!message.getFragment()) {
      reach(Math.max(revision, last(message) + 1), 0);
    } else if (fresh != null) {
      count(fresh);
    }
    return fresh;
  }

  private @Nullable WatchResponse withoutRepeated(WatchResponse message) {
    int skipped = 0;
    while (repeated > 0
        && skipped < message.getEventsCount()
        && message.getEvents(skipped).getKv().getModRevision() == revision) {
      skipped++;
      repeated--;
    }
    if (skipped < message.getEventsCount()) {
      repeated = 0;
    }
    if (skipped == 0) {
      return message;
    }
    if (skipped == message.getEventsCount()) {
      return null;
    }
    var events = message.getEventsList();
    return message.toBuilder()
        .clearEvents()
        .addAllEvents(events.subList(skipped, events.size()))
        .build();
  }

  /// Counts the events of the last revision in `message`: its other events may follow.
  private void count(WatchResponse message) {
    long last = last(message);
    int events = 0;
    for (int i = message.getEventsCount() - 1;
        i >= 0 && message.getEvents(i).getKv().getModRevision() == last;
        i--) {
      events++;
    }
    reach(last, last == revision ? told + events : events);
  }

  private void reach(long newRevision, int events) {
    revision = newRevision;
    told = events;
  }

  private static long last(WatchResponse message) {
    return message.getEvents(message.getEventsCount() - 1).getKv().getModRevision();
  }
}
