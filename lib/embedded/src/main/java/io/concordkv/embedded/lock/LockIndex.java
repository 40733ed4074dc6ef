package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.embedded.lock.LockOwner.Wait;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The held and the requested locks, by key. Locked ranges are few: they are searched one by one,
/// those of an owner as one [KeyRangeSet].
final class LockIndex {
  private static final class KeyLock {
    private final List<LockOwner> owners = new ArrayList<>(1);

    /// The mode in which the owners hold the key.
    private LockMode mode = LockMode.SHARED;

    /// Requests for this key, in the order of their arrival.
    private final List<Wait> queue = new ArrayList<>(0);
  }

  private final TreeMap<Bytes, KeyLock> keyLocks = new TreeMap<>();

  /// Owners that hold ranges.
  private final List<LockOwner> rangeHolders = new ArrayList<>();

  private final List<Wait> rangeWaiters = new ArrayList<>();

  /// The number of held locks.
  private long locks;

  /// The number of held locks.
  long locks() {
    return locks;
  }

  /// Passes each holder of a lock that conflicts with `scope` to `visit`, until that returns true.
  /// Skips `owner`.
  boolean anyConflictingHolder(
      @Nullable LockOwner owner, LockScope scope, Predicate<LockOwner> visit) {
    for (var key : scope.keys()) {
      if (anyConflictingHolder(owner, scope.mode(), key, visit)) {
        return true;
      }
    }
    var range = scope.range();
    if (range == null || range.isEmpty()) {
      return false;
    }
    for (var keyLock : LockScope.inRange(keyLocks, range).values()) {
      if (anyOther(keyLock, owner, scope.mode(), visit)) {
        return true;
      }
    }
    for (var other : rangeHolders) {
      boolean excludes =
          other.exclusive.overlaps(range)
              || (scope.mode() == LockMode.EXCLUSIVE && other.shared.overlaps(range));
      if (excludes && other != owner && visit.test(other)) {
        return true;
      }
    }
    return false;
  }

  boolean anyConflictingHolder(
      @Nullable LockOwner owner, LockMode mode, Bytes key, Predicate<LockOwner> visit) {
    var keyLock = keyLocks.get(key);
    if (keyLock != null && anyOther(keyLock, owner, mode, visit)) {
      return true;
    }
    for (var other : rangeHolders) {
      boolean excludes =
          other.exclusive.covers(key) || (mode == LockMode.EXCLUSIVE && other.shared.covers(key));
      if (excludes && other != owner && visit.test(other)) {
        return true;
      }
    }
    return false;
  }

  private static boolean anyOther(
      KeyLock keyLock, @Nullable LockOwner owner, LockMode mode, Predicate<LockOwner> visit) {
    if (mode.conflictsWith(keyLock.mode)) {
      for (var other : keyLock.owners) {
        if (other != owner && visit.test(other)) {
          return true;
        }
      }
    }
    return false;
  }

  /// Passes each request that conflicts with `scope` to `visit`, until that returns true.
  boolean anyConflictingWaiter(LockScope scope, Predicate<Wait> visit) {
    for (var key : scope.keys()) {
      if (anyConflictingWaiter(scope.mode(), key, visit)) {
        return true;
      }
    }
    var range = scope.range();
    if (range == null || range.isEmpty()) {
      return false;
    }
    for (var keyLock : LockScope.inRange(keyLocks, range).values()) {
      if (anyIn(keyLock.queue, scope.mode(), visit)) {
        return true;
      }
    }
    for (var other : rangeWaiters) {
      if (other.scope.conflictsWith(scope) && visit.test(other)) {
        return true;
      }
    }
    return false;
  }

  boolean anyConflictingWaiter(LockMode mode, Bytes key, Predicate<Wait> visit) {
    var keyLock = keyLocks.get(key);
    if (keyLock != null && anyIn(keyLock.queue, mode, visit)) {
      return true;
    }
    for (var other : rangeWaiters) {
      if (mode.conflictsWith(other.scope.mode())
          && other.scope.contains(key)
          && visit.test(other)) {
        return true;
      }
    }
    return false;
  }

  private static boolean anyIn(List<Wait> queue, LockMode mode, Predicate<Wait> visit) {
    for (var other : queue) {
      if (mode.conflictsWith(other.scope.mode()) && visit.test(other)) {
        return true;
      }
    }
    return false;
  }

  void grant(LockOwner owner, LockScope scope) {
    int before = owner.locks();
    boolean hadRanges = owner.holdsRanges();
    for (var key : scope.keys()) {
      var keyLock = keyLocks.computeIfAbsent(key, _ -> new KeyLock());
      if (owner.keys.get(key) == null) {
        keyLock.owners.add(owner);
      }
      if (scope.mode() == LockMode.EXCLUSIVE || owner.keys.get(key) == null) {
        owner.keys.put(key, scope.mode());
        keyLock.mode = scope.mode();
      }
      Check.that(
          keyLock.mode == LockMode.SHARED || keyLock.owners.size() == 1,
          "an exclusive lock has one owner");
    }
    var range = scope.range();
    if (range != null) {
      (scope.mode() == LockMode.SHARED ? owner.shared : owner.exclusive).add(range);
      if (!hadRanges && owner.holdsRanges()) {
        rangeHolders.add(owner);
      }
    }
    locks += owner.locks() - before;
  }

  /// Releases all locks of `owner`. Adds the requests that may be granted now to `next`.
  void releaseAll(LockOwner owner, SortedMap<Long, Wait> next) {
    locks -= owner.locks();
    for (var key : owner.keys.keySet()) {
      var keyLock = Objects.requireNonNull(keyLocks.get(key), "the table contains every held lock");
      keyLock.owners.remove(owner);
      collectWaiters(keyLock, next);
      removeIfUnused(key, keyLock);
    }
    for (var ranges : List.of(owner.shared, owner.exclusive)) {
      for (var range : ranges.ranges()) {
        LockScope.inRange(keyLocks, range)
            .values()
            .forEach(keyLock -> collectWaiters(keyLock, next));
      }
    }
    if (owner.holdsRanges()) {
      rangeHolders.remove(owner);
    }
    owner.clear();
    rangeWaiters.forEach(wait -> next.put(wait.ticket, wait));
  }

  void add(Wait wait) {
    for (var key : wait.scope.keys()) {
      keyLocks.computeIfAbsent(key, _ -> new KeyLock()).queue.add(wait);
    }
    if (wait.scope.range() != null) {
      rangeWaiters.add(wait);
    }
  }

  void remove(Wait wait) {
    for (var key : wait.scope.keys()) {
      var keyLock =
          Objects.requireNonNull(keyLocks.get(key), "the table contains every waiting request");
      keyLock.queue.remove(wait);
      removeIfUnused(key, keyLock);
    }
    rangeWaiters.remove(wait);
  }

  /// Adds the requests that may be granted after a request for `scope` was withdrawn to `next`.
  void collectWaiters(LockScope scope, SortedMap<Long, Wait> next) {
    for (var key : scope.keys()) {
      var keyLock = keyLocks.get(key);
      if (keyLock != null) {
        collectWaiters(keyLock, next);
      }
    }
    var range = scope.range();
    if (range != null && !range.isEmpty()) {
      LockScope.inRange(keyLocks, range).values().forEach(keyLock -> collectWaiters(keyLock, next));
    }
    rangeWaiters.forEach(wait -> next.put(wait.ticket, wait));
  }

  /// No request after the first exclusive one can be granted, except those that overtook others.
  private static void collectWaiters(KeyLock keyLock, SortedMap<Long, Wait> next) {
    for (var wait : keyLock.queue) {
      next.put(wait.ticket, wait);
      if (wait.scope.mode() == LockMode.EXCLUSIVE) {
        return;
      }
    }
  }

  private void removeIfUnused(Bytes key, KeyLock keyLock) {
    if (keyLock.owners.isEmpty() && keyLock.queue.isEmpty()) {
      keyLocks.remove(key);
    }
  }
}
