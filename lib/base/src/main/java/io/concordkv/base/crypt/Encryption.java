package io.concordkv.base.crypt;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.real.RealSecrets;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Encrypts the files of this process.
public final class Encryption {
  /// The directories in which the program accepts plain copies of encrypted data.
  private static final Set<Path> PLAIN = ConcurrentHashMap.newKeySet();

  private Encryption() {}

  /// Reads the keys in a file; see [EncryptionKeys#parse].
  public static EncryptionKeys keysInFile(Path file) {
    return EncryptionKeys.parse(RealSecrets.ofFile(file), file.toString());
  }

  /// Reads the keys from the output of a shell command. Messages do not contain the command, which
  /// may have a token in it.
  public static EncryptionKeys keysFromCommand(String command) {
    return EncryptionKeys.parse(
        RealSecrets.ofCommand(command), "the output of the encryption key command");
  }

  /// Encrypts all files in and below `directory` that this process writes from here on, and
  /// decrypts those that it reads. Call it before a store there is opened.
  public static void use(Path directory, EncryptionKeys keys) {
    RealEnv.layerFiles(
        directory, files -> new EncryptedFileSystem(files, keys, RealEnv::randomBytes));
  }

  /// Permits unencrypted backups, log archives, restores and repairs of encrypted data in and below
  /// `directory`. It has no effect on a directory with keys.
  public static void allowPlaintext(Path directory) {
    PLAIN.add(directory.toAbsolutePath().normalize());
  }

  /// Internal: throws a [ConcordException] if a copy of the encrypted directory `source` would be
  /// plaintext in `target`, and the program has not permitted that.
  public static void checkCopy(Path source, Path target) {
    if (RealEnv.filesIn(source).encrypts()
        && !RealEnv.filesIn(target).encrypts()
        && PLAIN.stream().noneMatch(target.toAbsolutePath().normalize()::startsWith)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "%s is encrypted, but its copy in %s would be plaintext. Call Encryption.use for a directory above the copy, or Encryption.allowPlaintext to accept that"
              .formatted(source, target));
    }
  }
}
