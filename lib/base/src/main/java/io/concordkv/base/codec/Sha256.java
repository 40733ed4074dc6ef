package io.concordkv.base.codec;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// The hash function SHA-256.
public final class Sha256 {
  private Sha256() {}

  /// Returns a new digest, for one thread.
  public static MessageDigest start() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java platform has SHA-256", missing);
    }
  }
}
