package io.concordkv.embedded;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.files.MapCodecs;
import io.concordkv.embedded.store.SurvivingKeys;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Map;
import java.util.function.Supplier;

/// Internal: checks the codecs of one `StoredMap` against its store's `CodecCatalog`. This class is
/// not part of the API, and is public only for the package `map`. Thread-safe.
///
/// A check throws an [IllegalArgumentException] if the caller sees entries with other codecs. It
/// locks no key and adds nothing to a transaction's read set.
///
/// @hidden
@SuppressWarnings({"exports", "InvalidBlockTag"}) // Error Prone does not know @hidden
public final class CodecGuard {
  private final ConcordDb db;
  private final Bytes prefix;
  private final MapCodecs used;

  /// Creates the guard of the map with the key prefix `prefix`.
  public CodecGuard(ConcordDb db, Bytes prefix, MapCodecs used) {
    this.db = db;
    this.prefix = prefix;
    this.used = used;
  }

  /// Checks the latest committed entries.
  public void check() {
    if (mayConflict()) {
      checkAndRelease(db.acquireView(), WriteBatch::new);
    }
  }

  /// Checks the entries of `snapshot`.
  public void check(Snapshot snapshot) {
    if (mayConflict()) {
      checkAndRelease(snapshot.acquireView(), WriteBatch::new);
    }
  }

  /// Checks the entries that `tx` sees, including its own.
  public void check(Transaction tx) {
    synchronized (tx) {
      tx.check();
      var written = tx.codecs.getOrDefault(prefix, MapCodecs.RAW);
      if (written.conflictsWith(used) && tx.hasPuts(prefix)) {
        throw new IllegalArgumentException(written.describeConflict(prefix, used));
      }
      // An earlier write with these codecs was checked, and the commit checks them again.
      if (!written.equals(used) && mayConflict()) {
        checkAndRelease(tx.peek(), tx::batch);
      }
    }
  }

  private boolean mayConflict() {
    var record = db.codecs().recordOf(prefix);
    return record.current().conflictsWith(used) || record.previous().conflictsWith(used);
  }

  private void checkAndRelease(SharedView content, Supplier<WriteBatch> buffered) {
    try {
      var stored = db.codecs().recordOf(prefix).upTo(content.sequence).current();
      if (stored.conflictsWith(used)
          && new SurvivingKeys(buffered.get(), false).last(content.view(), prefix) != null) {
        throw new IllegalArgumentException(stored.describeConflict(prefix, used));
      }
    } finally {
      content.release();
      content.ensureRunning();
    }
  }

  /// Commits a batch of puts with this map's codecs. The caller must not change it afterwards.
  public void put(WriteBatch entries) {
    db.commits().write(entries, Map.of(prefix, used));
  }

  /// Adds this map's codecs to the commit of `tx`. Call it after a check and before a put.
  public void beforePut(Transaction tx) {
    synchronized (tx) {
      tx.codecs.merge(
          prefix,
          used,
          (written, _) -> !written.equals(used) && tx.hasPuts(prefix) ? written.merge(used) : used);
    }
  }
}
