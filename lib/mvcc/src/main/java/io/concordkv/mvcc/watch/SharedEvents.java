package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Event;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An immutable list of events that several watches may get. It keeps its encoding, so that they
/// share that, too. Any thread may read the events.
public final class SharedEvents extends AbstractList<Event> implements RandomAccess {
  private final List<Event> events;

  /// The encoded events, or null until the first watch has needed them.
  private @Nullable Object encoding;

  public SharedEvents(List<Event> events) {
    this.events = List.copyOf(events);
  }

  /// Returns the result of `encoder`, which runs only for the first caller. On the loop.
  public <T> T encoded(Class<T> type, Function<List<Event>, T> encoder) {
    var known = encoding;
    if (!type.isInstance(known)) {
      known = encoder.apply(events);
      encoding = known;
    }
    return type.cast(known);
  }

  @Override
  public Event get(int index) {
    return events.get(index);
  }

  @Override
  public int size() {
    return events.size();
  }
}
