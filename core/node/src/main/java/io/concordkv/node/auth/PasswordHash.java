package io.concordkv.node.auth;

import io.concordkv.base.Bytes;

/// The bcrypt hash of a password, as text in ASCII. It never appears in logs or dumps.
public record PasswordHash(Bytes text) {
  /// No password matches it.
  public static final PasswordHash NONE = new PasswordHash(Bytes.EMPTY);

  /// Marks a user whom another system authenticates. No password matches it.
  public static final PasswordHash EXTERNAL = new PasswordHash(Bytes.of("!external"));

  @Override
  public String toString() {
    return "PasswordHash";
  }
}
