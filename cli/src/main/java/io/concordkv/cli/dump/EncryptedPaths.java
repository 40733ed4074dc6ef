package io.concordkv.cli.dump;

import io.concordkv.base.real.EncryptedNames;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests for the files of a store. Encryption adds a suffix to their names.
public final class EncryptedPaths {
  private EncryptedPaths() {}

  /// Whether there is a plain or an encrypted file with this name.
  public static boolean isFile(Path file) {
    return Files.isRegularFile(file) || Files.isRegularFile(Path.of(file + EncryptedNames.SUFFIX));
  }

  /// The name of `file` without its directory and without the suffix.
  public static String name(Path file) {
    return EncryptedNames.plain(String.valueOf(file.getFileName()));
  }
}
