package io.concordkv.mvcc.lease;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The leases and the keys attached to each.
public final class LeaseTable {
  /// The memory for a lease, with its timer on the leader.
  public static final int LEASE_BYTES = 300;

  /// The memory for an attached key beyond its length.
  private static final long ATTACHED_BYTES = 72;

  /// A page ends after this many leases and keys were read, or with this many bytes of keys.
  private static final int PAGE_STEPS = 20_000;

  private static final int PAGE_BYTES = 1 << 20;

  private final TreeMap<Long, Granted> leases = new TreeMap<>();

  /// The memory for all attached keys.
  private long attached;

  private record Granted(StoredLease lease, TreeSet<Bytes> keys) {}

  public void grant(StoredLease lease) {
    leases.put(lease.id(), new Granted(lease, new TreeSet<>()));
  }

  /// Grants a lease, or replaces its definition. A known lease keeps its keys.
  public void redefine(StoredLease lease) {
    var known = leases.get(lease.id());
    leases.put(lease.id(), new Granted(lease, known == null ? new TreeSet<>() : known.keys));
  }

  public void revoke(long id) {
    var granted = leases.remove(id);
    attached -= granted == null ? 0 : memoryBytes(granted.keys);
  }

  public @Nullable StoredLease get(long id) {
    var granted = leases.get(id);
    return granted == null ? null : granted.lease;
  }

  public int size() {
    return leases.size();
  }

  /// The approximate size in memory.
  public long memoryBytes() {
    return (long) leases.size() * LEASE_BYTES + attached;
  }

  /// The memory that attaching `key` takes.
  public static long memoryBytes(Bytes key) {
    return ATTACHED_BYTES + key.length();
  }

  private static long memoryBytes(SortedSet<Bytes> keys) {
    long bytes = 0;
    for (var key : keys) {
      bytes += memoryBytes(key);
    }
    return bytes;
  }

  public List<StoredLease> all() {
    var all = new ArrayList<StoredLease>(leases.size());
    for (var granted : leases.values()) {
      all.add(granted.lease);
    }
    return all;
  }

  public LeasePage page(LeasePage.Query query) {
    var rows = new ArrayList<LeasePage.Row>();
    int steps = 0;
    long bytes = 0;
    for (var granted : (query.fromId() == 0 ? leases : leases.tailMap(query.fromId())).values()) {
      long id = granted.lease.id();
      if (rows.size() == query.limit() || ++steps > PAGE_STEPS || bytes >= PAGE_BYTES) {
        return new LeasePage(rows, id, size());
      }
      var suffix = Bytes.of("/" + Long.toString(id, 16));
      var keys = new ArrayList<Bytes>();
      var locks = new ArrayList<Bytes>();
      long own = 0;
      var rest = granted.keys.iterator();
      for (int i = 0; i < LeasePage.MAX_KEYS && own < PAGE_BYTES && rest.hasNext(); i++, steps++) {
        var key = rest.next();
        if (i < query.keyLimit()) {
          keys.add(key);
          own += key.length();
        }
        if (key.slice(Math.max(0, key.length() - suffix.length())).equals(suffix)) {
          locks.add(key);
          own += key.length();
        }
      }
      if (!query.onlyLocks() || !locks.isEmpty()) {
        rows.add(new LeasePage.Row(granted.lease, granted.keys.size(), keys, locks));
        bytes += own;
      }
    }
    return new LeasePage(rows, 0, size());
  }

  /// Returns the keys in order.
  public List<Bytes> keys(long id) {
    var granted = leases.get(id);
    return granted == null ? List.of() : List.copyOf(granted.keys);
  }

  public boolean hasKeys(long id) {
    var granted = leases.get(id);
    return granted != null && !granted.keys.isEmpty();
  }

  /// Detaches all keys in `span`.
  public void detachAll(Span span) {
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
  public void move(Bytes key, long from, long to) {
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
