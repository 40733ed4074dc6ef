package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.storage.engine.ComputedPairs;

/// The stored rows of a deletion of many keys: a tombstone for each key, then its history row. They
/// equal those of single deletions, but are computed when the engine reads them.
final class DeletionRows implements ComputedPairs {
  private final KeyspaceFormat format;
  private final SortedKeys keys;
  private final long main;
  private final int sub;
  private final long keyBytes;
  private final Bytes tombstone;

  /// @param sub the number of the first deletion within the revision `main`
  /// @param keyBytes the total length of the keys
  DeletionRows(KeyspaceFormat format, SortedKeys keys, long main, int sub, long keyBytes) {
    this.format = format;
    this.keys = keys;
    this.main = main;
    this.sub = sub;
    this.keyBytes = keyBytes;
    tombstone = format.version(KeyspaceFormat.Version.TOMBSTONE);
  }

  @Override
  public long size() {
    return 2L * keys.size();
  }

  @Override
  public long bytes() {
    int both =
        format.dataKey(Bytes.EMPTY, main, sub).length()
            + tombstone.length()
            + format.historyKey(main, sub).length();
    return (long) keys.size() * both + 2 * keyBytes;
  }

  @Override
  public Bytes key(long at) {
    int deletion = deletion(at);
    return at < keys.size()
        ? format.dataKey(keys.get(deletion), main, sub + deletion)
        : format.historyKey(main, sub + deletion);
  }

  @Override
  public Bytes value(long at) {
    return at < keys.size() ? tombstone : keys.get(deletion(at));
  }

  @Override
  public long find(Bytes stored) {
    // The number of the change is in the key itself, so most other keys need no search.
    int table = KeyspaceFormat.table(stored);
    long at =
        switch (table) {
          case KeyspaceFormat.DATA -> {
            var key = format.readDataKey(stored);
            yield key.main() == main ? place(key.sub()) : -1;
          }
          case KeyspaceFormat.HISTORY -> {
            var key = format.readHistoryKey(stored);
            long place = key.main() == main ? place(key.sub()) : -1;
            yield place < 0 ? -1 : keys.size() + place;
          }
          default -> -1;
        };
    return at >= 0 && key(at).equals(stored) ? at : -1;
  }

  private int deletion(long at) {
    return (int) (at < keys.size() ? at : at - keys.size());
  }

  /// The place of the deletion with this number; -1: another change.
  private long place(int number) {
    return number >= sub && number < sub + keys.size() ? number - sub : -1;
  }
}
