package io.concordkv.client.internal.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.concordkv.proto.mvccpb.KeyValue;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Encodes texts as UTF-8. Protobuf would replace half a surrogate pair by `?`, and so address
/// another key or name.
public final class Utf8Text {
  private Utf8Text() {}

  /// @throws IllegalArgumentException if the text is not valid Unicode
  public static ByteString encode(String text) {
    var chars = CharBuffer.wrap(text.toCharArray());
    try {
      return ByteString.copyFrom(UTF_8.newEncoder().encode(chars));
    } catch (CharacterCodingException invalid) {
      // The text may be a password, so the message does not quote it.
      throw new IllegalArgumentException(
          "a text is not valid Unicode: it has half a surrogate pair at index "
              + chars.position()
              + ". Cut texts only between code points",
          invalid);
    }
  }

  /// Returns the keys and values of key-value pairs as text, in their order.
  public static Map<String, String> decode(Iterable<KeyValue> pairs) {
    var texts = new LinkedHashMap<String, String>();
    pairs.forEach(pair -> texts.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8()));
    return texts;
  }

  /// Checks a text, or all text fields of a message.
  ///
  /// @throws IllegalArgumentException if a text is not valid Unicode
  public static void check(Object value) {
    if (value instanceof String text) {
      var _ = encode(text);
    } else if (value instanceof Message message) {
      message.getAllFields().values().forEach(Utf8Text::check);
    } else if (value instanceof List<?> repeated
        && !repeated.isEmpty()
        && !(repeated.get(0) instanceof Number)) {
      repeated.forEach(Utf8Text::check);
    }
  }
}
