package io.concordkv.inspection.load;

import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.EventsResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Set;

/// The last 1,000 events that a member has seen. Any thread may call it.
final class EventRing {
  private static final int MAX_EVENTS = 1000;

  /// Equal reports of different members within this time are one event.
  private static final long SAME_MILLIS = 15_000;

  private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>();

  synchronized void add(ClusterEvent event) {
    if (events.size() == MAX_EVENTS) {
      events.removeFirst();
    }
    events.addLast(event);
  }

  /// The part of this member. It begins earlier than asked, so that [#ofCluster] recognizes late
  /// reports of an earlier event.
  synchronized EventsResponse read(EventsRequest request) {
    var answer = EventsResponse.newBuilder();
    events.stream()
        .filter(event -> event.getTimeMillis() + SAME_MILLIS > request.getAfterMillis())
        .forEach(answer::addEvents);
    return answer.build();
  }

  private record Sighting(long timeMillis, Set<Long> observers) {}

  /// Joins the parts of the members.
  static EventsResponse.Builder ofCluster(EventsRequest request, Collection<EventsResponse> parts) {
    var reports =
        parts.stream()
            .flatMap(part -> part.getEventsList().stream())
            .sorted(Comparator.comparingLong(ClusterEvent::getTimeMillis))
            .toList();
    var latest = new HashMap<ClusterEvent, Sighting>();
    var events = new ArrayList<ClusterEvent>();
    for (var report : reports) {
      var subject = report.toBuilder().clearTimeMillis().clearObserver().build();
      var seen = latest.get(subject);
      if (seen == null
          || report.getTimeMillis() - seen.timeMillis() > SAME_MILLIS
          || !seen.observers().add(report.getObserver())) {
        var observers = new HashSet<>(Set.of(report.getObserver()));
        latest.put(subject, new Sighting(report.getTimeMillis(), observers));
        events.add(report);
      }
    }
    int limit = request.getLimit() <= 0 ? MAX_EVENTS : Math.min(request.getLimit(), MAX_EVENTS);
    var answer = EventsResponse.newBuilder();
    events.reversed().stream()
        .filter(event -> event.getTimeMillis() > request.getAfterMillis())
        .limit(limit)
        .forEach(answer::addEvents);
    return answer;
  }
}
