package io.concordkv.embedded.lock;

import io.concordkv.embedded.lock.LockOwner.Wait;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The graph of owners that wait for each other. It is searched when an owner that holds locks has
/// to wait: breadth first and in the order of the table, so that equal waits give equal results.
final class WaitGraph {
  private final Collection<Wait> waiting;
  private final Function<LockOwner, List<LockOwner>> blockers;
  private final ArrayDeque<LockOwner> open = new ArrayDeque<>();

  /// The number of the running search, which marks the visited owners.
  private long searches;

  /// @param waiting all waiting requests
  /// @param blockers the owners that an owner waits for; empty if it does not wait
  WaitGraph(Collection<Wait> waiting, Function<LockOwner, List<LockOwner>> blockers) {
    this.waiting = waiting;
    this.blockers = blockers;
  }

  /// Finds all owners that wait for `owner`, directly or through others. [#isFound] and [#path]
  /// refer to the last search.
  void findWaitersFor(LockOwner owner) {
    begin(owner);
    var rest = new ArrayList<>(waiting);
    for (var at = open.poll(); at != null && !rest.isEmpty(); at = open.poll()) {
      var blocker = at;
      rest.removeIf(wait -> {
        boolean waits = waitsFor(wait, blocker);
        if (waits) {
          visit(wait.owner, blocker);
        }
        return waits;
      });
    }
  }

  private static boolean waitsFor(Wait wait, LockOwner blocker) {
    var other = blocker.wait;
    return wait.owner != blocker
        && (blocker.conflictsWith(wait.scope)
            || (other != null && other.isBefore(wait) && other.scope.conflictsWith(wait.scope)));
  }

  /// Whether the last search found `owner`.
  boolean isFound(LockOwner owner) {
    return owner.searchId == searches && owner.nextInPath != null;
  }

  /// A shortest path from a found owner to the target of the search, without both ends. Each member
  /// waits for the next.
  List<LockOwner> path(LockOwner from) {
    var path = new ArrayList<LockOwner>();
    for (var at = from.nextInPath; at != null && at.nextInPath != null; at = at.nextInPath) {
      path.add(at);
    }
    return path;
  }

  /// The first transaction that passes `sought` among those that `from` waits for. The search
  /// continues through owners that hold no locks, since `from` will wait for the same transactions
  /// when these get their locks. Null if there is none.
  @Nullable LockOwner findBlocker(LockOwner from, Predicate<LockOwner> sought) {
    begin(from);
    for (var at = open.poll(); at != null; at = open.poll()) {
      if (at != from) {
        if (at.isTransaction() && sought.test(at)) {
          return at;
        }
        if (at.locks() > 0) {
          continue;
        }
      }
      for (var next : blockers.apply(at)) {
        visit(next, at);
      }
    }
    return null;
  }

  private void begin(LockOwner from) {
    searches++;
    open.clear();
    from.searchId = searches;
    from.nextInPath = null;
    open.add(from);
  }

  private void visit(LockOwner next, LockOwner from) {
    if (next.searchId != searches) {
      next.searchId = searches;
      next.nextInPath = from;
      open.add(next);
    }
  }
}
