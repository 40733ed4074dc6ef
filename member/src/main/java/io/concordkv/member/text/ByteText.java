package io.concordkv.member.text;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/// Converts bytes to strings and back without a loss. A byte that is not part of valid UTF-8
/// becomes an unpaired surrogate, U+DC80 to U+DCFF, which valid UTF-8 never contains (PEP 383 of
/// Python).
public final class ByteText {
  private static final int ESCAPE = 0xdc00;

  private ByteText() {}

  public static String decode(byte[] bytes) {
    return decode(bytes, 0, bytes.length);
  }

  public static String decode(byte[] bytes, int offset, int length) {
    var in = ByteBuffer.wrap(bytes, offset, length);
    var out = CharBuffer.allocate(length);
    var decoder = StandardCharsets.UTF_8.newDecoder();
    for (var result = decoder.decode(in, out, true);
        result.isMalformed();
        result = decoder.decode(in, out, true)) {
      for (var i = 0; i < result.length(); i++) {
        out.put((char) (ESCAPE | (in.get() & 0xff)));
      }
    }
    return out.flip().toString();
  }

  public static ByteString encode(String text) {
    if (text.codePoints().noneMatch(ByteText::isEscape)) {
      return ByteString.copyFromUtf8(text);
    }
    var bytes = ByteString.newOutput(text.length());
    text.codePoints()
        .forEach(point -> {
          if (isEscape(point)) {
            bytes.write(point & 0xff);
          } else {
            var character = Character.toString(point).getBytes(StandardCharsets.UTF_8);
            bytes.write(character, 0, character.length);
          }
        });
    return bytes.toByteString();
  }

  private static boolean isEscape(int codePoint) {
    return codePoint >= ESCAPE + 0x80 && codePoint <= ESCAPE + 0xff;
  }
}
