package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Gives watches with the same events one [SharedEvents]. It serves one delivery, and remembers the
/// latest list with and without previous pairs: watches of one range follow each other.
final class EventSharing {
  /// Longer lists are not compared, since a deletion may have millions of events.
  private static final int MAX_EVENTS = 1000;

  private final boolean shares;

  /// The last events for a watch without previous key-value pairs, or null.
  private @Nullable SharedEvents plain;

  /// The last events for a watch with them, or null.
  private @Nullable SharedEvents withPrevious;

  /// @param watches the number of watches in the delivery
  EventSharing(int watches) {
    shares = watches > 1;
  }

  /// The events as `watch` has requested them. The result does not change with `events`.
  List<Event> seenBy(RegisteredWatch watch, List<Event> events) {
    var latest = watch.previous ? withPrevious : plain;
    if (latest != null && areSame(latest, events, watch.previous)) {
      return latest;
    }
    var seen = new ArrayList<Event>(events.size());
    for (var event : events) {
      seen.add(watch.seen(event));
    }
    if (!shares || seen.size() > MAX_EVENTS) {
      return seen;
    }
    var shared = new SharedEvents(seen);
    withPrevious = watch.previous ? shared : withPrevious;
    plain = watch.previous ? plain : shared;
    return shared;
  }

  /// Returns the events that a worker has prepared for `watch`, as a shared list if possible.
  List<Event> ofSeen(RegisteredWatch watch, List<Event> seen) {
    return shares && seen.size() <= MAX_EVENTS ? seenBy(watch, seen) : seen;
  }

  @SuppressWarnings("ReferenceEquality") // the watches of a delivery get the same objects
  private static boolean areSame(List<Event> shared, List<Event> events, boolean previous) {
    if (shared.size() != events.size()) {
      return false;
    }
    for (int i = 0; i < events.size(); i++) {
      var known = shared.get(i);
      var event = events.get(i);
      if (known.pair() != event.pair() || (previous && known.previous() != event.previous())) {
        return false;
      }
    }
    return true;
  }
}
