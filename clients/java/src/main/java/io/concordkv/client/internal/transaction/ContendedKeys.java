package io.concordkv.client.internal.transaction;

import io.concordkv.proto.v1.KeyRange;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Keys that recent transactions of this client had to read again, because other clients changed
/// them. A later transaction that begins with such a key locks the keys at once: otherwise it would
/// probably run twice, too.
///
/// The keys are a guess about a block of code. A wrong one costs a needless lock. Any thread may
/// call it.
final class ContendedKeys {
  /// The time without a conflict after which transactions try it without locks.
  static final long VALID_NANOS = 5_000_000_000L;

  private static final int MAX_SETS = 1000;
  private static final int MAX_KEYS = 100;

  private final int maxSets;
  private final int maxKeys;

  /// By the first key that the transaction reads.
  private final LinkedHashMap<KeyRange, KeySet> sets = new LinkedHashMap<>();

  /// The keys of similar transactions.
  record KeySet(List<KeyRange> written, List<KeyRange> read, long endNanos) {}

  ContendedKeys() {
    this(MAX_SETS, MAX_KEYS);
  }

  /// @param maxKeys the limit of the written and read keys of one set
  ContendedKeys(int maxSets, int maxKeys) {
    this.maxSets = maxSets;
    this.maxKeys = maxKeys;
  }

  /// Notes a transaction that met a conflict. Only one that changes the first key it reads counts:
  /// others can have a common first key and nothing else.
  ///
  /// @param read in the order of the reads
  synchronized void add(Collection<KeyRange> written, Collection<KeyRange> read, long nowNanos) {
    if (read.isEmpty() || written.size() + read.size() > maxKeys) {
      return;
    }
    var first = read.iterator().next();
    if (!written.contains(first)) {
      return;
    }
    var earlier = find(first, nowNanos);
    sets.remove(first);
    sets.put(
        first,
        new KeySet(
            earlier == null ? List.copyOf(written) : common(written, earlier.written),
            earlier == null ? List.copyOf(read) : common(read, earlier.read),
            nowNanos + VALID_NANOS));
    if (sets.size() > maxSets) {
      sets.remove(sets.keySet().iterator().next());
    }
  }

  private static List<KeyRange> common(Collection<KeyRange> some, Collection<KeyRange> others) {
    return some.stream().filter(others::contains).toList();
  }

  /// The keys to lock for a transaction that begins with `first`, or null if there are none.
  synchronized @Nullable KeySet find(KeyRange first, long nowNanos) {
    var found = sets.get(first);
    if (found != null && nowNanos - found.endNanos >= 0) {
      sets.remove(first);
      return null;
    }
    return found;
  }
}
