package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.lease.StoredLease;
import org.jspecify.annotations.Nullable;

/// A decoded row of a keyspace, for tools that inspect a store.
public sealed interface StoredRow {
  /// A version of a key, written by change number `sub` of the pair's revision. The pair has only a
  /// key and a revision if the version is a tombstone or the engine deleted the row.
  record Version(KeyValue pair, int sub, boolean tombstone) implements StoredRow {}

  /// The history row of a change. `key` is null if the engine deleted the row.
  record Change(long revision, int sub, @Nullable Bytes key) implements StoredRow {}

  /// A lease. Its TTL is 0 if the engine deleted the row.
  record Granted(StoredLease lease) implements StoredRow {}

  /// The current revisions of the keyspace; -1 means never.
  record State(long revision, long compactRevision, long purgedRevision) implements StoredRow {}

  /// Decodes a row; null if it belongs to no keyspace. A `value` of null marks a row that the
  /// engine deleted.
  static @Nullable StoredRow read(Bytes key, @Nullable Bytes value) {
    int keyspace = KeyspaceFormat.keyspace(key);
    var format = new KeyspaceFormat(keyspace, 0);
    return switch (KeyspaceFormat.table(key)) {
      case KeyspaceFormat.DATA -> version(format, key, value);
      case KeyspaceFormat.HISTORY -> {
        var at = format.readHistoryKey(key);
        yield new Change(at.main(), at.sub(), value);
      }
      case KeyspaceFormat.LEASE ->
          new Granted(
              new StoredLease(
                  format.readLeaseKey(key), value == null ? 0 : format.readLease(value)));
      case KeyspaceFormat.META -> state(format, key, value);
      default -> null;
    };
  }

  private static @Nullable State state(KeyspaceFormat format, Bytes key, @Nullable Bytes value) {
    if (value == null || !key.equals(format.metaKey())) {
      return null;
    }
    var meta = format.readMeta(value);
    return new State(meta.revision(), meta.compactRevision(), meta.purgedRevision());
  }

  private static Version version(KeyspaceFormat format, Bytes key, @Nullable Bytes value) {
    var at = format.readDataKey(key);
    var version = value == null ? KeyspaceFormat.Version.TOMBSTONE : format.readVersion(value);
    return new Version(version.pair(at.key(), at.main()), at.sub(), version.tombstone());
  }
}
