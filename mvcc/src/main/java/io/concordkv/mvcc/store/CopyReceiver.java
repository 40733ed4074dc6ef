package io.concordkv.mvcc.store;

import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.WriteBatch;

/// Builds a new keyspace from the rows of a [PartialCopy]. The index in memory grows with each row,
/// so the end takes no scan. Until then the store is incomplete, and stays at revision 1.
public final class CopyReceiver {
  /// The time of a lease that a version names, until its own row arrives.
  private static final long UNKNOWN_TTL = 0;

  private final MvccStore store;
  private final KeyspaceFormat format;
  private final WriteBatch batch;

  /// Begins a piece. The caller writes `batch` before it uses `store` again.
  public CopyReceiver(MvccStore store, WriteBatch batch) {
    this.store = store;
    this.batch = batch;
    format = store.format;
    setMeta(KeyspaceFormat.Meta.INCOMPLETE);
  }

  public void add(PartialCopy.Row row) {
    int table = KeyspaceFormat.table(row.key());
    if (table == KeyspaceFormat.META) {
      complete(format.readMeta(row.value()));
      return;
    }
    batch.put(row.key(), row.value());
    if (table == KeyspaceFormat.LEASE) {
      store.keyspace.leases.redefine(
          new StoredLease(format.readLeaseKey(row.key()), format.readLease(row.value())));
    } else if (row.newest()) {
      index(format.readDataKey(row.key()), format.readVersion(row.value()));
    }
  }

  private void index(KeyspaceFormat.DataKey at, KeyspaceFormat.Version version) {
    var keyspace = store.keyspace;
    long lease = version.lease();
    if (lease != 0 && keyspace.leases.get(lease) == null) {
      keyspace.leases.grant(new StoredLease(lease, UNKNOWN_TTL));
      batch.put(format.leaseKey(lease), format.lease(UNKNOWN_TTL));
    }
    var before = keyspace.live.find(at.key());
    keyspace.leases.move(at.key(), before == null ? 0 : before.lease(), lease);
    if (version.tombstone()) {
      keyspace.live.remove(at.key());
    } else {
      keyspace.live.put(version.entry(at));
    }
  }

  /// Leases without a row of their own have ended during the copy, and their keys with them.
  private void complete(KeyspaceFormat.Meta meta) {
    for (var lease : store.leases()) {
      if (lease.ttlSeconds() == UNKNOWN_TTL) {
        store.keyspace.leases.revoke(lease.id());
        batch.delete(format.leaseKey(lease.id()));
      }
    }
    setMeta(meta);
    store.era++;
  }

  private void setMeta(KeyspaceFormat.Meta meta) {
    store.keyspace.setMeta(meta);
    batch.put(format.metaKey(), format.meta(meta));
  }
}
