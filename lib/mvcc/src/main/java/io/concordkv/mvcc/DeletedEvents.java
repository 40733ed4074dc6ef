package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/// The events of a deletion of many keys, in the order of the keys. Each event is created when it
/// is read.
public final class DeletedEvents extends AbstractList<Event> implements RandomAccess {
  private final SortedKeys keys;
  private final int from;
  private final int to;
  private final long revision;
  private final @Nullable List<KeyValue> previous;

  /// @param previous the deleted pairs; null if they were not read
  public DeletedEvents(SortedKeys keys, long revision, @Nullable List<KeyValue> previous) {
    this(keys, 0, keys.size(), revision, previous);
  }

  private DeletedEvents(
      SortedKeys keys, int from, int to, long revision, @Nullable List<KeyValue> previous) {
    this.keys = keys;
    this.from = from;
    this.to = to;
    this.revision = revision;
    this.previous = previous;
  }

  @Override
  public int size() {
    return to - from;
  }

  @Override
  public Event get(int at) {
    int place = from + at;
    var gone = new KeyValue(keys.get(place), 0, revision, 0, 0, Bytes.EMPTY);
    var pair = previous == null ? null : previous.get(place);
    // The previous pair of an event is that before its revision.
    return new Event(
        Event.Kind.DELETE, gone, pair == null || pair.modRevision() == revision ? null : pair);
  }

  /// The events of the keys in `span`.
  public DeletedEvents within(Span span) {
    if (span.isEmpty()) {
      return new DeletedEvents(keys, from, from, revision, previous);
    }
    var upper = span.upper();
    int first = Math.clamp(keys.ceiling(span.key()), from, to);
    int behind = upper == null ? to : Math.clamp(keys.ceiling(upper), first, to);
    return new DeletedEvents(keys, first, behind, revision, previous);
  }
}
