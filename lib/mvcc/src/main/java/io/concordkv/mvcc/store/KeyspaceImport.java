package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.lease.LeaseTable;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.store.KeyspaceFormat.Meta;
import io.concordkv.mvcc.store.KeyspaceFormat.Version;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/// Writes the rows of a keyspace from a copy in another format. Add all leases first, then the
/// versions in any order.
public final class KeyspaceImport {
  private final KeyspaceFormat format;
  private final long purgedRevision;
  private final TreeSet<Long> leases = new TreeSet<>();

  /// The highest revision so far.
  private long newest = 1;

  /// @param purgedRevision the compact revision up to which the copy has no superseded versions;
  ///   -1: none
  public KeyspaceImport(MvccOptions options, long purgedRevision) {
    format = new KeyspaceFormat(options.keyspace(), options.shard());
    this.purgedRevision = purgedRevision;
  }

  /// Ends a restore or a failover: `store` jumps to a higher `revision` and compacts to it, as a
  /// change in `batch`. So no revision that clients know stays readable.
  public static void bump(MvccStore store, long revision, WriteBatch batch) {
    store.keyspace.revisions.skipTo(revision);
    var _ = store.apply(List.of(new Mutation.Compact(revision)), LoadedValues.NOTHING, batch);
  }

  /// Raises the revision of the keyspace in `engine`, which no store uses, and compacts to it. The
  /// change goes into `batch`.
  ///
  /// @param raise maps the stored revision to the new one
  public static void bump(
      Engine engine, MvccOptions options, LongUnaryOperator raise, WriteBatch batch) {
    var format = new KeyspaceFormat(options.keyspace(), options.shard());
    var stored = engine.get(format.metaKey());
    var old = stored == null ? Meta.EMPTY : format.readMeta(stored);
    long revision = raise.applyAsLong(old.revision());
    var meta = new Meta(revision, revision, old.compactRevision(), old.purgedRevision());
    batch.put(format.metaKey(), format.meta(meta));
  }

  /// Deletes all keys, their history and all leases. The caller reloads `store` after the write.
  public static void clear(MvccStore store, WriteBatch batch) {
    store.suspend();
    batch.deleteRange(store.format.dataRange());
    batch.deleteRange(store.format.historyFrom(0));
    batch.deleteRange(store.format.leaseRange());
    batch.delete(store.format.metaKey());
  }

  /// Adds versions to a running store that was never compacted. They are in the order of their
  /// changes, and after all that the store has. They cause no events.
  ///
  /// An old version may name a lease that has ended. That lease exists here only while it has keys.
  ///
  /// @param endedTtl the time to live that marks such a lease, in seconds
  public static void append(
      MvccStore store, List<ImportedVersion> versions, long endedTtl, WriteBatch batch) {
    var keyspace = store.keyspace;
    var format = store.format;
    for (var each : versions) {
      var pair = each.pair();
      var key = pair.key().detached();
      long main = pair.modRevision();
      long lease = each.tombstone() ? 0 : pair.lease();
      keyspace.revisions.skipTo(main);
      if (lease != 0 && keyspace.leases.get(lease) == null) {
        keyspace.leases.grant(new StoredLease(lease, endedTtl));
        batch.put(format.leaseKey(lease), format.lease(endedTtl));
      }
      var before = keyspace.live.find(key);
      long oldLease = before == null ? 0 : before.lease();
      keyspace.leases.move(key, oldLease, lease);
      var left = keyspace.leases.get(oldLease);
      if (left != null && left.ttlSeconds() == endedTtl && !keyspace.leases.hasKeys(oldLease)) {
        keyspace.leases.revoke(oldLease);
        batch.delete(format.leaseKey(oldLease));
      }
      if (before != null) {
        keyspace.supersede(before, main, each.tombstone());
      }
      var version = Version.TOMBSTONE;
      if (!each.tombstone()) {
        long created = pair.createRevision();
        int valueBytes = pair.value().length();
        version = new Version(false, created, pair.version(), lease, pair.value());
        keyspace.live.put(
            new LiveEntry(key, created, main, each.sub(), pair.version(), lease, valueBytes));
      } else if (before != null) {
        keyspace.live.remove(key);
      }
      batch.put(format.dataKey(key, main, each.sub()), format.version(version));
      batch.put(format.historyKey(main, each.sub()), key);
    }
    batch.put(format.metaKey(), format.meta(keyspace.meta()));
  }

  /// Ends the calls of [#append]. The newest changes of the source may be compacted.
  ///
  /// @param compactRevision at most `revision`, or 0 if the keyspace was never compacted
  public static void end(MvccStore store, long revision, long compactRevision, WriteBatch batch) {
    store.keyspace.revisions.raiseTo(revision);
    if (compactRevision > 0) {
      var compaction = List.<Mutation>of(new Mutation.Compact(compactRevision));
      var _ = store.apply(compaction, LoadedValues.NOTHING, batch);
    }
    batch.put(store.format.metaKey(), store.format.meta(store.keyspace.meta()));
  }

  public static boolean hasKeys(MvccStore store, long lease) {
    return store.keyspace.leases.hasKeys(lease);
  }

  /// Gives existing leases the times in `wanted`. Returns whether one had another time.
  public static boolean retime(MvccStore store, List<StoredLease> wanted, WriteBatch batch) {
    boolean changed = false;
    for (var lease : wanted) {
      var known = store.lease(lease.id());
      if (known != null && !known.equals(lease)) {
        store.keyspace.leases.redefine(lease);
        batch.put(store.format.leaseKey(lease.id()), store.format.lease(lease.ttlSeconds()));
        changed = true;
      }
    }
    return changed;
  }

  public void lease(long id, long ttlSeconds, WriteBatch batch) {
    leases.add(id);
    batch.put(format.leaseKey(id), format.lease(ttlSeconds));
  }

  /// Adds a version. A lease that does not exist is left out.
  ///
  /// @param sub the number of the change within its revision
  /// @param tombstone whether the change deleted the key
  public void version(KeyValue pair, int sub, boolean tombstone, WriteBatch batch) {
    long main = pair.modRevision();
    long lease = leases.contains(pair.lease()) ? pair.lease() : 0;
    var version =
        tombstone
            ? Version.TOMBSTONE
            : new Version(false, pair.createRevision(), pair.version(), lease, pair.value());
    batch.put(format.dataKey(pair.key(), main, sub), format.version(version));
    if (main >= purgedRevision) {
      batch.put(format.historyKey(main, sub), pair.key());
    }
    revision(main);
  }

  /// Reports a revision of the copy, which may have no changes.
  public void revision(long revision) {
    newest = Math.max(newest, revision);
  }

  /// Completes the keyspace.
  ///
  /// @param compactRevision -1: never compacted
  public void complete(long compactRevision, WriteBatch batch) {
    Check.that(compactRevision <= newest, "the compact revision exists");
    var meta = new Meta(newest, compactRevision, -1, purgedRevision);
    batch.put(format.metaKey(), format.meta(meta));
  }

  /// Checks the relations between rows from outside the cluster, on which a store relies.
  public static final class RowRelations {
    private static final long MIXER = 0x9E3779B97F4A7C15L;

    /// The least memory that a base states for a live key beyond its length. It is part of the
    /// format: stored backups state it, and replicas of all releases must reach the same verdict.
    private static final int STATED_KEY_BYTES = 84;

    private final View view;
    private final KeyspaceFormat format;

    private RowRelations(View view, KeyspaceFormat format) {
      this.view = view;
      this.format = format;
    }

    /// Tells whether the rows of a suspended store fit together. Run the supplier on a worker.
    ///
    /// @param memoryBytes the most that its live keys may need
    public static Supplier<Boolean> check(MvccStore store, long memoryBytes) {
      var view = store.engine.view();
      return () -> {
        try (view) {
          return new RowRelations(view, store.format).hold(memoryBytes);
        }
      };
    }

    /// The memory for a lease without its keys; 0 for other rows.
    public static long leaseBytes(Bytes key) {
      return KeyspaceFormat.table(key) == KeyspaceFormat.LEASE ? LeaseTable.LEASE_BYTES : 0;
    }

    private boolean hold(long memoryBytes) {
      long liveBytes = 0;
      var stored = view.get(format.metaKey());
      long revision =
          (stored == null ? KeyspaceFormat.Meta.EMPTY : format.readMeta(stored)).revision();
      long oldest = Long.MAX_VALUE;
      long difference = 0;
      try (var history = view.scanOnce(format.historyFrom(0), Order.ASCENDING)) {
        while (history.next()) {
          var at = format.readHistoryKey(history.key());
          oldest = Math.min(oldest, at.main());
          difference += hash(history.value(), at.main(), at.sub());
        }
      }
      try (var versions = view.scanOnce(format.dataRange(), Order.ASCENDING)) {
        Bytes previous = null;
        while (versions.next()) {
          var at = format.readDataKey(versions.key());
          var live =
              at.key().equals(previous)
                  ? Version.TOMBSTONE
                  : format.readVersion(versions.valueHead());
          long lease = live.lease();
          liveBytes += live.tombstone() ? 0 : STATED_KEY_BYTES + at.key().length();
          liveBytes += lease == 0 ? 0 : LeaseTable.memoryBytes(at.key());
          if (at.main() < 1
              || at.main() > revision
              || at.sub() < 0
              || (lease != 0 && view.get(format.leaseKey(lease)) == null)) {
            return false;
          }
          previous = at.key().detached();
          difference -= at.main() >= oldest ? hash(at.key(), at.main(), at.sub()) : 0;
        }
      }
      // Both tables usually have the same changes, which saves a search for each.
      return liveBytes <= memoryBytes && (difference == 0 || hasVersionsOfHistory());
    }

    private boolean hasVersionsOfHistory() {
      try (var history = view.scanOnce(format.historyFrom(0), Order.ASCENDING)) {
        while (history.next()) {
          var at = format.readHistoryKey(history.key());
          if (view.get(format.dataKey(history.value(), at.main(), at.sub())) == null) {
            return false;
          }
        }
      }
      return true;
    }

    private static long hash(Bytes key, long main, int sub) {
      long hash = mix(mix(main) + sub);
      for (int i = 0; i < key.length(); i++) {
        hash = mix(hash + key.at(i));
      }
      return hash;
    }

    private static long mix(long value) {
      return Long.rotateLeft((value + 1) * MIXER, 29) * MIXER;
    }

    /// Fails with a [CorruptionError] if a complete keyspace cannot have this row.
    public static void checkRow(Bytes key, Bytes value) {
      boolean valid =
          switch (StoredRow.read(key, value)) {
            case null -> false;
            case StoredRow.State _ -> isValid(new KeyspaceFormat(0, 0).readMeta(value));
            case StoredRow.Granted(var lease) -> lease.id() != 0;
            case StoredRow.Version _, StoredRow.Change _ -> true;
          };
      if (!valid) {
        throw new CorruptionError("a keyspace cannot have the row " + key);
      }
    }

    private static boolean isValid(KeyspaceFormat.Meta meta) {
      return meta.revision() >= 1
          && meta.revision() <= Long.MAX_VALUE / 2
          && LongStream.of(
                  meta.compactRevision(), meta.previousCompactRevision(), meta.purgedRevision())
              .allMatch(each -> each >= -1 && each <= meta.revision());
    }
  }
}
