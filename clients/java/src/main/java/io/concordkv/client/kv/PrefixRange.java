package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;

/// The range of all keys that begin with a prefix, as requests name it.
///
/// @param key first key of the range
/// @param end first key after the range; a zero byte: the range has no end
public record PrefixRange(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// Returns the range of keys that begin with `prefix`. An empty prefix selects all keys.
  public static PrefixRange of(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      // No key that begins with the prefix follows a last byte of 255: the byte before it counts.
      if (prefix.byteAt(last) != -1) {
        var next = ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(last) + 1)});
        return new PrefixRange(prefix, prefix.substring(0, last).concat(next));
      }
    }
    return new PrefixRange(prefix.isEmpty() ? ZERO : prefix, ZERO);
  }

  /// Returns the range of keys that begin with the UTF-8 bytes of `prefix`. An empty prefix selects
  /// all keys.
  public static PrefixRange of(String prefix) {
    return of(Utf8Text.encode(prefix));
  }
}
