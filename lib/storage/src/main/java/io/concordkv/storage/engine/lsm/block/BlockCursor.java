package io.concordkv.storage.engine.lsm.block;

import io.concordkv.base.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A cursor in a block.
public final class BlockCursor {
  private final Block block;

  /// The index of the current entry, or -1 if the cursor has no position.
  private int at = -1;

  /// The current entry: the length of the shared key prefix, the positions of the key suffix and
  /// the value, and the value code.
  private int shared;

  /// The offset of the bytes that the current key does not share with the previous one.
  private int suffix;

  /// The offset of the current value.
  private int valueStart;

  /// The encoded kind and length of that value. It is 0 for a tombstone.
  private int valueCode;

  /// Null until the first request.
  private @Nullable Bytes key;

  /// The key of the previous entry; null if unknown.
  private @Nullable Bytes before;

  public BlockCursor(Block block) {
    this.block = block;
  }

  public boolean valid() {
    return at >= 0;
  }

  public void toFirst() {
    stand(0);
  }

  public void toLast() {
    stand(block.count() - 1);
  }

  public void toCeiling(Bytes key) {
    int ceiling = block.ceiling(key);
    stand(ceiling < block.count() ? ceiling : -1);
  }

  public void toLower(Bytes key) {
    stand(block.ceiling(key) - 1);
  }

  public void next() {
    if (at + 1 == block.count()) {
      at = -1;
      return;
    }
    at++;
    before = key;
    key = null;
    read(valueStart + Block.valueLength(valueCode));
  }

  public void previous() {
    stand(at - 1);
  }

  public Bytes key() {
    var known = key;
    if (known == null) {
      known = before == null ? block.key(at) : join(before);
      key = known;
    }
    return known;
  }

  public boolean deletes() {
    return valueCode == 0;
  }

  public EntryValue stored() {
    return block.stored(valueCode, valueStart);
  }

  private void stand(int entry) {
    at = entry;
    key = null;
    before = null;
    if (entry >= 0) {
      read(block.place(entry));
    }
  }

  private void read(int place) {
    long read = block.varint(place);
    shared = Block.value(read);
    read = block.varint(Block.position(read));
    int unshared = Block.value(read);
    read = block.varint(Block.position(read));
    valueCode = Block.value(read);
    suffix = Block.position(read);
    valueStart = suffix + unshared;
  }

  private Bytes join(Bytes previous) {
    if (shared == 0) {
      return Bytes.wrap(block.data, suffix, valueStart - suffix);
    }
    int from = previous.sharedOffset();
    int length = shared + valueStart - suffix;
    // The bytes after the shared prefix are overwritten.
    var whole = Arrays.copyOfRange(previous.sharedArray(), from, from + length);
    System.arraycopy(block.data, suffix, whole, shared, valueStart - suffix);
    return Bytes.wrap(whole);
  }
}
