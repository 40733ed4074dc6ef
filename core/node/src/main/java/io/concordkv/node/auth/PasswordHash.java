package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import java.util.regex.Pattern;

/// The bcrypt hash of a password, as text in ASCII. It never appears in logs or dumps.
///
/// The start of its random salt identifies the user: a change of the password keeps it.
public record PasswordHash(Bytes text) {
  /// No password matches it.
  public static final PasswordHash NONE = new PasswordHash(Bytes.EMPTY);

  /// Marks a user whom another system authenticates. No password matches it.
  public static final PasswordHash EXTERNAL = new PasswordHash(Bytes.of("!external"));

  private static final Pattern BCRYPT =
      Pattern.compile("\\$2\\w?\\$\\d\\d\\$([./A-Za-z0-9]{8})[./A-Za-z0-9]{45}");

  /// The first 6 bytes of the salt, in the Base64 of bcrypt, or empty if this is no hash of bcrypt.
  public String userId() {
    var parts = BCRYPT.matcher(text.toUtf8());
    return parts.matches() ? parts.group(1) : "";
  }

  @Override
  public String toString() {
    return "PasswordHash";
  }
}
