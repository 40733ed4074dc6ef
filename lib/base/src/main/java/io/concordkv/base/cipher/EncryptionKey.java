package io.concordkv.base.cipher;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.crypto.spec.SecretKeySpec;

/// A key that encrypts the data keys of files.
///
/// @param id 1 to 64 letters, digits, `.`, `_` and `-`; stored in each file in plain text
public record EncryptionKey(String id, SecretKeySpec secret) {
  /// The length of a secret.
  public static final int BYTES = 32;

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  public EncryptionKey {
    if (!ID.matcher(id).matches()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the id of an encryption key has 1 to 64 letters, digits, '.', '_' and '-'");
    }
  }

  /// @param secret 32 bytes
  public static EncryptionKey of(String id, byte[] secret) {
    if (secret.length != BYTES) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the encryption key " + id + " has " + secret.length + " bytes instead of " + BYTES);
    }
    return new EncryptionKey(id, new SecretKeySpec(secret, "AES"));
  }

  /// The line of a key file for this key.
  public String line() {
    return id + " " + HexFormat.of().formatHex(secret.getEncoded());
  }

  /// The id only: logs and messages never contain the key.
  @Override
  public String toString() {
    return id;
  }
}
