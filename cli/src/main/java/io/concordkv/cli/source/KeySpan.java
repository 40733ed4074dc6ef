package io.concordkv.cli.source;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.PrefixRange;

/// The keys of a migration: all keys, or those with a prefix.
///
/// @param prefix the prefix of the keys, or empty for all keys
/// @param start first key
/// @param end exclusive end; one zero byte: no end
public record KeySpan(ByteString prefix, ByteString start, ByteString end) {
  public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public static KeySpan of(ByteString prefix) {
    var range = PrefixRange.of(prefix);
    return new KeySpan(prefix, range.key(), range.end());
  }

  /// Returns the smallest key after `key`.
  public static ByteString after(ByteString key) {
    return key.concat(ZERO);
  }

  public boolean contains(ByteString key) {
    return key.startsWith(prefix);
  }
}
