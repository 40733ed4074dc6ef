package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.RevisionAuthority;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveIndex;
import io.concordkv.mvcc.index.PairsSize;
import io.concordkv.mvcc.index.RemainingCounts;
import io.concordkv.mvcc.lease.LeaseTable;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.store.KeyspaceFormat.Meta;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of a keyspace that is kept in memory. All of it can be rebuilt from the engine.
final class ResidentKeyspace {
  /// Each version of a longer key needs memory, too: the engine keeps some as bounds of its tables.
  private static final int LONG_KEY_BYTES = 16 << 10;

  /// Limits the time that each scan costs the loop while the cache is full.
  private static final int MAX_REJECTED_OFFERS = 64;

  final LiveIndex live;
  final RecentPairs recent;
  final RemainingCounts counts = new RemainingCounts();
  final LeaseTable leases = new LeaseTable();

  /// The source of new revisions.
  RevisionAuthority revisions;

  /// The oldest readable revision.
  long compactRevision;

  /// The compact revision before the last compaction.
  long previousCompactRevision;

  /// The compact revision up to which superseded rows are deleted from the engine.
  long purgedRevision;

  /// See [MvccStore#deletedCreateRevision].
  long deletedCreateRevision;

  /// Null while the size of the keyspace is not measured.
  @Nullable SupersededBytes superseded;

  private ResidentKeyspace(Meta meta, MvccOptions options) {
    live = new LiveIndex(options.pageKeys());
    recent = new RecentPairs(options.recentPairs());
    setMeta(meta);
  }

  boolean isIncomplete() {
    return previousCompactRevision == Meta.INCOMPLETE.previousCompactRevision();
  }

  void setMeta(Meta meta) {
    revisions = new RevisionAuthority(meta.revision());
    compactRevision = meta.compactRevision();
    previousCompactRevision = meta.previousCompactRevision();
    purgedRevision = meta.purgedRevision();
    deletedCreateRevision = meta.revision();
  }

  /// Reports that a change of revision `by` replaced or deleted `entry`.
  void supersede(LiveEntry entry, long by, boolean deleted) {
    if (deleted) {
      deletedCreateRevision = Math.max(deletedCreateRevision, entry.createRevision());
      recent.remove(entry.key());
    }
    if (superseded != null) {
      int keyBytes = entry.key().length();
      long tombstone = deleted ? SupersededScan.size(keyBytes, 0) : 0;
      superseded.add(by, SupersededScan.size(keyBytes, entry.valueBytes()) + tombstone);
    }
  }

  /// Reports that a change of revision `by` has deleted pairs of the total size `gone`.
  void supersede(PairsSize gone, long by) {
    deletedCreateRevision = Math.max(deletedCreateRevision, by);
    // A search for the deleted keys would stall the loop.
    recent.clear();
    if (superseded != null) {
      long versions = 2 * gone.keys() * SupersededBytes.VERSION_BYTES;
      superseded.add(by, versions + 2 * gone.keyBytes() + gone.valueBytes());
    }
  }

  /// The size of all readable versions and leases in bytes.
  long bytes() {
    return liveBytes() + (superseded == null ? 0 : superseded.total());
  }

  long liveBytes() {
    var live = this.live.now().extent();
    long versions =
        live.keys() * SupersededBytes.VERSION_BYTES + live.keyBytes() + live.valueBytes();
    return versions + (long) leases.size() * SupersededBytes.VERSION_BYTES;
  }

  /// The most by which `mutation` would increase the resident bytes. For a guarded commit, the
  /// larger branch counts.
  long growth(Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> growth(put.key(), put.lease());
      case Operation.GuardedCommit commit ->
          Math.max(growth(commit.success()), growth(commit.failure()));
      case Mutation.GrantLease _ -> LeaseTable.LEASE_BYTES;
      case Operation.DeleteRange _, Mutation.Compact _, Mutation.RevokeLease _ -> 0;
    };
  }

  private long growth(List<Operation> operations) {
    long sum = 0;
    for (var operation : operations) {
      sum += operation instanceof Mutation mutation ? growth(mutation) : 0;
    }
    return sum;
  }

  private long growth(Bytes key, long lease) {
    var before = live.find(key);
    boolean attaches = lease != 0 && (before == null || before.lease() == 0);
    return (before == null ? LiveIndex.KEY_BYTES + key.length() : 0)
        + (key.length() > LONG_KEY_BYTES ? 2L * key.length() / 3 : 0)
        + (attaches ? LeaseTable.memoryBytes(key) : 0);
  }

  /// Caches the current versions among the `pairs` of a small read.
  void remember(List<KeyValue> pairs) {
    for (var pair : pairs) {
      var entry = current(pair);
      if (entry != null && recent.peek(entry) == null) {
        // The value may be a slice of a block of twice its size.
        recent.add(pair.detached());
      }
    }
  }

  /// Caches the current versions among the `pairs` of a scan, as far as there is free space.
  void offer(List<KeyValue> pairs) {
    int rejected = 0;
    for (var pair : pairs) {
      if (current(pair) != null && !recent.offer(pair) && ++rejected == MAX_REJECTED_OFFERS) {
        return;
      }
    }
  }

  /// The index entry of `pair`; null if the key has changed since.
  private @Nullable LiveEntry current(KeyValue pair) {
    var entry = live.now().find(pair.key());
    return entry != null && entry.main() == pair.modRevision() ? entry : null;
  }

  long revision() {
    return revisions.last();
  }

  Meta meta() {
    return meta(revision());
  }

  Meta meta(long revision) {
    return new Meta(revision, compactRevision, previousCompactRevision, purgedRevision);
  }

  /// Scans the data table once and reads the newest version of every key.
  ///
  /// @param withKeys is false to read only the revisions and the leases
  static ResidentKeyspace read(
      View view, KeyspaceFormat format, MvccOptions options, boolean withKeys) {
    var stored = view.get(format.metaKey());
    var meta = stored == null ? Meta.EMPTY : format.readMeta(stored);
    var keyspace = new ResidentKeyspace(meta, options);
    keyspace.readLeases(view, format);
    if (withKeys) {
      keyspace.readKeys(view, format);
    }
    return keyspace;
  }

  private void readLeases(View view, KeyspaceFormat format) {
    try (var cursor = view.scan(format.leaseRange(), Order.ASCENDING)) {
      while (cursor.next()) {
        leases.grant(
            new StoredLease(format.readLeaseKey(cursor.key()), format.readLease(cursor.value())));
      }
    }
  }

  private void readKeys(View view, KeyspaceFormat format) {
    try (var cursor = view.scanOnce(format.dataRange(), Order.ASCENDING)) {
      boolean more = cursor.next();
      while (more) {
        var at = format.readDataKey(cursor.key());
        if (at.main() > revision() && !isIncomplete()) {
          throw new CorruptionError(
              "key " + at.key() + " has revision " + at.main() + ", the keyspace " + revision());
        }
        var version = format.readEntry(at, cursor);
        if (version != null) {
          live.put(version);
          if (version.lease() != 0) {
            Check.that(leases.get(version.lease()) != null, "a stored key's lease is stored too");
            leases.move(at.key(), 0, version.lease());
          }
        }
        more = format.nextKey(cursor, at.key());
      }
    }
  }

  /// The pairs of `entries` if all of them are in memory, otherwise null.
  @Nullable List<KeyValue> recent(List<LiveEntry> entries) {
    var pairs = new ArrayList<KeyValue>(entries.size());
    for (var entry : entries) {
      var pair = recent.find(entry);
      if (pair == null) {
        return null;
      }
      pairs.add(pair);
    }
    return pairs;
  }

  static List<KeyValue> keysOnly(List<LiveEntry> entries) {
    var pairs = new ArrayList<KeyValue>(entries.size());
    for (var entry : entries) {
      pairs.add(entry.keyOnly());
    }
    return pairs;
  }

  /// A range read whose pairs were all in memory.
  record Reading(RangeQuery query, List<KeyValue> pairs, long count, long revision)
      implements RangeRead {
    @Override
    public boolean resident() {
      return true;
    }

    @Override
    public Result.Ranged run() {
      return RangeArrangement.arrange(query, pairs, count, revision);
    }

    @Override
    public void close() {}
  }
}
