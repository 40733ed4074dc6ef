package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/// Selects the branches of a guarded commit. All conditions, nested ones included, see the state
/// before the first change of the commit.
final class BranchSelector {
  private static final LiveEntry MISSING = new LiveEntry(Bytes.EMPTY, 0, 0, 0, 0, 0, 0);

  private BranchSelector() {}

  /// @param nested the choices of the guarded commits in `operations`, in the same order
  record Choice(boolean succeeded, List<Operation> operations, List<Choice> nested) {}

  static Choice choose(Operation.GuardedCommit commit, Predicate<Compare> holds) {
    boolean succeeded = true;
    for (var compare : commit.compares()) {
      succeeded = succeeded && holds.test(compare);
    }
    var operations = succeeded ? commit.success() : commit.failure();
    List<Choice> nested = List.of();
    for (var operation : operations) {
      if (operation instanceof Operation.GuardedCommit inner) {
        nested = nested.isEmpty() ? new ArrayList<>() : nested;
        nested.add(choose(inner, holds));
      }
    }
    return new Choice(succeeded, operations, nested);
  }

  static boolean holds(Compare compare, LiveView live, Function<LiveEntry, Bytes> values) {
    if (compare.target() == Compare.Target.COUNT) {
      return holds(compare, Long.compare(live.count(compare.span()), compare.number()));
    }
    boolean found = false;
    if (compare.span().single()) {
      var entry = live.find(compare.span().key());
      found = entry != null;
      if (entry != null && !holds(compare, entry, values)) {
        return false;
      }
    } else {
      var cursor = live.cursor(compare.span());
      while (cursor.next()) {
        found = true;
        if (!holds(compare, cursor.entry(), values)) {
          return false;
        }
      }
    }
    // A missing key compares as a key whose numbers are all zero. It has no value to compare.
    return found || (compare.target() != Compare.Target.VALUE && holds(compare, MISSING, values));
  }

  private static boolean holds(
      Compare compare, LiveEntry entry, Function<LiveEntry, Bytes> values) {
    int order =
        switch (compare.target()) {
          case VERSION -> Long.compare(entry.version(), compare.number());
          case CREATE -> Long.compare(entry.createRevision(), compare.number());
          case MOD -> Long.compare(entry.main(), compare.number());
          case LEASE -> Long.compare(entry.lease(), compare.number());
          case VALUE -> values.apply(entry).compareTo(compare.value());
          case SUM -> 0;
          case COUNT -> throw new InvariantError("a single key is not counted");
        };
    return holds(compare, order);
  }

  private static boolean holds(Compare compare, int order) {
    return switch (compare.result()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
      case ANY -> true;
    };
  }
}
