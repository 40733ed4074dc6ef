package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.store.KeyspaceFormat.Meta;
import io.concordkv.mvcc.store.KeyspaceFormat.Version;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.TreeSet;

/// Writes the rows of a keyspace from a copy in another format. Add all leases first, then the
/// versions in any order.
public final class KeyspaceImport {
  private final KeyspaceFormat format;
  private final long purgedRevision;
  private final TreeSet<Long> leases = new TreeSet<>();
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

  /// The highest revision so far.
  public long revision() {
    return newest;
  }

  /// Completes the keyspace.
  ///
  /// @param compactRevision -1: never compacted
  public void complete(long compactRevision, WriteBatch batch) {
    Check.that(compactRevision <= newest, "the compact revision exists");
    var meta = new Meta(newest, compactRevision, -1, purgedRevision);
    batch.put(format.metaKey(), format.meta(meta));
  }
}
