package io.concordkv.base.cipher;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Idle ciphers: a new one costs more than a block. The preparation of another key costs almost as
/// much as a block, so a file gets the cipher that has its key.
final class CipherPool {
  private static final int MAX_IDLE = 64;

  private final AtomicReferenceArray<@Nullable BlockCipher> idle =
      new AtomicReferenceArray<>(MAX_IDLE);

  /// The place whose cipher gets another key next, if all places are taken.
  private final AtomicInteger nextVictim = new AtomicInteger();

  /// @param key the data key of the next blocks; null if none is needed
  @SuppressWarnings("ReferenceEquality") // an open file has one key object
  BlockCipher borrow(@Nullable SecretKeySpec key) {
    boolean full = true;
    for (int i = 0; i < MAX_IDLE; i++) {
      var cipher = idle.get(i);
      full &= cipher != null;
      if (cipher != null && cipher.key == key && idle.compareAndSet(i, cipher, null)) {
        return cipher;
      }
    }
    var other =
        full ? idle.getAndSet(Math.floorMod(nextVictim.getAndIncrement(), MAX_IDLE), null) : null;
    var cipher = other == null ? new BlockCipher() : other;
    cipher.key = key;
    return cipher;
  }

  void giveBack(BlockCipher cipher) {
    for (int i = 0; i < MAX_IDLE; i++) {
      if (idle.get(i) == null && idle.compareAndSet(i, null, cipher)) {
        return;
      }
    }
  }
}
