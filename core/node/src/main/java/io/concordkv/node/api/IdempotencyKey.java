package io.concordkv.node.api;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.command.BindingHolder;
import java.time.Duration;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The idempotency key of a client's write. This class is internal.
///
/// An application chooses any text, and uses it for one write. A client library generates
/// `concord.SLOT.SEQUENCE` instead. It sends the writes of a slot one after the other, so a shard
/// keeps only the result of the highest sequence number. That number is the client's time in
/// microseconds since 1970, which tells the age of a key with which an application asks again.
///
/// @param name the chosen text, or the 16 bytes of the slot
/// @param sequence from 1 on; 0 for a chosen key
/// @param ageMillis the time since the first request with this key, or [#FIRST]
/// @param boundFingerprint if not 0, the request binds the key to it in the home shard of the key
/// @param holder the request for which the key is bound, or null if the binding is permanent
public record IdempotencyKey(
    Bytes name,
    long sequence,
    long ageMillis,
    int boundFingerprint,
    @Nullable BindingHolder holder) {
  /// The longest chosen key.
  public static final int MAX_BYTES = 255;

  /// The age of a request that is not known to have a predecessor.
  public static final long FIRST = -1;

  /// The most by which the clock of a client may be ahead of a member's.
  private static final long CLOCK_OFFSET_MILLIS = Duration.ofMinutes(5).toMillis();

  private static final String PREFIX = "concord.";
  private static final Bytes PREFIX_BYTES = Bytes.of(PREFIX);
  private static final int SLOT_END = PREFIX.length() + 32;
  private static final int MAX_DIGITS = 18;

  /// @throws ConcordException if the key is empty, too long, or a malformed generated one
  public static IdempotencyKey parse(Bytes text, long ageMillis) {
    if (text.isEmpty() || text.length() > MAX_BYTES) {
      throw invalid("a key has 1 to %d bytes, not %d".formatted(MAX_BYTES, text.length()));
    }
    return text.startsWith(PREFIX_BYTES)
        ? generated(text.toUtf8(), ageMillis)
        : new IdempotencyKey(text, 0, ageMillis, 0, null);
  }

  private static IdempotencyKey generated(String text, long ageMillis) {
    int digits = text.length() - SLOT_END - 1;
    try {
      if (digits > 0 && digits <= MAX_DIGITS && text.charAt(SLOT_END) == '.') {
        var slot = Bytes.wrap(HexFormat.of().parseHex(text, PREFIX.length(), SLOT_END));
        long sequence = Long.parseLong(text, SLOT_END + 1, text.length(), 10);
        if (sequence > 0) {
          return new IdempotencyKey(slot, sequence, ageMillis, 0, null);
        }
      }
    } catch (IllegalArgumentException malformed) {
      // It gets the same error as a wrong length.
    }
    throw invalid("the prefix " + PREFIX + " is reserved for the keys that clients generate");
  }

  /// The error for a key or an age that cannot be used.
  public static ConcordException invalid(String reason) {
    var code = ErrorCode.INVALID_IDEMPOTENCY_KEY;
    return new ConcordException(code, code.message() + ": " + reason);
  }

  public boolean isChosen() {
    return sequence == 0;
  }

  /// This generated key with the highest age that its sequence number permits.
  ///
  /// @param wallMillis the time since 1970
  public IdempotencyKey askedAgain(long wallMillis) {
    long age = wallMillis - sequence / 1000 + CLOCK_OFFSET_MILLIS;
    return new IdempotencyKey(name, sequence, age > 0 ? age : wallMillis, 0, null);
  }

  /// This key for the request that binds it to the write with this fingerprint.
  public IdempotencyKey binding(int fingerprint, @Nullable BindingHolder holder) {
    return new IdempotencyKey(name, sequence, ageMillis, fingerprint, holder);
  }

  /// This key for a write in its home shard, which binds the key itself.
  public IdempotencyKey atHome(int fingerprint) {
    return new IdempotencyKey(name, sequence, ageMillis, fingerprint, null);
  }
}
