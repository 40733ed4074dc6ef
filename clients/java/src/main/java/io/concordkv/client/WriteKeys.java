package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.internal.transaction.StoreTransactions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;

/// Generates the idempotency keys of a client, and checks those of applications. It is thread-safe.
///
/// A generated key has a random slot and a sequence number. A shard keeps one result for each slot,
/// so the client reuses as few slots as possible. The number is the time in microseconds, by which
/// a member knows whether the result may have expired.
final class WriteKeys {
  /// The start of all generated keys.
  static final String PREFIX = "concord.";

  private static final int MAX_KEY_BYTES = 255;
  private static final int MAX_FREE_SLOTS = 4096;

  private final int maxFreeSlots;

  /// The last key of each free slot, the latest one first.
  private final Deque<Generated> free = new ArrayDeque<>();

  /// A generated key.
  ///
  /// @param slot in hexadecimal digits
  record Generated(String slot, long sequence) {
    /// Returns the key of a slot of 16 bytes that only looks a result up.
    static Generated expired(ByteString slot) {
      return new Generated(HexFormat.of().formatHex(slot.toByteArray()), 1);
    }

    Generated next() {
      return new Generated(slot, Math.max(sequence + 1, System.currentTimeMillis() * 1000));
    }

    String text() {
      return PREFIX + slot + "." + sequence;
    }
  }

  WriteKeys() {
    this(MAX_FREE_SLOTS);
  }

  WriteKeys(int maxFreeSlots) {
    this.maxFreeSlots = maxFreeSlots;
  }

  /// Returns the key for a new write.
  Generated acquire() {
    Generated last;
    synchronized (this) {
      last = free.pollFirst();
    }
    return (last == null ? Generated.expired(StoreTransactions.newKey()) : last).next();
  }

  /// Frees the slot of a write whose outcome is known.
  synchronized void release(Generated used) {
    if (free.size() < maxFreeSlots) {
      free.addFirst(used);
    }
  }

  /// Returns the key of an application.
  ///
  /// @throws IllegalArgumentException unless it has 1 to 255 bytes in UTF-8
  static String checked(String key) {
    int bytes = Utf8Text.encode(key).size();
    if (bytes == 0 || bytes > MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "an idempotency key has 1 to " + MAX_KEY_BYTES + " bytes, not " + bytes);
    }
    return key;
  }
}
