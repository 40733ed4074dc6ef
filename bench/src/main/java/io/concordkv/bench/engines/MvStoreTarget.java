package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import java.nio.file.Path;
import java.util.List;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.ByteArrayDataType;
import org.jspecify.annotations.Nullable;

/// The storage engine of H2. It commits in the background every second, or after a megabyte of
/// writes; a synced write commits and syncs immediately. The store keeps the arrays that it
/// receives.
final class MvStoreTarget implements BenchTarget {
  private final MVStore store;
  private final MVMap<byte[], byte[]> map;
  private final boolean synced;

  MvStoreTarget(Path directory, TargetFactory.Way way) {
    synced = way.synced();
    var file = directory.resolve("pairs.mv").toString();
    var builder = new MVStore.Builder().fileName(file);
    store = builder.cacheSize((int) Math.max(1, way.cacheBytes() >> 20)).open();
    map =
        store.openMap(
            "pairs",
            new MVMap.Builder<byte[], byte[]>()
                .keyType(ByteArrayDataType.INSTANCE)
                .valueType(ByteArrayDataType.INSTANCE));
  }

  @Override
  public void put(Bytes key, Bytes value) {
    map.put(BenchTarget.array(key), BenchTarget.array(value));
    written();
  }

  @Override
  public void putAll(List<Bytes> keys, List<Bytes> values) {
    for (int i = 0; i < keys.size(); i++) {
      map.put(BenchTarget.array(keys.get(i)), BenchTarget.array(values.get(i)));
    }
    written();
  }

  @Override
  public void delete(Bytes key) {
    map.remove(BenchTarget.array(key));
    written();
  }

  private void written() {
    if (synced) {
      long _ = store.commit();
      store.sync();
    }
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    var value = map.get(BenchTarget.array(key));
    return value == null ? null : Bytes.wrap(value);
  }

  @Override
  public long scan(Bytes from, int limit) {
    return sum(map.cursor(BenchTarget.array(from)), limit);
  }

  @Override
  public long scanBack(int limit) {
    return sum(map.cursor(null, null, true), limit);
  }

  private static long sum(Cursor<byte[], byte[]> cursor, int limit) {
    long sum = 0;
    for (int i = 0; i < limit && cursor.hasNext(); i++) {
      var key = cursor.next();
      sum += TargetReader.sumOf(key, cursor.getValue());
    }
    return sum;
  }

  @Override
  public TargetReader reader() {
    return new SharedReader(this);
  }

  @Override
  public void settle() {
    long _ = store.commit();
  }

  @Override
  public void close() {
    store.close();
  }
}
