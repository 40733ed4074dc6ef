package io.concordkv.sim.order;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The operations of all clients of an ordered keyspace. They must be those of one store that
/// executes them in the order of their revisions, and that order must agree with real time.
///
/// Each write also creates a key of its own, its receipt. So the final state tells which writes
/// took effect, and at which revisions.
final class OrderHistory {
  static final String REAL_TIME = "order.real-time";
  static final String STATE = "order.state";
  static final String ATOMIC = "order.atomic";
  static final String WATCH = "order.watch";

  /// The start of an operation that may be stale.
  static final long STALE = 0;

  private static final long OPEN = Long.MAX_VALUE;

  /// A change of a key.
  ///
  /// @param value is empty for a deletion
  record Change(long revision, Bytes key, Bytes value) {
    static Change of(KeyValue pair) {
      return new Change(pair.modRevision(), pair.key(), pair.value());
    }
  }

  /// A write applies only if `key` was last put at `modRevision`, or is missing if that is 0.
  record Guard(Bytes key, long modRevision) {}

  static final class Write {
    final Bytes receipt;

    /// The new values by key. They are empty for deletions.
    final SortedMap<Bytes, Bytes> values;

    final @Nullable Guard guard;
    private final long start;

    /// The time of the response, or [#OPEN].
    private long end = OPEN;

    /// Whether the response says that it took effect.
    private boolean acknowledged;

    /// The revision in the response, or 0 if it has none.
    private long revision;

    private Write(
        Bytes receipt, SortedMap<Bytes, Bytes> values, @Nullable Guard guard, long start) {
      this.receipt = receipt;
      this.values = values;
      this.guard = guard;
      this.start = start;
    }
  }

  private record Interval(long start, long end, long revision, boolean writes) {}

  private record Read(Predicate<Bytes> keys, long revision, List<Change> found) {}

  private record Watched(Predicate<Bytes> keys, long after, long through, List<Change> events) {}

  private final List<Write> writes = new ArrayList<>();
  private final List<Interval> intervals = new ArrayList<>();
  private final List<Read> reads = new ArrayList<>();
  private final List<Watched> watched = new ArrayList<>();

  /// The effective changes of each key by revision. Only [#judge] fills it.
  private final TreeMap<Bytes, TreeMap<Long, Change>> versions = new TreeMap<>();

  /// The logical time. Each start and end of an operation has its own.
  private long time;

  long now() {
    return ++time;
  }

  int writes() {
    return writes.size();
  }

  Write begin(Bytes receipt, SortedMap<Bytes, Bytes> values, @Nullable Guard guard) {
    writes.add(new Write(receipt, values, guard, now()));
    return writes.getLast();
  }

  /// @param revision that of the response, or 0 if it has none
  void ended(Write write, boolean applied, long revision) {
    write.end = now();
    write.acknowledged = applied;
    write.revision = revision;
  }

  /// A response has had `revision` in its header.
  ///
  /// @param start the time of its request, or [#STALE]
  void header(long start, long revision) {
    intervals.add(new Interval(start, now(), revision, false));
  }

  /// The revision of an earlier response, or 1 if there is none. `age` counts the later responses.
  long earlierRevision(int age) {
    return intervals.isEmpty()
        ? 1
        : intervals.get(Math.max(0, intervals.size() - 1 - age)).revision;
  }

  /// A read has found `pairs` among `keys` at `revision`.
  void read(Predicate<Bytes> keys, long revision, List<KeyValue> pairs) {
    var found = pairs.stream().map(Change::of).sorted(Comparator.comparing(Change::key)).toList();
    reads.add(new Read(keys, revision, found));
  }

  /// A watch of `keys` has claimed to have all events of the revisions above `after` and up to
  /// `through`.
  void watched(Predicate<Bytes> keys, long after, long through, List<Change> events) {
    watched.add(new Watched(keys, after, through, List.copyOf(events)));
  }

  /// Checks all operations.
  ///
  /// @param receipts the revisions of the receipts in the final state
  void judge(Map<Bytes, Long> receipts) {
    var applied = new TreeMap<Long, Write>();
    for (var write : writes) {
      var revision = receipts.get(write.receipt);
      Violation.unless(
          write.end == OPEN || write.acknowledged == (revision != null),
          ATOMIC,
          () ->
              "%s is at revision %s; acknowledged: %s"
                  .formatted(write.receipt, revision, write.acknowledged));
      if (revision != null) {
        Violation.unless(
            applied.put(revision, write) == null
                && (write.revision == 0 || write.revision == revision),
            REAL_TIME,
            () ->
                "%s shares its revision %d, or has reported %d"
                    .formatted(write.receipt, revision, write.revision));
      }
    }
    versions.clear();
    applied.forEach(this::replay);
    judgeTimes(applied);
    reads.forEach(this::judge);
    watched.forEach(this::judge);
  }

  private void replay(long revision, Write write) {
    var guard = write.guard;
    if (guard != null) {
      var found = at(guard.key, revision);
      Violation.unless(
          (found == null ? 0 : found.revision) == guard.modRevision,
          STATE,
          () ->
              "the write at revision %d has required %s, but found %s"
                  .formatted(revision, guard, found));
    }
    write.values.forEach((key, value) -> {
      if (!value.isEmpty() || at(key, revision) != null) {
        versions
            .computeIfAbsent(key, _ -> new TreeMap<>())
            .put(revision, new Change(revision, key, value));
      }
    });
  }

  /// The last put of `key` up to `revision`, or null if the key did not exist then.
  private @Nullable Change at(Bytes key, long revision) {
    var entry = versions.getOrDefault(key, new TreeMap<>()).floorEntry(revision);
    return entry == null || entry.getValue().value.isEmpty() ? null : entry.getValue();
  }

  private void judgeTimes(Map<Long, Write> applied) {
    var all = new ArrayList<>(intervals);
    applied.forEach(
        (revision, write) -> all.add(new Interval(write.start, write.end, revision, true)));
    all.sort(Comparator.comparingLong(Interval::end));
    var highestByEnd = new TreeMap<Long, Long>(Map.of(0L, 0L));
    all.forEach(each ->
        highestByEnd.put(each.end, Math.max(each.revision, highestByEnd.lastEntry().getValue())));
    for (var each : all) {
      long before = highestByEnd.floorEntry(each.start).getValue();
      Violation.unless(
          each.writes ? each.revision > before : each.revision >= before,
          REAL_TIME,
          () -> "%s has started after a response with the revision %d".formatted(each, before));
    }
  }

  private void judge(Read read) {
    var expected = new ArrayList<Change>();
    for (var key : versions.keySet()) {
      var change = read.keys.test(key) ? at(key, read.revision) : null;
      if (change != null) {
        expected.add(change);
      }
    }
    Violation.unless(
        read.found.equals(expected),
        STATE,
        () ->
            "a read at revision %d has found %s instead of %s"
                .formatted(read.revision, read.found, expected));
  }

  private void judge(Watched watch) {
    var order = Comparator.comparingLong(Change::revision).thenComparing(Change::key);
    var expected =
        versions.entrySet().stream()
            .filter(key -> watch.keys.test(key.getKey()))
            .flatMap(key ->
                key.getValue().subMap(watch.after, false, watch.through, true).values().stream())
            .sorted(order)
            .toList();
    Violation.unless(
        watch.events.stream().sorted(order).toList().equals(expected),
        WATCH,
        () ->
            "the revisions above %d and up to %d had %s, but a watch got %s"
                .formatted(watch.after, watch.through, expected, watch.events));
  }
}
