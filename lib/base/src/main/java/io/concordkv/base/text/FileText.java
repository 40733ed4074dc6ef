package io.concordkv.base.text;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// The text of a file that a user has saved: UTF-8, with or without a byte order mark.
public final class FileText {
  private FileText() {}

  /// Returns the text without its byte order mark.
  ///
  /// @throws IOException if the bytes are not UTF-8. Its message has the advice for the user, and
  ///   no part of the text
  public static String decode(byte[] bytes) throws IOException {
    try {
      var text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw new IOException("it is not UTF-8 text: save it as UTF-8", e);
    }
  }
}
