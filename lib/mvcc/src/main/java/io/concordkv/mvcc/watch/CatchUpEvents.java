package io.concordkv.mvcc.watch;

import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.store.HistoryPage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The events of a part of the history for each of some lagging watches. Created on the loop; then
/// a worker calls [#read], since a revision may have a million events.
final class CatchUpEvents {
  private record Wanted(long next, List<Event> events) {}

  private final WatchIndex index = new WatchIndex();
  private final LinkedHashMap<RegisteredWatch, Wanted> watches = new LinkedHashMap<>();

  /// The last revision whose events were read completely.
  private long through;

  /// The damage that ended the read, or null.
  private @Nullable CorruptionError damage;

  CatchUpEvents(List<RegisteredWatch> group) {
    for (var watch : group) {
      index.add(watch);
      watches.put(watch, new Wanted(watch.next, new ArrayList<>()));
    }
  }

  /// Reads and divides a part of the history.
  CatchUpEvents read(Supplier<HistoryPage> part) {
    try {
      return divide(part.get());
    } catch (CorruptionError met) {
      damage = met;
      return this;
    }
  }

  /// The damage that the read met; null if there was none.
  @Nullable CorruptionError damage() {
    return damage;
  }

  private CatchUpEvents divide(HistoryPage history) {
    through = history.through();
    var found = new ArrayList<RegisteredWatch>();
    for (var revision : history.revisions()) {
      for (var event : revision.events()) {
        found.clear();
        index.find(event.pair().key(), found);
        for (var watch : found) {
          var wanted = wanted(watch);
          if (revision.number() >= wanted.next && watch.passes(event)) {
            wanted.events.add(watch.seen(event));
          }
        }
      }
    }
    return this;
  }

  /// The last revision of the part.
  long through() {
    return through;
  }

  List<Event> of(RegisteredWatch watch) {
    return wanted(watch).events;
  }

  private Wanted wanted(RegisteredWatch watch) {
    return Objects.requireNonNull(watches.get(watch), "the watch is in the group");
  }
}
