package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The CRC32C of all versions that are readable from the compact revision up to a given one.
/// Unreadable versions are excluded, so members agree however far each has purged them.
///
/// It holds a view until it is closed. One thread at a time may use it.
public final class KeyspaceHasher implements AutoCloseable {
  private static final int TABLE_AND_KEYSPACE = 5;

  /// A step ends after it has read this much, so that other background work can run.
  private static final int STEP_BYTES = 4 << 20;

  private final CRC32C crc = new CRC32C();
  private final View view;
  private final KeyspaceFormat format;
  private final long compactRevision;
  private final long revision;

  /// The rows that are not hashed yet.
  private KeyRange rest;

  /// The last key whose version at the compact revision was visited, or null.
  private @Nullable Bytes baseOf;

  KeyspaceHasher(View view, KeyspaceFormat format, long compactRevision, long revision) {
    this.view = view;
    this.format = format;
    this.compactRevision = compactRevision;
    this.revision = revision;
    rest = format.dataRange();
  }

  /// Hashes a keyspace in `view`, which it closes at its end.
  public static KeyspaceHasher of(View view, MvccStore store, long revision) {
    return new KeyspaceHasher(view, store.format, store.compactRevision(), revision);
  }

  /// Reads the next versions. Returns whether it has read all.
  public boolean step() {
    long bytes = 0;
    try (var cursor = view.scan(rest, Order.ASCENDING)) {
      while (cursor.next()) {
        if (bytes >= STEP_BYTES) {
          rest = new KeyRange(cursor.key().detached(), rest.to());
          baseOf = baseOf == null ? null : baseOf.detached();
          return false;
        }
        var key = cursor.key();
        var value = cursor.value();
        bytes += key.length() + value.length();
        if (isReadable(key, value)) {
          add(key.slice(TABLE_AND_KEYSPACE));
          add(value);
        }
      }
    }
    return true;
  }

  /// Runs all remaining steps, and closes the hasher.
  MvccStore.KeyspaceHash finish() {
    try (this) {
      boolean complete = false;
      while (!complete) {
        complete = step();
      }
      return result();
    }
  }

  private boolean isReadable(Bytes key, Bytes value) {
    var at = format.readDataKey(key);
    if (at.main() > revision) {
      return false;
    }
    boolean readable = at.main() >= compactRevision;
    if (at.main() <= compactRevision) {
      // Of these versions, only the newest one was still readable at the compaction.
      readable |= !at.key().equals(baseOf) && !format.readVersion(value).tombstone();
      baseOf = at.key();
    }
    return readable;
  }

  /// The hash, after the last step.
  public MvccStore.KeyspaceHash result() {
    return new MvccStore.KeyspaceHash((int) crc.getValue(), revision, compactRevision);
  }

  @Override
  public void close() {
    view.close();
  }

  private void add(Bytes bytes) {
    int length = bytes.length();
    for (int shift = 24; shift >= 0; shift -= 8) {
      crc.update(length >>> shift);
    }
    crc.update(bytes.sharedArray(), bytes.sharedOffset(), length);
  }
}
