package io.concordkv.mvcc.watch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The watches that need events from the history, and the order in which they get them.
final class LaggingWatches {
  /// The number of watches of a single key that count as one watch of a range in a step. A worker
  /// compares each change with all ranges, but finds keys by their hash.
  private static final int KEYS_OF_A_RANGE = 64;

  private final WatchOptions options;

  /// A watch that was served goes to the end.
  private final TreeMap<Long, RegisteredWatch> bySequence = new TreeMap<>();

  /// Their streams, except for full ones. The one that was served last is the last.
  private final LinkedHashSet<WatchStream> behind = new LinkedHashSet<>();

  LaggingWatches(WatchOptions options) {
    this.options = options;
  }

  int size() {
    return bySequence.size();
  }

  List<RegisteredWatch> all() {
    return List.copyOf(bySequence.values());
  }

  void add(RegisteredWatch watch) {
    bySequence.put(watch.sequence, watch);
    watch.stream.lagging.put(watch.sequence, watch);
    resume(watch.stream);
  }

  void remove(RegisteredWatch watch) {
    bySequence.remove(watch.sequence);
    watch.stream.lagging.remove(watch.sequence);
  }

  /// Lets the lagging watches of a stream be served again.
  void resume(WatchStream stream) {
    behind.add(stream);
  }

  /// The next lagging watches in the queue that need about the same part of the history.
  ///
  /// @param compacted gets those on the way that need compacted revisions
  List<RegisteredWatch> group(CompactionGrace grace, Consumer<RegisteredWatch> compacted) {
    var group = new ArrayList<RegisteredWatch>();
    var tooLate = new ArrayList<RegisteredWatch>();
    var served = new ArrayList<WatchStream>();
    int room = options.catchUpWatches() * KEYS_OF_A_RANGE;
    for (var streams = behind.iterator(); room > 0 && streams.hasNext(); ) {
      var stream = streams.next();
      if (!stream.ready() || stream.lagging.isEmpty()) {
        streams.remove();
        continue;
      }
      served.add(stream);
      for (var watch : stream.lagging.values()) {
        if (room <= 0) {
          break;
        }
        if (grace.isCompacted(watch)) {
          tooLate.add(watch);
          continue;
        }
        if (watch.alone && group.isEmpty()) {
          watch.alone = false;
          group.add(watch);
          room = 0;
          break;
        } else if (watch.alone) {
          continue;
        }
        long from = group.isEmpty() ? watch.next : group.getFirst().next;
        if (watch.next >= from && watch.next - from < options.catchUpRevisions()) {
          group.add(watch);
          room -= watch.span.single() ? 1 : KEYS_OF_A_RANGE;
        }
      }
    }
    served.forEach(behind::addLast);
    tooLate.forEach(compacted);
    return group;
  }
}
