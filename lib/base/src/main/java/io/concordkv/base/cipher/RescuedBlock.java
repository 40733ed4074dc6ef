package io.concordkv.base.cipher;

import static io.concordkv.base.cipher.BlockLayout.STORED_BYTES;

import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// A copy of one stored block in the header area. It is written and synced before synced bytes of
/// that block are overwritten in place, and restores them after a torn write.
final class RescuedBlock {
  private static final int AT = FileHeader.BYTES;

  /// The number of the block plus one; 0 for none.
  private static final int NUMBER_BYTES = 8;

  private RescuedBlock() {}

  /// Writes the copy. The caller syncs it.
  static void write(StoredFile file, long block, byte[] stored) {
    file.write(
        AT,
        ByteBuffer.allocate(NUMBER_BYTES).putLong(0, block + 1),
        ByteBuffer.wrap(stored, 0, STORED_BYTES));
  }

  static void clear(StoredFile file) {
    file.write(AT, ByteBuffer.allocate(NUMBER_BYTES));
  }

  /// The number of the copied block; -1 for none.
  static long number(StoredFile file) {
    var number = ByteBuffer.allocate(NUMBER_BYTES);
    file.read(AT, number);
    return number.getLong(0) - 1;
  }

  /// Decrypts the copy of `block` like [BlockCipher#open] if it is newer than the content that
  /// `cipher` found last. Returns null otherwise.
  static @Nullable PartialBlock newer(
      StoredFile file, BlockCipher cipher, SecretKeySpec key, long block, int version) {
    if (number(file) != block) {
      return null;
    }
    var copy = new PartialBlock(block);
    file.read(AT + NUMBER_BYTES, ByteBuffer.wrap(copy.stored, 0, STORED_BYTES));
    copy.length = cipher.open(key, block, copy.stored, 0, STORED_BYTES, copy.plain, 0);
    return copy.length > 0 && cipher.seal(copy.stored, 0).version() > version ? copy : null;
  }
}
