package io.concordkv.backup.store;

import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.zstd.ZstdJavaDecompressor;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.crypt.EncryptionKeys;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.function.IntFunction;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Compresses, encrypts and checks the blocks of a repository (docs/formats/repository.md).
///
/// Each block has a key of its own, derived from a random salt. So there is no limit on the number
/// of blocks under one key of the operator. Used by one thread at a time.
public final class BlockSeal {
  /// Limit of the content of a block.
  public static final int MAX_BYTES = 256 << 20;

  private static final int MAGIC = 0x434B_5642; // CKVB
  private static final int VERSION = 1;
  private static final int SALT_BYTES = 32;
  private static final int CRC_BYTES = 4;

  private final @Nullable EncryptionKeys keys;
  private final IntFunction<byte[]> entropy;
  private final BlockCompression compression;
  private final ZstdJavaDecompressor decompressor = new ZstdJavaDecompressor();

  public BlockSeal(
      @Nullable EncryptionKeys keys, IntFunction<byte[]> entropy, BlockCompression compression) {
    this.compression = compression;
    this.keys = keys;
    this.entropy = entropy;
  }

  /// A seal with the same keys, for another thread.
  public BlockSeal copy() {
    return new BlockSeal(keys, entropy, compression);
  }

  public boolean encrypts() {
    return keys != null;
  }

  /// Returns the stored form of `content`. It is valid only in the object `name`.
  public Bytes seal(String name, Bytes content) {
    if (content.length() > MAX_BYTES) {
      throw BackupException.refused("a block of " + name + " exceeds the limit of 256 MiB");
    }
    var compressor = compression.compressor(content.length());
    var packed = new byte[compressor.maxCompressedLength(content.length())];
    int length =
        compressor.compress(
            content.sharedArray(),
            content.sharedOffset(),
            content.length(),
            packed,
            0,
            packed.length);
    var body = Bytes.wrap(packed, 0, length);
    var out = new ByteWriter(length + 256).u32(MAGIC).u8(VERSION).text(name).u32(content.length());
    if (keys == null) {
      out.text("").raw(body);
    } else {
      out.text(keys.newest().id()).raw(Bytes.wrap(entropy.apply(SALT_BYTES)));
      out.raw(crypt(Cipher.ENCRYPT_MODE, keys.newest(), out.toBytes(), body, name));
    }
    return out.u32(out.crc(0)).finish();
  }

  /// Returns the content of a block of the object `name`.
  public Bytes open(String name, Bytes stored) {
    int end = stored.length() - CRC_BYTES;
    if (end < CRC_BYTES
        || new ByteReader(stored.slice(end)).u32() != Crc32c.of(stored.slice(0, end))) {
      throw BackupException.damaged(name, "its checksum is wrong");
    }
    try {
      return decode(name, stored.slice(0, end));
    } catch (CorruptionError
        | MalformedInputException
        | IllegalArgumentException
        | IndexOutOfBoundsException malformed) {
      throw BackupException.damaged(name, String.valueOf(malformed.getMessage()));
    }
  }

  private Bytes decode(String name, Bytes block) {
    var in = new ByteReader(block);
    if (in.u32() != MAGIC) {
      throw BackupException.damaged(name, "it is not part of a backup");
    } else if (in.u8() != VERSION) {
      throw BackupException.refused(
          "a newer release has written the object " + name + ": use that release");
    } else if (!in.text().equals(name)) {
      throw BackupException.damaged(name, "it has the content of another object");
    }
    int length = in.u32();
    var key = key(in.text(), name);
    Bytes body;
    if (key == null) {
      body = in.rest();
    } else {
      var _ = in.raw(SALT_BYTES);
      body = crypt(Cipher.DECRYPT_MODE, key, block.slice(0, in.position()), in.rest(), name);
    }
    var content = new byte[length < 0 || length > MAX_BYTES ? 0 : length];
    if (length
        != compression
            .decompressor(content.length, decompressor)
            .decompress(
                body.sharedArray(),
                body.sharedOffset(),
                body.length(),
                content,
                0,
                content.length)) {
      throw BackupException.damaged(name, "its length is wrong");
    }
    return Bytes.wrap(content);
  }

  private @Nullable EncryptionKey key(String id, String name) {
    if (keys == null && id.isEmpty()) {
      return null;
    } else if (keys == null) {
      throw BackupException.refused(
          "the repository is encrypted with the key "
              + id
              + ", and no key is given. Name the file with this key: --key-file for a command, --backup-key-file for a member");
    } else if (id.isEmpty()) {
      throw BackupException.refused(
          "a key is given, but the object "
              + name
              + " is not encrypted. Use a new repository for encrypted backups, or --plain for this one");
    }
    var key = keys.find(id);
    if (key == null) {
      throw BackupException.refused(
          "the object %s is encrypted with the key %s, which is not in %s. Add its line there, above the newest key"
              .formatted(name, id, keys.source()));
    }
    return key;
  }

  /// The header has the salt, so the derived key is used once and needs no nonce.
  private static Bytes crypt(int mode, EncryptionKey key, Bytes header, Bytes input, String name) {
    try {
      var derivation = Mac.getInstance("HmacSHA256");
      derivation.init(new SecretKeySpec(key.secret().getEncoded(), "HmacSHA256"));
      var cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(
          mode,
          new SecretKeySpec(derivation.doFinal(header.toArray()), "AES"),
          new GCMParameterSpec(128, new byte[12]));
      return Bytes.wrap(cipher.doFinal(input.sharedArray(), input.sharedOffset(), input.length()));
    } catch (AEADBadTagException _) {
      throw BackupException.refused(
          "the given key %s is not the one that encrypted the object %s, or the object was changed. Restore the right key under this id"
              .formatted(key.id(), name));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java runtime has no AES in GCM mode", impossible);
    }
  }

  /// The SHA-256 of a stored block, which its index records.
  public static Bytes digest(Bytes stored) {
    try {
      var sha = MessageDigest.getInstance("SHA-256");
      sha.update(stored.sharedArray(), stored.sharedOffset(), stored.length());
      return Bytes.wrap(sha.digest());
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java runtime has no SHA-256", impossible);
    }
  }
}
