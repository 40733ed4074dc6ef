package io.concordkv.mvcc;

import java.util.List;

/// All changes of one revision, in order.
public record Revision(long number, List<Event> events) {
  public Revision {
    // The events of a large deletion are created when they are read.
    events = events instanceof EventParts ? events : List.copyOf(events);
  }
}
