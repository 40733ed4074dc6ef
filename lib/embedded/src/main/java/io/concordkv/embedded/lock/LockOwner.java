package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A transaction that requests locks, or a single write that has to wait for some. The [LockTable]
/// owns its state.
final class LockOwner {
  /// The age of a transaction: a lower number is older. A write has a negative number.
  final long number;

  final TreeMap<Bytes, LockMode> keys = new TreeMap<>();
  final KeyRangeSet shared = new KeyRangeSet();
  final KeyRangeSet exclusive = new KeyRangeSet();

  /// The request that this owner waits for, or null.
  @Nullable Wait wait;

  @Nullable Abort abort;

  /// Whether the transaction is about to end and requests no more locks.
  boolean committing;

  /// State of the [WaitGraph]: the last search that found this owner, and the next owner on the
  /// path.
  long searchId;

  /// The next owner on the path of the running search for a deadlock, or null.
  @Nullable LockOwner nextInPath;

  /// The request that an owner waits for, one at a time.
  static final class Wait {
    final LockOwner owner;
    final LockScope scope;

    /// Later requests have a higher ticket.
    final long ticket;

    /// Earlier requests that are granted after this one.
    final List<Wait> overtaken = new ArrayList<>(0);

    boolean over;

    Wait(LockOwner owner, LockScope scope, long ticket) {
      this.owner = owner;
      this.scope = scope;
      this.ticket = ticket;
    }

    /// Whether this request is granted before `other` if they conflict.
    boolean isBefore(Wait other) {
      return ticket < other.ticket ? !other.overtaken.contains(this) : overtaken.contains(other);
    }
  }

  /// The transaction was aborted and has lost its locks.
  ///
  /// @param winner the number of the older transaction that caused it
  record Abort(long winner, String reason) {}

  LockOwner(long number) {
    this.number = number;
  }

  boolean isTransaction() {
    return number >= 0;
  }

  /// The number of held locks.
  int locks() {
    return keys.size() + shared.size() + exclusive.size();
  }

  boolean holdsRanges() {
    return shared.size() + exclusive.size() > 0;
  }

  void clear() {
    keys.clear();
    shared.clear();
    exclusive.clear();
  }

  /// Whether a lock of this owner conflicts with `scope`.
  boolean conflictsWith(LockScope scope) {
    for (var key : scope.keys()) {
      var held = keys.get(key);
      if ((held != null && held.conflictsWith(scope.mode()))
          || exclusive.covers(key)
          || (scope.mode() == LockMode.EXCLUSIVE && shared.covers(key))) {
        return true;
      }
    }
    var range = scope.range();
    return range != null
        && !range.isEmpty()
        && (exclusive.overlaps(range)
            || (scope.mode() == LockMode.EXCLUSIVE && shared.overlaps(range))
            || LockScope.inRange(keys, range).values().stream()
                .anyMatch(scope.mode()::conflictsWith));
  }

  /// Whether this owner already holds all of `scope`.
  boolean covers(LockScope scope) {
    for (var key : scope.keys()) {
      if (!covers(scope.mode(), key)) {
        return false;
      }
    }
    var range = scope.range();
    return range == null
        || exclusive.covers(range)
        || (scope.mode() == LockMode.SHARED && shared.covers(range));
  }

  boolean coversWrites(WriteBatch batch) {
    for (var change : batch.changes()) {
      boolean locked =
          switch (change) {
            case WriteBatch.Change.Single single -> covers(LockMode.EXCLUSIVE, single.key());
            case WriteBatch.Change.DeleteRange(var range) -> exclusive.covers(range);
          };
      if (!locked) {
        return false;
      }
    }
    return true;
  }

  private boolean covers(LockMode mode, Bytes key) {
    var held = keys.get(key);
    return held == LockMode.EXCLUSIVE
        || exclusive.covers(key)
        || (mode == LockMode.SHARED && (held != null || shared.covers(key)));
  }

  @Override
  public String toString() {
    return isTransaction() ? "transaction " + number : "a write";
  }
}
