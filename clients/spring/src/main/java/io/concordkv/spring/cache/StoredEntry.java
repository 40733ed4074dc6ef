package io.concordkv.spring.cache;

import com.google.protobuf.ByteString;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// The value of the key of an entry: one line with the header as JSON, and the bytes of the codec.
record StoredEntry(Header header, ByteString value) {
  private static final JsonMapper JSON = new JsonMapper();
  private static final ByteString LINE_END = ByteString.copyFromUtf8("\n");

  /// @param format the codec's format
  record Header(String format, boolean isNull) {
    Header {
      Objects.requireNonNull(format);
    }
  }

  static StoredEntry of(String format, @Nullable ByteString value) {
    return new StoredEntry(
        new Header(format, value == null), value == null ? ByteString.EMPTY : value);
  }

  ByteString bytes() {
    return ByteString.copyFrom(JSON.writeValueAsBytes(header)).concat(LINE_END).concat(value);
  }

  /// Returns null for bytes that are no entry.
  static @Nullable StoredEntry parse(ByteString bytes) {
    for (int end = 0; end < bytes.size(); end++) {
      if (bytes.byteAt(end) == '\n') {
        try {
          var header = JSON.readValue(bytes.substring(0, end).toByteArray(), Header.class);
          return header == null ? null : new StoredEntry(header, bytes.substring(end + 1));
        } catch (JacksonException e) {
          return null;
        }
      }
    }
    return null;
  }
}
