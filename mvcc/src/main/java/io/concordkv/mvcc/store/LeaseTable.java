package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.lease.StoredLease;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The leases and the keys attached to each.
final class LeaseTable {
  /// The memory for a lease, with its timer on the leader.
  static final int LEASE_BYTES = 300;

  /// The memory for an attached key beyond its length.
  private static final long ATTACHED_BYTES = 72;

  private final TreeMap<Long, Granted> leases = new TreeMap<>();

  /// The memory for all attached keys.
  private long attached;

  private record Granted(StoredLease lease, TreeSet<Bytes> keys) {}

  void grant(StoredLease lease) {
    leases.put(lease.id(), new Granted(lease, new TreeSet<>()));
  }

  void revoke(long id) {
    var granted = leases.remove(id);
    attached -= granted == null ? 0 : memoryBytes(granted.keys);
  }

  @Nullable StoredLease get(long id) {
    var granted = leases.get(id);
    return granted == null ? null : granted.lease;
  }

  int size() {
    return leases.size();
  }

  /// The approximate size in memory.
  long memoryBytes() {
    return (long) leases.size() * LEASE_BYTES + attached;
  }

  /// The memory that attaching `key` takes.
  static long memoryBytes(Bytes key) {
    return ATTACHED_BYTES + key.length();
  }

  private static long memoryBytes(SortedSet<Bytes> keys) {
    long bytes = 0;
    for (var key : keys) {
      bytes += memoryBytes(key);
    }
    return bytes;
  }

  List<StoredLease> all() {
    var all = new ArrayList<StoredLease>(leases.size());
    for (var granted : leases.values()) {
      all.add(granted.lease);
    }
    return all;
  }

  /// Returns the keys in order.
  List<Bytes> keys(long id) {
    var granted = leases.get(id);
    return granted == null ? List.of() : List.copyOf(granted.keys);
  }

  /// Detaches all keys in `span`.
  void detachAll(Span span) {
    if (attached == 0) {
      return;
    }
    var upper = span.upper();
    for (var granted : leases.values()) {
      var keys = granted.keys;
      if (!keys.isEmpty()) {
        var inside = upper == null ? keys.tailSet(span.key()) : keys.subSet(span.key(), upper);
        attached -= memoryBytes(inside);
        inside.clear();
      }
    }
  }

  /// Moves a key from one lease to another; 0 is none.
  void move(Bytes key, long from, long to) {
    if (from == to) {
      return;
    }
    if (from != 0) {
      var granted = leases.get(from);
      Check.that(granted != null && granted.keys.remove(key), "a key is attached to its lease");
      attached -= memoryBytes(key);
    }
    if (to != 0) {
      var granted = leases.get(to);
      if (granted == null) {
        throw new InvariantError("a key is attached to a lease that exists");
      }
      attached += granted.keys.add(Bytes.wrap(key.toArray())) ? memoryBytes(key) : 0;
    }
  }
}
