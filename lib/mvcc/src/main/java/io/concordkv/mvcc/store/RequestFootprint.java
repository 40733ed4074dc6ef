package io.concordkv.mvcc.store;

import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.index.PairsSize;
import java.util.List;

/// The estimated cost of a request in the current state of the store. It is computed from the live
/// index alone, in time that grows with the number of operations, not with the number of keys. Only
/// a change with a limited read that sorts or filters visits the keys of that range.
///
/// For a guarded commit both branches are estimated and the larger one counts.
///
/// @param answerBytes memory for the response, on the member that responds
/// @param changeBytes memory on every member for the values to read and the keys to delete when the
///   change is applied
/// @param keys the number of keys to visit one by one: to compare them, to return them from a
///   change, or to read them at an old revision
public record RequestFootprint(long answerBytes, long changeBytes, long keys) {
  /// The cost of a request that reads nothing and changes at most one key.
  public static final RequestFootprint NONE = new RequestFootprint(0, 0, 0);

  /// Overhead of a pair in a response, in addition to its key and value.
  static final int PAIR_BYTES = 256;

  /// Memory of a deleted key until it is written: its event and two rows.
  private static final int DELETION_BYTES = 512;

  /// The upper limit of every sum, to avoid overflow.
  private static final long MOST = 1L << 60;

  private RequestFootprint plus(RequestFootprint other) {
    return new RequestFootprint(
        Math.min(MOST, answerBytes + other.answerBytes),
        Math.min(MOST, changeBytes + other.changeBytes),
        Math.min(MOST, keys + other.keys));
  }

  private RequestFootprint or(RequestFootprint other) {
    return new RequestFootprint(
        Math.max(answerBytes, other.answerBytes),
        Math.max(changeBytes, other.changeBytes),
        Math.max(keys, other.keys));
  }

  /// The memory of a pair in a response.
  static long bytes(LiveEntry entry, boolean value) {
    return (long) PAIR_BYTES + entry.key().length() + (value ? entry.valueBytes() : 0);
  }

  static long bytes(List<KeyValue> pairs) {
    return pairs.stream()
        .mapToLong(pair -> (long) PAIR_BYTES + pair.key().length() + pair.value().length())
        .sum();
  }

  static RequestFootprint of(RangeQuery query, LiveView live) {
    return new Weigher(live).range(query);
  }

  static RequestFootprint of(Mutation mutation, LiveView live) {
    return switch (mutation) {
      case Operation.Put put ->
          put.previous() || put.ignoreValue() ? new Weigher(live).put(put) : NONE;
      case Operation.DeleteRange delete -> new Weigher(live).delete(delete);
      case Operation.GuardedCommit commit -> new Weigher(live).outermost(commit);
      // A lease must be able to end, whatever the number of its keys.
      case Mutation.RevokeLease _, Mutation.GrantLease _, Mutation.Compact _ -> NONE;
    };
  }

  private static final class Weigher {
    /// Limit of steps in the search for the pairs that the reads of a mutation return.
    private static final int MOST_STEPS = 1_000_000;

    /// The number of pairs that are expected to pass a filter.
    private static final int FILTERED_PAIRS = 16;

    private final LiveView live;

    private final EarlierWrites earlier = new EarlierWrites();
    private boolean changes;
    private long steps;

    Weigher(LiveView live) {
      this.live = live;
    }

    RequestFootprint range(RangeQuery query) {
      boolean past = query.revision() > 0;
      // A read at an old revision may visit every key.
      long keys = past ? live.count(query.span()) : 0;
      if (query.countOnly()) {
        return new RequestFootprint(0, 0, keys);
      }
      boolean values = RangeArrangement.needsValues(query);
      long stored;
      if (changes && !past && !query.span().single()) {
        stored = afterWrites(query, values);
        keys = Math.min(live.count(query.span()), RangeArrangement.keeps(query));
      } else {
        // The first pairs stand for the selected ones. A reading checks its size before its values.
        long kept =
            Math.min(
                RangeArrangement.keeps(query),
                query.filters() ? FILTERED_PAIRS : RangeArrangement.ALL);
        stored = bytes(live.extent(query.span(), kept), values);
      }
      if (query.pageBytes() > 0) {
        // The current keys do not tell the size of a page at an old revision.
        long page = past ? query.pageBytes() : Math.min(stored, query.pageBytes());
        stored = Math.max(page, bytes(live.extent(query.span(), 1), values));
      }
      return new RequestFootprint(stored + written(query.span(), values), 0, keys);
    }

    private long afterWrites(RangeQuery query, boolean values) {
      boolean ranked = RangeArrangement.ranksByIndex(query) || query.filters();
      steps +=
          earlier.deletions()
              + (ranked ? RangeArrangement.visits(query, live.count(query.span())) : 0);
      if (steps > MOST_STEPS) {
        return bytes(live.extent(query.span(), RangeArrangement.ALL), values);
      }
      long bytes = 0;
      for (var part : earlier.parts(query, live)) {
        if (ranked) {
          for (var entry : RangeArrangement.select(query, live, part.span(), part.limit())) {
            bytes += RequestFootprint.bytes(entry, values);
          }
        } else {
          bytes += bytes(live.extent(part.span(), part.limit()), values);
        }
      }
      return bytes;
    }

    RequestFootprint outermost(Operation.GuardedCommit commit) {
      changes = mayWrite(commit.success()) || mayWrite(commit.failure());
      return commit(commit);
    }

    private static boolean mayWrite(List<Operation> operations) {
      for (var operation : operations) {
        if (!(operation instanceof Operation.Range)) {
          return true;
        }
      }
      return false;
    }

    RequestFootprint put(Operation.Put put) {

      var before = live.extent(Span.of(put.key()), 1);
      return new RequestFootprint(
          put.previous() ? bytes(before, true) : 0, put.ignoreValue() ? before.valueBytes() : 0, 0);
    }

    RequestFootprint delete(Operation.DeleteRange delete) {
      if (delete.span().single() && !delete.previous()) {
        return NONE;
      }
      var found = live.extent(delete.span(), RangeArrangement.ALL);
      long answer = delete.previous() ? bytes(found, true) + written(delete.span(), true) : 0;
      return new RequestFootprint(answer, found.keys() * DELETION_BYTES + found.keyBytes() * 4, 0);
    }

    RequestFootprint commit(Operation.GuardedCommit commit) {
      var compares = NONE;
      for (var compare : commit.compares()) {
        boolean many = !compare.span().single() && compare.target() != Compare.Target.COUNT;
        if (many || compare.target() == Compare.Target.VALUE) {
          compares = compares.plus(compare(compare));
        }
      }
      return compares.plus(operations(commit.success()).or(operations(commit.failure())));
    }

    private RequestFootprint compare(Compare compare) {
      boolean values = compare.target() == Compare.Target.VALUE;
      var found = live.extent(compare.span(), RangeArrangement.ALL);
      return new RequestFootprint(
          0, values ? found.keys() * PAIR_BYTES + found.valueBytes() : 0, found.keys());
    }

    private RequestFootprint operations(List<Operation> operations) {
      var sum = NONE;
      int branch = earlier.deletions();
      for (var operation : operations) {
        switch (operation) {
          case Operation.Range range -> sum = sum.plus(range(range.query()));
          case Operation.Put put -> {
            earlier.add(put);
            sum = put.previous() || put.ignoreValue() ? sum.plus(put(put)) : sum;
          }
          case Operation.DeleteRange delete -> {
            sum = sum.plus(delete(delete));
            earlier.add(delete);
          }
          case Operation.GuardedCommit commit -> sum = sum.plus(commit(commit));
        }
      }
      earlier.endBranch(branch);
      return sum;
    }

    /// The size that the mutation's own puts can add to a range.
    private long written(Span span, boolean values) {

      long bytes = 0;
      for (var put : earlier.puts(span).entrySet()) {
        if (++steps > MOST_STEPS) {
          return MOST;
        }
        bytes += PAIR_BYTES + put.getKey().length() + (values ? put.getValue() : 0);
      }
      return bytes;
    }

    private static long bytes(PairsSize found, boolean values) {
      return found.keys() * PAIR_BYTES + found.keyBytes() + (values ? found.valueBytes() : 0);
    }
  }
}
