package io.concordkv.txn;

import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.SpanTree;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The interactive locks that transactions have in a shard, by key and by transaction.
final class HeldLocks {
  private final SpanTree<Lock> index = new SpanTree<>();
  private final TreeMap<TransactionRank, Owner> owners = new TreeMap<>();

  /// The number of locks of all transactions.
  private int size;

  /// A transaction with locks.
  static final class Owner {
    final TransactionRank rank;
    final long gateway;
    final long sinceNanos;

    /// The time of its latest message.
    long heardNanos;

    final LinkedHashMap<Span, Lock> locks = new LinkedHashMap<>();

    private Owner(TransactionRank rank, long gateway, long nowNanos) {
      this.rank = rank;
      this.gateway = gateway;
      sinceNanos = nowNanos;
      heardNanos = nowNanos;
    }

    LockHolder describe(long nowNanos) {
      var keys = locks.keySet().stream().map(Span::key).toList();
      return new LockHolder(rank, keys, (nowNanos - sinceNanos) / 1_000_000);
    }
  }

  record Lock(Owner owner, Span span, boolean exclusive) {
    private boolean excludes(TransactionRank other, boolean wantsExclusive) {
      return (exclusive || wantsExclusive) && !owner.rank.equals(other);
    }
  }

  boolean isEmpty() {
    return owners.isEmpty();
  }

  /// The number of locks.
  int size() {
    return size;
  }

  Collection<Owner> owners() {
    return Collections.unmodifiableCollection(owners.values());
  }

  @Nullable Owner owner(TransactionRank rank) {
    return owners.get(rank);
  }

  void add(TransactionRank rank, long gateway, PartLocks wanted, long nowNanos) {
    var owner = owners.computeIfAbsent(rank, _ -> new Owner(rank, gateway, nowNanos));
    owner.heardNanos = nowNanos;
    wanted.shared().forEach(span -> add(owner, span, false));
    wanted.exclusive().forEach(span -> add(owner, span, true));
  }

  private void add(Owner owner, Span span, boolean exclusive) {
    var earlier = owner.locks.get(span);
    if (earlier != null && (earlier.exclusive || !exclusive)) {
      return;
    }
    if (earlier != null) {
      remove(earlier);
    }
    var lock = new Lock(owner, span, exclusive);
    owner.locks.put(span, lock);
    owners.put(owner.rank, owner);
    index.add(span, lock);
    size++;
  }

  void remove(Lock lock) {
    if (lock.owner.locks.remove(lock.span, lock)) {
      index.remove(lock.span, lock);
      size--;
      if (lock.owner.locks.isEmpty()) {
        owners.remove(lock.owner.rank);
      }
    }
  }

  /// Removes all locks of a transaction.
  void remove(TransactionRank rank) {
    var owner = owners.get(rank);
    if (owner != null) {
      List.copyOf(owner.locks.values()).forEach(this::remove);
    }
  }

  /// A lock of another transaction that excludes `wanted`; null if there is none.
  @Nullable Lock conflict(TransactionRank rank, PartLocks wanted) {
    if (owners.isEmpty()) {
      return null;
    }
    for (var span : wanted.exclusive()) {
      var lock = index.first(span, each -> each.excludes(rank, true));
      if (lock != null) {
        return lock;
      }
    }
    for (var span : wanted.shared()) {
      var lock = index.first(span, each -> each.excludes(rank, false));
      if (lock != null) {
        return lock;
      }
    }
    return null;
  }

  /// Whether the transaction has locked all keys that it wants exclusively.
  boolean covers(TransactionRank rank, PartLocks wanted) {
    var owner = owners.get(rank);
    return owner != null
        && wanted.exclusive().stream()
            .allMatch(span -> {
              var lock = owner.locks.get(span);
              return lock != null && lock.exclusive;
            });
  }

  /// All locks of other transactions that exclude `wanted`. A lock may come several times.
  List<Lock> conflicts(TransactionRank rank, PartLocks wanted) {
    var found = new ArrayList<Lock>();
    wanted.exclusive().forEach(span -> collect(span, rank, true, found));
    wanted.shared().forEach(span -> collect(span, rank, false, found));
    return found;
  }

  private void collect(Span span, TransactionRank rank, boolean exclusive, List<Lock> found) {
    var _ =
        index.first(
            span,
            lock -> {
              if (lock.excludes(rank, exclusive)) {
                found.add(lock);
              }
              return false;
            });
  }
}
