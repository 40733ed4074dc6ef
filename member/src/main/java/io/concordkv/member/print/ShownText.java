package io.concordkv.member.print;

import com.google.protobuf.ByteString;
import io.concordkv.member.text.ByteText;

/// Text of users for terminals. Control characters could change the terminal or fake output, so
/// they become visible escapes such as `\x1b`.
public final class ShownText {
  private ShownText() {}

  /// Returns `text` with escapes in place of all control characters.
  public static String of(String text) {
    return escaped(text, "");
  }

  /// Returns `text` with escapes in place of all control characters but line breaks and tabs.
  public static String ofLines(String text) {
    return escaped(text, "\n\t");
  }

  /// Returns the text of `bytes` with the escapes of [#ofLines(String)]. Bytes that are not UTF-8
  /// become escapes, too.
  public static String ofLines(ByteString bytes) {
    return ofLines(ByteText.decode(bytes.toByteArray()));
  }

  private static String escaped(String text, String kept) {
    if (text.codePoints().noneMatch(point -> controls(point) && kept.indexOf(point) < 0)) {
      return text;
    }
    var shown = new StringBuilder(text.length() + 16);
    text.codePoints()
        .forEach(point -> {
          if (!controls(point) || kept.indexOf(point) >= 0) {
            shown.appendCodePoint(point);
          } else if (point < 0x100 || isByte(point)) {
            shown.append("\\x%02x".formatted(point & 0xff));
          } else {
            shown.append("\\u%04x".formatted(point));
          }
        });
    return shown.toString();
  }

  /// Whether a terminal may act on this character, or reorder the text because of it.
  private static boolean controls(int point) {
    return Character.isISOControl(point)
        || isByte(point)
        || point == 0x200e
        || point == 0x200f
        || (point >= 0x2028 && point <= 0x202e)
        || (point >= 0x2066 && point <= 0x2069);
  }

  /// Whether [ByteText] made this of a byte that is not UTF-8.
  private static boolean isByte(int point) {
    return point >= 0xdc80 && point <= 0xdcff;
  }
}
