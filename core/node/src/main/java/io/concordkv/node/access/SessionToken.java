package io.concordkv.node.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Sha256;
import io.concordkv.node.api.CallerCredentials;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// A token of a session in etcd's form: a random secret, a dot, and the log position of the login.
/// Members keep and replicate only the hash of the secret.
///
/// @param secret SHA-256 of the random part
public record SessionToken(Bytes secret, long index) {
  /// Returns null if `text` has another form.
  static @Nullable SessionToken parse(String text) {
    int dot = text.indexOf('.');
    if (dot < 0 || dot != text.lastIndexOf('.')) {
      return null;
    }
    try {
      return new SessionToken(
          hash(text.substring(0, dot)), Long.parseUnsignedLong(text.substring(dot + 1)));
    } catch (NumberFormatException noPosition) {
      return null;
    }
  }

  /// Returns null unless the credentials are the token of a session.
  static @Nullable SessionToken of(CallerCredentials credentials) {
    return credentials instanceof CallerCredentials.Token(var text) ? parse(text) : null;
  }

  static String format(String secret, long index) {
    return secret + "." + Long.toUnsignedString(index);
  }

  static Bytes hash(String secret) {
    var digest = Sha256.start();
    return Bytes.wrap(digest.digest(secret.getBytes(StandardCharsets.UTF_8)));
  }
}
