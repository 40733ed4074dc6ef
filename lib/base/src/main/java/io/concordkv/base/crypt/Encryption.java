package io.concordkv.base.crypt;

import io.concordkv.base.env.RealEnv;
import io.concordkv.base.env.RealSecrets;
import java.nio.file.Path;

/// Encrypts the files of this process.
public final class Encryption {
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
}
