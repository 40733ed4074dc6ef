package io.concordkv.storage.engine.lsm.block;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Builds a block. A key is stored without the prefix that it shares with the previous one, except
/// at restart points.
public final class BlockWriter {
  /// A block is not expected to be as large as the previous one if that was larger than this.
  private static final int MAX_CAPACITY = 1 << 20;

  private final int interval;

  /// The entries of the current block.
  private ByteWriter out;

  /// The offsets of the entries with a complete key.
  private int[] restarts = new int[16];

  /// The number of those entries.
  private int restartCount;

  /// The number of entries in the current block.
  private int entries;

  /// The previous key, or empty at the start of a block.
  private Bytes last = Bytes.EMPTY;

  public BlockWriter(int interval, int capacity) {
    this.interval = interval;
    this.out = new ByteWriter(capacity);
  }

  public void add(Bytes key, @Nullable Bytes value) {
    add(key, value == null ? Bytes.EMPTY : value, value == null ? 0 : value.length() + 1);
  }

  public void refer(Bytes key, ValueReference reference) {
    var value = reference.encoded();
    add(key, value, Block.REFERENCE | (value.length() + 1));
  }

  private void add(Bytes key, Bytes value, int valueCode) {
    int shared = 0;
    if (entries % interval == 0) {
      if (restartCount == restarts.length) {
        restarts = Arrays.copyOf(restarts, 2 * restartCount);
      }
      restarts[restartCount++] = out.size();
    } else {
      shared = shared(last, key);
    }
    out.varint(shared).varint(key.length() - shared);
    out.varint(valueCode);
    out.raw(key.slice(shared)).raw(value);
    last = key;
    entries++;
  }

  public boolean isEmpty() {
    return entries == 0;
  }

  public int size() {
    return out.size() + 4 * restartCount + 4;
  }

  /// Returns the block and starts the next one.
  public Bytes finish() {
    for (int i = 0; i < restartCount; i++) {
      out.u32(restarts[i]);
    }
    out.u32(restartCount);
    var block = out.finish();
    out = new ByteWriter(Math.min(block.sharedArray().length, MAX_CAPACITY));
    restartCount = 0;
    entries = 0;
    last = Bytes.EMPTY;
    return block;
  }

  /// The length of the common prefix of two keys.
  public static int shared(Bytes a, Bytes b) {
    int limit = Math.min(a.length(), b.length());
    int differs =
        Arrays.mismatch(
            a.sharedArray(),
            a.sharedOffset(),
            a.sharedOffset() + limit,
            b.sharedArray(),
            b.sharedOffset(),
            b.sharedOffset() + limit);
    return differs < 0 ? limit : differs;
  }
}
