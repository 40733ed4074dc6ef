package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// Reads a target that is safe for concurrent reads.
record SharedReader(BenchTarget target) implements TargetReader {
  @Override
  public @Nullable Bytes get(Bytes key) {
    return target.get(key);
  }

  @Override
  public long scan(Bytes from, int limit) {
    return target.scan(from, limit);
  }

  @Override
  public long scanBack(int limit) {
    return target.scanBack(limit);
  }

  @Override
  public void close() {}
}
