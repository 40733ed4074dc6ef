package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Filters, sorts and limits the result of a range query by the rules of etcd.
///
/// The limit applies to the fetch unless the query has a sort order or a filter. With a sort target
/// but no order, etcd fetches the first keys (one more than the limit) and sorts only those. This
/// class does the same.
final class RangeArrangement {
  static final long ALL = Long.MAX_VALUE;

  private RangeArrangement() {}

  /// The error of a `query` that cannot be served at revision `current`, or null if it can.
  static @Nullable ErrorCode wrong(RangeQuery query, long current, long compacted) {
    if (query.revision() > current) {
      return ErrorCode.FUTURE_REVISION;
    }
    return query.revision() > 0 && query.revision() < compacted ? ErrorCode.COMPACTED : null;
  }

  /// The number of pairs to fetch, in key order.
  static long fetches(RangeQuery query) {
    if (query.countOnly()) {
      return 0;
    }
    boolean whole =
        query.limit() <= 0
            || query.limit() == Long.MAX_VALUE
            || query.order() == RangeQuery.SortOrder.DESCEND
            || (query.order() == RangeQuery.SortOrder.ASCEND
                && query.target() != RangeQuery.SortTarget.KEY)
            || query.filters();
    return whole ? ALL : query.limit() + 1;
  }

  /// Whether the live index can find the pairs of a limited query that sorts or filters all keys.
  static boolean ranksByIndex(RangeQuery query) {
    return query.limit() > 0
        && query.limit() < ALL
        && fetches(query) == ALL
        && query.target() != RangeQuery.SortTarget.VALUE;
  }

  /// The number of pairs that decide the response: one more than its limit, which tells `more`.
  static long keeps(RangeQuery query) {
    return query.countOnly()
        ? 0
        : query.limit() <= 0 || query.limit() == ALL ? ALL : query.limit() + 1;
  }

  /// The most entries that a query visits in an index with `count` keys in its span.
  static long visits(RangeQuery query, long count) {
    return Math.min(count, takesLast(query) ? keeps(query) : fetches(query));
  }

  private static boolean takesLast(RangeQuery query) {
    return ranksByIndex(query) && query.target() == RangeQuery.SortTarget.KEY && !query.filters();
  }

  /// The entries that decide the response to `query`, in key order. For an order by value, these
  /// are all that it compares.
  static List<LiveEntry> select(RangeQuery query, LiveView live) {
    return select(query, live, query.span(), ranksByIndex(query) ? keeps(query) : fetches(query));
  }

  /// Returns at most `limit` of the entries in a part of the range that decide the response to
  /// `query`.
  static List<LiveEntry> select(RangeQuery query, LiveView live, Span part, long limit) {
    if (!ranksByIndex(query) && !query.filters()) {
      return live.entries(part, limit);
    }
    var selection = new Selection(query, limit, null);
    var _ = forEach(query, live, part, limit, selection);
    return selection.entries();
  }

  /// Gives `visit` the candidates for the best `limit` entries of `part`, until it returns false.
  /// Returns the number of all keys there.
  static long forEach(
      RangeQuery query, LiveView live, Span part, long limit, Predicate<LiveEntry> visit) {
    var cursor = live.cursor(takesLast(query) ? live.last(part, limit) : part);
    boolean wanted = true;
    while (wanted && cursor.next()) {
      wanted = visit.test(cursor.entry());
    }
    return live.count(part);
  }

  /// Gets entries in key order, and keeps those that pass the filters and rank first.
  static final class Selection implements Predicate<LiveEntry> {
    private record Ranked(LiveEntry entry, KeyValue pair) {}

    private final RangeQuery query;
    private final long limit;
    private final @Nullable VersionReader versions;
    private final List<LiveEntry> first = new ArrayList<>();

    private long pageBytes;

    /// The best entries so far, or null if the first entries are kept.
    private final @Nullable PriorityQueue<Ranked> best;

    /// @param versions limits the size of the kept pairs, and reads the values for an order by them
    Selection(RangeQuery query, long limit, @Nullable VersionReader versions) {
      this.query = query;
      this.limit = limit;
      this.versions = versions;
      boolean ranks = versions == null ? ranksByIndex(query) : limit < ALL && fetches(query) == ALL;
      best =
          ranks && !isInKeyOrder(query)
              ? new PriorityQueue<>(
                  Comparator.comparing(Ranked::pair, order(query).thenComparing(KeyValue::key))
                      .reversed())
              : null;
    }

    /// Returns whether it needs further entries.
    @Override
    public boolean test(LiveEntry entry) {
      if (limit == 0 || !passes(query, entry.keyOnly())) {
        return limit > 0;
      } else if (best == null) {
        pageBytes += RequestFootprint.bytes(entry, needsValues(query));
        if (query.pageBytes() > 0 && pageBytes > query.pageBytes() && !first.isEmpty()) {
          return false;
        }
        count(entry, 1);
        first.add(entry);
        return first.size() < limit;
      }
      boolean byValue = query.target() == RangeQuery.SortTarget.VALUE;
      best.add(
          new Ranked(
              entry,
              byValue
                  ? entry.pair(Objects.requireNonNull(versions).value(entry))
                  : entry.keyOnly()));
      if (best.size() > limit) {
        count(best.remove().entry, -1);
      }
      count(entry, 1);
      return true;
    }

    /// Candidates count without their values, unless those are in memory.
    private void count(LiveEntry entry, int sign) {
      if (versions != null) {
        versions.count(
            sign * RequestFootprint.bytes(entry, query.target() == RangeQuery.SortTarget.VALUE));
      }
    }

    /// The kept entries in key order. Call it once.
    List<LiveEntry> entries() {
      var kept =
          best == null
              ? first
              : best.stream()
                  .map(Ranked::entry)
                  .sorted(Comparator.comparing(LiveEntry::key))
                  .toList();
      if (versions != null && needsValues(query) && query.target() != RangeQuery.SortTarget.VALUE) {
        kept.forEach(entry -> versions.count(entry.valueBytes()));
      }
      return kept;
    }
  }

  static boolean isInKeyOrder(RangeQuery query) {
    return query.target() == RangeQuery.SortTarget.KEY
        && query.order() != RangeQuery.SortOrder.DESCEND;
  }

  /// Whether the query needs stored versions, not only the index.
  static boolean needsValues(RangeQuery query) {
    return !query.countOnly()
        && (!query.keysOnly() || query.target() == RangeQuery.SortTarget.VALUE);
  }

  static Result.Ranged arrange(
      RangeQuery query, List<KeyValue> fetched, long count, long revision) {
    var pairs = fetched;
    if (query.filters()) {
      pairs = new ArrayList<>();
      for (var pair : fetched) {
        if (passes(query, pair)) {
          pairs.add(pair);
        }
      }
    }
    pairs = sorted(query, pairs);
    boolean more = query.limit() > 0 && pairs.size() > query.limit();
    if (more) {
      pairs = pairs.subList(0, (int) query.limit());
    }
    more |= query.pageBytes() > 0 && !query.countOnly() && count > pairs.size();
    if (query.keysOnly() && needsValues(query)) {
      pairs = pairs.stream().map(RangeArrangement::withoutValue).toList();
    }
    return new Result.Ranged(revision, pairs, more, count);
  }

  private static boolean passes(RangeQuery query, KeyValue pair) {
    return within(pair.modRevision(), query.minModRevision(), query.maxModRevision())
        && within(pair.createRevision(), query.minCreateRevision(), query.maxCreateRevision());
  }

  private static boolean within(long number, long min, long max) {
    return (min == 0 || number >= min) && (max == 0 || number <= max);
  }

  private static List<KeyValue> sorted(RangeQuery query, List<KeyValue> pairs) {
    if (pairs.size() < 2 || isInKeyOrder(query)) {
      return pairs;
    }
    var sorted = new ArrayList<>(pairs);
    sorted.sort(order(query));
    return sorted;
  }

  private static Comparator<KeyValue> order(RangeQuery query) {
    var order = comparator(query.target());
    return query.order() == RangeQuery.SortOrder.DESCEND ? order.reversed() : order;
  }

  private static Comparator<KeyValue> comparator(RangeQuery.SortTarget target) {
    return switch (target) {
      case KEY -> Comparator.comparing(KeyValue::key);
      case VERSION -> Comparator.comparingLong(KeyValue::version);
      case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
      case MOD -> Comparator.comparingLong(KeyValue::modRevision);
      case VALUE -> Comparator.comparing(KeyValue::value);
    };
  }

  private static KeyValue withoutValue(KeyValue pair) {
    return new KeyValue(
        pair.key(),
        pair.createRevision(),
        pair.modRevision(),
        pair.version(),
        pair.lease(),
        Bytes.EMPTY);
  }
}
