package io.concordkv.mvcc;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/// The events of a revision that deletes many keys: single events and [DeletedEvents], in order.
/// Only the end of the list changes.
public final class EventParts extends AbstractList<Event> {
  private final List<List<Event>> parts = new ArrayList<>();

  /// The position of the first event of each part.
  private final List<Integer> starts = new ArrayList<>();

  /// The number of events in all parts.
  private int size;

  /// Returns `events` if it has parts, otherwise a copy with parts.
  public static EventParts of(List<Event> events) {
    if (events instanceof EventParts parts) {
      return parts;
    }
    var parts = new EventParts();
    if (!events.isEmpty()) {
      parts.append(new ArrayList<>(events));
    }
    return parts;
  }

  /// The parts in order; each is [DeletedEvents] or a list of single events.
  public List<List<Event>> parts() {
    return parts;
  }

  public void append(DeletedEvents events) {
    append((List<Event>) events);
  }

  private void append(List<Event> part) {
    starts.add(size);
    parts.add(part);
    size += part.size();
  }

  @Override
  public boolean add(Event event) {
    if (parts.isEmpty() || parts.getLast() instanceof DeletedEvents) {
      append(new ArrayList<>());
    }
    parts.getLast().add(event);
    size++;
    return true;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Event get(int at) {
    int part = parts.size() - 1;
    while (starts.get(part) > at) {
      part--;
    }
    return parts.get(part).get(at - starts.get(part));
  }
}
