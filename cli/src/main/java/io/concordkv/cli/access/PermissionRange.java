package io.concordkv.cli.access;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;

/// The keys of a permission.
///
/// @param end the exclusive end. It is empty for a single key, and one zero byte for all keys from
///   `key` on
record PermissionRange(ByteString key, ByteString end) {
  private static final ByteString OPEN = ByteString.copyFrom(new byte[1]);

  /// Formats the range as `key`, `[key, end)` or `[key, <open ended>`.
  String text() {
    if (end.isEmpty()) {
      return shown(key);
    }
    return "[" + shown(key) + ", " + (end.equals(OPEN) ? "<open ended>" : shown(end) + ")");
  }

  /// Returns ` (prefix key)` if the range has all keys with a prefix, otherwise an empty text.
  String prefixText() {
    return !key.isEmpty() && !end.isEmpty() && PrefixRange.of(key).end().equals(end)
        ? " (prefix " + shown(key) + ")"
        : "";
  }

  private static String shown(ByteString bytes) {
    return ShownText.of(ByteText.decode(bytes.toByteArray()));
  }
}
