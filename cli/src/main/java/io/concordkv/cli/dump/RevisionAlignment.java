package io.concordkv.cli.dump;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Infers the revisions of a sequence of changes from the final revision and the history.
///
/// Each change takes the next revision or none. A plain put always makes a revision; for other
/// changes the history shows whether they can have made one. The algorithm tracks all assignments
/// that agree with the history, and reports a revision only where all of them agree.
final class RevisionAlignment {
  /// Limit of possible revisions at one change. Beyond it, earlier changes get no result.
  private static final int MAX_SPREAD = 1024;

  private final List<? extends Mutation> changes;
  private final long revision;
  private final LongFunction<@Nullable List<Event>> history;

  /// @param revision revision after the last of `changes`
  /// @param history the events of a revision, empty if it does not exist; null if the history no
  ///   longer has it
  RevisionAlignment(
      List<? extends Mutation> changes,
      long revision,
      LongFunction<@Nullable List<Event>> history) {
    this.changes = changes;
    this.revision = revision;
    this.history = history;
  }

  /// Returns the revision of each change by its index: 0 if it made none. Changes with an unknown
  /// revision are omitted.
  SortedMap<Integer, Long> solve() {
    var before = new ArrayList<BitSet>(changes.size() + 1);
    var after = new BitSet();
    after.set(0);
    before.add(after);
    int known = changes.size();
    while (known > 0 && before.getLast().cardinality() <= MAX_SPREAD) {
      known--;
      before.add(back(changes.get(known), before.getLast()));
    }
    return forward(known, before.reversed());
  }

  /// Returns the possible distances from the last revision before `change`.
  private BitSet back(Mutation change, BitSet after) {
    var before = new BitSet();
    for (int at = after.nextSetBit(0); at >= 0; at = after.nextSetBit(at + 1)) {
      if (mayTake(change, revision - at)) {
        before.set(at + 1);
      }
      if (mayTakeNone(change)) {
        before.set(at);
      }
    }
    return before;
  }

  private SortedMap<Integer, Long> forward(int from, List<BitSet> possible) {
    var answers = new TreeMap<Integer, Long>();
    var reached = possible.getFirst();
    for (int i = from; i < changes.size(); i++) {
      var change = changes.get(i);
      var left = possible.get(i - from + 1);
      var next = new BitSet();
      var taken = new BitSet();
      boolean none = false;
      for (int at = reached.nextSetBit(0); at >= 0; at = reached.nextSetBit(at + 1)) {
        if (at > 0 && left.get(at - 1) && mayTake(change, revision - at + 1)) {
          next.set(at - 1);
          taken.set(at - 1);
        }
        if (left.get(at) && mayTakeNone(change)) {
          next.set(at);
          none = true;
        }
      }
      if (taken.isEmpty() && none) {
        answers.put(i, 0L);
      } else if (taken.cardinality() == 1 && !none) {
        answers.put(i, revision - taken.nextSetBit(0));
      }
      reached = next;
    }
    return answers;
  }

  private static boolean mayTakeNone(Mutation change) {
    return !(change instanceof Operation.Put put)
        || put.lease() != 0
        || put.ignoreValue()
        || put.ignoreLease();
  }

  private boolean mayTake(Mutation change, long taken) {
    if (taken <= 1) {
      return false;
    }
    var events = history.apply(taken);
    return switch (change) {
      case Operation.Put put ->
          events == null || (events.size() == 1 && makes(put, events.getFirst()));
      case Operation.DeleteRange delete -> events == null || all(events, List.of(delete));
      case Operation.GuardedCommit commit ->
          events == null || all(events, commit.success()) || all(events, commit.failure());
      case Mutation.RevokeLease _ ->
          events == null
              || (!events.isEmpty()
                  && events.stream().allMatch(event -> event.kind() == Event.Kind.DELETE));
      case Mutation.Compact _, Mutation.GrantLease _ -> false;
    };
  }

  private static boolean all(List<Event> events, List<? extends Operation> operations) {
    return !events.isEmpty()
        && events.stream()
            .allMatch(event -> operations.stream().anyMatch(each -> makes(each, event)));
  }

  private static boolean makes(Operation operation, Event event) {
    return switch (operation) {
      case Operation.Put put -> makes(put, event);
      case Operation.DeleteRange delete ->
          event.kind() == Event.Kind.DELETE && delete.span().contains(event.pair().key());
      case Operation.GuardedCommit inner ->
          inner.success().stream().anyMatch(each -> makes(each, event))
              || inner.failure().stream().anyMatch(each -> makes(each, event));
      case Operation.Range _ -> false;
    };
  }

  private static boolean makes(Operation.Put put, Event event) {
    Bytes value = event.pair().value();
    return event.kind() == Event.Kind.PUT
        && event.pair().key().equals(put.key())
        && (put.ignoreValue() || value.equals(put.value()))
        && (put.ignoreLease() || event.pair().lease() == put.lease());
  }
}
