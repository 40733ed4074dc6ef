package io.concordkv.sim.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Searches for an order of the calls to one key that explains all their outcomes.
///
/// The algorithm is by Wing and Gong (J. Parallel Distrib. Comput. 1993), in Lowe's form
/// (Concurrency and Computation 2017):
///
/// - Calls and returns form one linked list in time order.
/// - Any call before the first return may come next. Taking a call removes it and its return from
///   the list.
/// - A return at the head of the list means that an earlier choice was wrong.
/// - Each tried state is remembered: the set of taken calls and the resulting value.
///
/// An unknown call has no return, so the search never has to take it. The search ends once only
/// unknown calls are left.
///
/// Three rules prune redundant branches. The last two apply only if [ObservedValues#exact()].
///
/// - A call that sees the current value and changes nothing is taken at once. The search never
///   backtracks to this choice.
/// - An unknown write is taken only if the next call sees its value.
/// - Before a write that ignores the old value, all unseen writes that may come next are taken, in
///   list order. They are overwritten at once and affect no other call.
final class OrderSearch {
  enum End {
    FOUND,
    NONE,
    GAVE_UP
  }

  /// A list node: a call, or a return if `call` is null. The `match` of a call is its return.
  private static final class Link {
    final @Nullable RecordedCall call;
    final boolean unseen;
    final int number;
    final long time;
    @Nullable Link match;
    @Nullable Link before;
    @Nullable Link after;

    Link(@Nullable RecordedCall call, boolean unseen, int number, long time) {
      this.call = call;
      this.unseen = unseen;
      this.number = number;
      this.time = time;
    }

    void lift() {
      if (before != null) {
        before.after = after;
      }
      if (after != null) {
        after.before = before;
      }
    }

    void putBack() {
      if (before != null) {
        before.after = this;
      }
      if (after != null) {
        after.before = this;
      }
    }
  }

  private record Taken(Link link, long valueBefore, boolean owedBefore, boolean forced) {}

  private record Tried(BitSet taken, long value) {}

  private static final long UNSEEN = -1;

  private final Link head = new Link(null, false, -1, Long.MIN_VALUE);
  private final ArrayDeque<Taken> path = new ArrayDeque<>();
  private final Set<Tried> tried = new HashSet<>();
  private final BitSet taken;
  private final ObservedValues relevance;
  private final long maxSteps;
  private long value = RecordedCall.ABSENT;

  /// Whether the last taken call was an unknown write. The next call must see its value.
  private boolean owed;

  private int answeredLeft;

  OrderSearch(List<RecordedCall> calls, ObservedValues relevance, long maxSteps) {
    this.relevance = relevance;
    this.maxSteps = maxSteps;
    taken = new BitSet(calls.size());
    link(calls);
  }

  private void link(List<RecordedCall> calls) {
    var links = new ArrayList<Link>();
    for (int i = 0; i < calls.size(); i++) {
      var call = calls.get(i);
      var start =
          new Link(call, !call.unknown() && relevance.unseen(call.action()), i, call.invoked());
      links.add(start);
      if (!call.unknown()) {
        var end = new Link(null, false, i, call.returned());
        start.match = end;
        links.add(end);
        answeredLeft++;
      }
    }
    // At equal times calls come before returns, because such calls overlap.
    links.sort(
        Comparator.<Link>comparingLong(link -> link.time)
            .thenComparingInt(link -> link.call == null ? 1 : 0));
    var last = head;
    for (var link : links) {
      last.after = link;
      link.before = last;
      last = link;
    }
  }

  End run() {
    var link = head.after;
    for (long step = 0; answeredLeft > 0; step++) {
      if (step == maxSteps) {
        return End.GAVE_UP;
      }
      if (link == null || link.call == null) {
        var wrong = undoChoice();
        if (wrong == null) {
          return End.NONE;
        }
        link = wrong.after;
      } else if (mayTake(link, link.call) && take(link, link.call)) {
        link = head.after;
      } else {
        link = link.after;
      }
    }
    return End.FOUND;
  }

  private boolean mayTake(Link link, RecordedCall call) {
    if (!call.outcome().fits(call.action(), value)) {
      return false;
    }
    boolean sees = looks(call);
    if (call.unknown()) {
      return call.action().after(value) != value && (!owed || sees);
    }
    if (owed && !sees) {
      return false;
    }
    return sees || !anotherUnseenBefore(link);
  }

  /// Whether the call fits the current value only.
  private static boolean looks(RecordedCall call) {
    return call.action() instanceof KeyAction.CompareAndPut
        || call.outcome() instanceof CallOutcome.Saw;
  }

  private boolean anotherUnseenBefore(Link link) {
    for (var other = head.after; other != null && other.call != null; other = other.after) {
      if (other == link && link.unseen) {
        return false;
      }
      if (other != link && other.unseen && !looks(other.call)) {
        return true;
      }
    }
    return false;
  }

  private boolean take(Link link, RecordedCall call) {
    long valueAfter = call.action().after(value);
    boolean forced = valueAfter == value && !call.unknown() && looks(call);
    if (link.unseen && valueAfter != value) {
      valueAfter = UNSEEN; // all unseen values are equivalent
    }
    taken.set(link.number);
    if (!tried.add(new Tried((BitSet) taken.clone(), valueAfter))) {
      taken.clear(link.number);
      return false;
    }
    path.push(new Taken(link, value, owed, forced));
    owed = call.unknown() && relevance.exact();
    value = valueAfter;
    link.lift();
    if (link.match != null) {
      link.match.lift();
      answeredLeft--;
    }
    return true;
  }

  /// Undoes the taken calls back to the last choice, including it. Returns null if there was no
  /// choice.
  private @Nullable Link undoChoice() {
    while (!path.isEmpty()) {
      var last = path.pop();
      var link = last.link;
      if (link.match != null) {
        link.match.putBack();
        answeredLeft++;
      }
      link.putBack();
      taken.clear(link.number);
      value = last.valueBefore;
      owed = last.owedBefore;
      if (!last.forced) {
        return link;
      }
    }
    return null;
  }
}
