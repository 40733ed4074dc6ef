package io.concordkv.base.real;

/// The names of encrypted files: those of the plain files with a suffix.
public final class EncryptedNames {
  public static final String SUFFIX = ".enc";

  private EncryptedNames() {}

  /// The name of the file without the suffix.
  public static String plain(String name) {
    return name.endsWith(SUFFIX) ? name.substring(0, name.length() - SUFFIX.length()) : name;
  }
}
