package io.concordkv.base.cipher;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.function.IntFunction;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// The header of an encrypted file. It is stored twice, so one damaged sector never costs the file.
///
/// @param keyId the key that encrypts the data key
/// @param reused whether the file had other content under an earlier data key. A block that this
///   data key did not write is empty then
/// @param wrapped a nonce and the encrypted data key
record FileHeader(String keyId, boolean reused, Bytes wrapped) {
  static final int BYTES = 512;

  /// The position of the copy.
  static final int COPY_AT = BlockLayout.HEADER_BYTES - BYTES;

  private static final long MAGIC = 0x434B_5643_5259_5054L; // CKVCRYPT
  private static final int VERSION = 1;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /// A header with the data key that it contains.
  record Opened(FileHeader header, SecretKeySpec dataKey) {}

  /// Draws a data key and encrypts it with `key`.
  static Opened create(EncryptionKey key, boolean reused, IntFunction<byte[]> entropy) {
    var data = new SecretKeySpec(entropy.apply(EncryptionKey.BYTES), "AES");
    var nonce = entropy.apply(NONCE_BYTES);
    try {
      var cipher = cipher(Cipher.ENCRYPT_MODE, key, nonce, reused);
      var wrapped = Bytes.wrap(nonce).plus(Bytes.wrap(cipher.doFinal(data.getEncoded())));
      return new Opened(new FileHeader(key.id(), reused, wrapped), data);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java runtime cannot encrypt", impossible);
    }
  }

  private static Cipher cipher(int mode, EncryptionKey key, byte[] nonce, boolean reused)
      throws GeneralSecurityException {
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key.secret(), new GCMParameterSpec(TAG_BITS, nonce));
    cipher.updateAAD(new ByteWriter().u64(MAGIC).u32(VERSION).flag(reused).finish().toArray());
    return cipher;
  }

  /// Decrypts the data key. Throws if `keys` lacks the key, or has another one with its id.
  ///
  /// @param path for messages
  Opened open(KeyRing keys, String path) {
    var key = keys.find(keyId);
    if (key == null) {
      throw missingKey(keyId, keys, path, 1);
    }
    try {
      var nonce = wrapped.slice(0, NONCE_BYTES).toArray();
      var data =
          cipher(Cipher.DECRYPT_MODE, key, nonce, reused)
              .doFinal(wrapped.slice(NONCE_BYTES).toArray());
      return new Opened(this, new SecretKeySpec(data, "AES"));
    } catch (GeneralSecurityException wrong) {
      throw wrongKey(keys, path);
    }
  }

  private ConcordException wrongKey(KeyRing keys, String path) {
    return new ConcordException(
        ErrorCode.BAD_SETTING,
        "the key "
            + keyId
            + " in "
            + keys.source()
            + " is not the one that encrypted "
            + path
            + ", or the header of the file was changed. Restore the right key under this id."
            + " Nothing was changed");
  }

  static ConcordException missingKey(String id, KeyRing keys, String path, int files) {
    return new ConcordException(
        ErrorCode.BAD_SETTING,
        path
            + (files > 1 ? " and " + (files - 1) + " other files are" : " is")
            + " encrypted with the key "
            + id
            + ", which is not in "
            + keys.source()
            + ". Add its line there, above the newest key. Nothing was changed");
  }

  private Bytes encode() {
    var out = new ByteWriter(BYTES);
    out.u64(MAGIC).u32(VERSION).flag(reused).text(keyId).bytes(wrapped);
    return out.u32(out.crc(0)).finish();
  }

  /// Writes both copies and empties the place of the rescued block.
  void write(StoredFile file) {
    var area = new byte[BlockLayout.HEADER_BYTES];
    var bytes = encode();
    bytes.copyTo(area, 0);
    bytes.copyTo(area, COPY_AT);
    file.write(0, ByteBuffer.wrap(area));
  }

  /// Reads the header of `file`; null if both copies are damaged or missing.
  static @Nullable FileHeader read(StoredFile file) {
    var first = decode(file, 0);
    return first != null ? first : decode(file, COPY_AT);
  }

  private static @Nullable FileHeader decode(StoredFile file, long position) {
    var area = ByteBuffer.allocate(BYTES);
    file.read(position, area);
    var bytes = Bytes.wrap(area.array());
    var in = new ByteReader(bytes);
    if (in.u64() != MAGIC) {
      return null;
    }
    int version = in.u32();
    try {
      boolean reused = in.flag();
      var keyId = in.text();
      var wrapped = in.bytes();
      int end = in.position();
      if (in.u32() != Crc32c.of(bytes.slice(0, end))) {
        return null;
      }
      if (version != VERSION) {
        throw new ConcordException(
            ErrorCode.BAD_SETTING,
            file.path()
                + " has version "
                + version
                + " of the encrypted format, and this program knows only "
                + VERSION
                + ": use a newer program");
      }
      return new FileHeader(keyId, reused, wrapped);
    } catch (CorruptionError damaged) {
      return null;
    }
  }
}
