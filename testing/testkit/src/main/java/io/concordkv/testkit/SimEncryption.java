package io.concordkv.testkit;

import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.FileSystem;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Encryption of the files of simulated nodes: off by default. [Simulation#encrypted] switches it
/// on for one simulation, and `-Dconcord.encrypted=true` for all.
public final class SimEncryption {
  private static volatile @Nullable EncryptionKeys keys =
      Boolean.getBoolean("concord.encrypted") ? key("k1") : null;

  private SimEncryption() {}

  /// Keys with one key, whose bytes follow from `id`.
  public static EncryptionKeys key(String id) {
    return EncryptionKeys.parse(id + " " + "%064x".formatted(id.hashCode()), "the simulation");
  }

  /// Encrypts the files of all nodes that start from here on; null for plain files.
  public static void use(@Nullable EncryptionKeys next) {
    keys = next;
  }

  /// Whether the files of nodes that start from here on are encrypted.
  public static boolean on() {
    return keys != null;
  }

  /// @param own the keys of a single simulation, or null for the keys that all share
  static FileSystem over(FileSystem files, @Nullable EncryptionKeys own, SplittableRandom chance) {
    var present = own == null ? keys : own;
    return present == null
        ? files
        : new EncryptedFileSystem(files, present, bytes -> draw(chance, bytes));
  }

  private static byte[] draw(SplittableRandom chance, int bytes) {
    var drawn = new byte[bytes];
    chance.nextBytes(drawn);
    return drawn;
  }
}
