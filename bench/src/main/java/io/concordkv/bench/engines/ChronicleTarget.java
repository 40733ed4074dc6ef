package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import net.openhft.chronicle.map.ChronicleMap;
import net.openhft.chronicle.map.ChronicleMapBuilder;
import org.jspecify.annotations.Nullable;

/// Chronicle Map in a mapped file. It is unordered and has no sync.
final class ChronicleTarget implements BenchTarget {
  /// Expected number of entries, which it requires. It accepts up to ten times as many.
  private static final int ENTRIES = 1_200_000;

  private static final int MOST_TIMES = 10;

  private final ChronicleMap<byte[], byte[]> map;

  ChronicleTarget(Path directory) {
    try {
      map =
          ChronicleMapBuilder.of(byte[].class, byte[].class)
              .averageKeySize(GeneratedPairs.KEY_BYTES)
              .averageValueSize(GeneratedPairs.VALUE_BYTES)
              .entries(ENTRIES)
              .maxBloatFactor(MOST_TIMES)
              .putReturnsNull(true)
              .removeReturnsNull(true)
              .createPersistedTo(directory.resolve("pairs.dat").toFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void put(Bytes key, Bytes value) {
    map.put(BenchTarget.array(key), BenchTarget.array(value));
  }

  @Override
  public void delete(Bytes key) {
    map.remove(BenchTarget.array(key));
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    var value = map.get(BenchTarget.array(key));
    return value == null ? null : Bytes.wrap(value);
  }

  @Override
  public long scan(Bytes from, int limit) {
    throw new UnsupportedOperationException("it has no order");
  }

  @Override
  public long scanBack(int limit) {
    throw new UnsupportedOperationException("it has no order");
  }

  @Override
  public TargetReader reader() {
    return new SharedReader(this);
  }

  @Override
  public void close() {
    map.close();
  }
}
