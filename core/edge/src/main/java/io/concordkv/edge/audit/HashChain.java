package io.concordkv.edge.audit;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Links the lines of the log. The hash of a line covers the hash before it and the text of the
/// line: HMAC-SHA-256, with an empty sequence of zeros as key if there is none.
final class HashChain {
  static final int HASH_CHARS = 64;

  /// The hash before the first line.
  static final String START = "0".repeat(HASH_CHARS);

  private static final String FIELD = ",\"hash\":\"";
  private static final String END = "\"}";

  private static final String ALGORITHM = "HmacSHA256";

  private final Mac mac;

  HashChain(@Nullable SecretKeySpec key) {
    try {
      mac = Mac.getInstance(ALGORITHM);
      mac.init(key == null ? key(new byte[32]) : key);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java runtime has no HMAC-SHA-256", impossible);
    }
  }

  static SecretKeySpec key(byte[] secret) {
    return new SecretKeySpec(secret, ALGORITHM);
  }

  private String hash(String before, String text) {
    mac.update(before.getBytes(StandardCharsets.US_ASCII));
    return HexFormat.of().formatHex(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
  }

  /// Adds the hash to a JSON object without its closing brace.
  String seal(String before, String text) {
    return text + FIELD + hash(before, text) + END;
  }

  /// Whether `line` has the right hash behind a line with the hash `before`.
  boolean follows(String before, String line) {
    int end = line.length() - HASH_CHARS - FIELD.length() - END.length();
    return end > 0 && line.equals(seal(before, line.substring(0, end)));
  }

  /// The hash in `line`; null if there is none.
  static @Nullable String of(String line) {
    int at = line.length() - END.length() - HASH_CHARS;
    return at > FIELD.length() && line.endsWith(END) && line.startsWith(FIELD, at - FIELD.length())
        ? line.substring(at, at + HASH_CHARS)
        : null;
  }

  /// The number in `line`; -1 if there is none.
  static long number(String line) {
    var start = "{\"n\":";
    int end = line.indexOf(',');
    if (!line.startsWith(start) || end < 0 || end - start.length() > 18) {
      return -1;
    }
    try {
      return Long.parseLong(line.substring(start.length(), end));
    } catch (NumberFormatException changed) {
      return -1;
    }
  }
}
