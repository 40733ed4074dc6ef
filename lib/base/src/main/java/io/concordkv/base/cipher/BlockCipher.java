package io.concordkv.base.cipher;

import static io.concordkv.base.cipher.BlockLayout.BLOCK_BYTES;
import static io.concordkv.base.cipher.BlockLayout.SEALS_BYTES;
import static io.concordkv.base.cipher.BlockLayout.SEAL_BYTES;
import static io.concordkv.base.cipher.BlockLayout.STORED_BYTES;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Encrypts and decrypts single blocks. Used by one thread at a time.
///
/// A block is an AES-256-GCM message. Its seal has the length, the nonce and the tag. Appended
/// bytes continue the key stream of the nonce, so the bytes before them stay as they are on disk.
/// Their seal then has a tag of its own nonce over the whole ciphertext (GMAC), since a second GCM
/// tag of the same nonce would reveal the authentication key. That seal goes to the other place:
/// after a torn write, the earlier seal still describes the earlier bytes.
final class BlockCipher {
  static final int NONCE_BYTES = 12;

  /// The result of [#open] for a block that was never written: zeros.
  static final int UNWRITTEN = 0;

  /// The result of [#open] for a block without a valid seal.
  static final int DAMAGED = -1;

  /// The content of damaged blocks. No format accepts it: it is no text, and all lengths and
  /// checksums are wrong.
  static final byte FILLER = (byte) 0xFF;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private static final int TAG_BYTES = 16;

  // seal = version:u32 length:u16 appended:u16 nonce:12 tagNonce:12 tag:16
  private static final int NONCE_AT = 8;
  private static final int TAG_NONCE_AT = NONCE_AT + NONCE_BYTES;
  private static final int TAG_AT = TAG_NONCE_AT + NONCE_BYTES;

  /// The counter of the first data in the key stream of GCM (NIST SP 800-38D, 7.1).
  private static final int FIRST_COUNTER = 2;

  private static final int AES_BYTES = 16;

  private static final byte[] ZEROS = new byte[STORED_BYTES];

  private final Cipher gcm;
  private final Cipher ctr;
  private final byte[] place = new byte[8 + NONCE_AT + NONCE_BYTES];
  private final byte[] saved = new byte[TAG_BYTES];

  /// Memory for one block of content.
  final byte[] plain = new byte[BLOCK_BYTES];

  /// Scratch space, which grows to the largest block.
  private byte[] buffer = new byte[0];

  /// The key that the ciphers are prepared for. Owned by [CipherPool].
  @Nullable SecretKeySpec key;

  /// The index of the valid seal after [#open].
  private int seal;

  /// Whether the last opened block has a newer seal that is not valid.
  private boolean doubtful;

  BlockCipher() {
    try {
      gcm = Cipher.getInstance("AES/GCM/NoPadding");
      ctr = Cipher.getInstance("AES/CTR/NoPadding");
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("this Java runtime has no AES in GCM mode", missing);
    }
  }

  /// Memory for `blocks` stored blocks and a tag, until the next call.
  byte[] buffer(int blocks) {
    int bytes = blocks * STORED_BYTES + TAG_BYTES;
    if (buffer.length < bytes) {
      buffer = new byte[bytes];
    }
    return buffer;
  }

  /// The fields of a seal.
  static final class Seal {
    private final int index;
    private final int version;
    private final byte[] nonce;

    /// @param nonce is not copied
    Seal(int index, int version, byte[] nonce) {
      this.index = index;
      this.version = version;
      this.nonce = nonce;
    }

    int index() {
      return index;
    }

    int version() {
      return version;
    }

    byte[] nonce() {
      return nonce;
    }
  }

  /// Whether the last opened block is damaged, or has only content from before its last write.
  boolean isDoubtful() {
    return doubtful;
  }

  /// The seal that the last call of [#open] found valid in `stored`.
  Seal seal(byte[] stored, int at) {
    int from = at + seal * SEAL_BYTES;
    return new Seal(
        seal,
        (int) INT.get(stored, from),
        Arrays.copyOfRange(stored, from + NONCE_AT, from + TAG_NONCE_AT));
  }

  /// Encrypts `length` bytes of `plain` as the block with this number and version. The seal goes to
  /// the first place; the second one is emptied.
  void seal(
      SecretKeySpec key,
      long block,
      int version,
      byte[] nonce,
      byte[] plain,
      int from,
      int length,
      byte[] stored,
      int at) {
    Arrays.fill(stored, at, at + SEALS_BYTES, (byte) 0);
    header(stored, at, version, length, false, nonce);
    try {
      gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
      gcm.updateAAD(place(block, stored, at), 0, 8 + NONCE_AT);
      // The tag lands behind the ciphertext, where the next block may begin.
      int end = at + SEALS_BYTES + length;
      System.arraycopy(stored, end, saved, 0, TAG_BYTES);
      gcm.doFinal(plain, from, length, stored, at + SEALS_BYTES);
      System.arraycopy(stored, end, stored, at + TAG_AT, TAG_BYTES);
      System.arraycopy(saved, 0, stored, end, TAG_BYTES);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("cannot encrypt", impossible);
    }
  }

  /// Encrypts the bytes `from` to `to` of `plain` behind the ciphertext in `stored`, with the key
  /// stream of `nonce`, and writes the seal `index`.
  ///
  /// @param tagNonce used for this seal only
  void append(
      SecretKeySpec key,
      long block,
      Seal next,
      byte[] tagNonce,
      byte[] plain,
      int from,
      int to,
      byte[] stored) {
    int seal = next.index * SEAL_BYTES;
    header(stored, seal, next.version, to, true, next.nonce);
    System.arraycopy(tagNonce, 0, stored, seal + TAG_NONCE_AT, NONCE_BYTES);
    try {
      stream(key, next.nonce, from);
      ctr.doFinal(plain, from, to - from, stored, SEALS_BYTES + from);
      authenticate(Cipher.ENCRYPT_MODE, key, block, stored, 0, seal, to);
      gcm.doFinal(stored, seal + TAG_AT);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("cannot encrypt", impossible);
    }
  }

  /// Prepares the key stream of `nonce` from the content byte `from` on.
  private void stream(SecretKeySpec key, byte[] nonce, int from) throws GeneralSecurityException {
    var counter = Arrays.copyOf(nonce, AES_BYTES);
    INT.set(counter, NONCE_BYTES, FIRST_COUNTER + from / AES_BYTES);
    ctr.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter));
    int skipped = from % AES_BYTES;
    if (skipped > 0) {
      ctr.update(ZEROS, 0, skipped, new byte[AES_BYTES], 0);
    }
  }

  /// Prepares the tag over the ciphertext of an appended block.
  private void authenticate(
      int mode, SecretKeySpec key, long block, byte[] stored, int at, int seal, int length)
      throws GeneralSecurityException {
    var nonce = Arrays.copyOfRange(stored, seal + TAG_NONCE_AT, seal + TAG_AT);
    gcm.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
    gcm.updateAAD(place(block, stored, seal), 0, place.length);
    gcm.updateAAD(stored, at + SEALS_BYTES, length);
  }

  private static void header(
      byte[] stored, int seal, int version, int length, boolean appended, byte[] nonce) {
    INT.set(stored, seal, version);
    INT.set(stored, seal + 4, length << 16 | (appended ? 1 : 0));
    System.arraycopy(nonce, 0, stored, seal + NONCE_AT, NONCE_BYTES);
  }

  /// The authenticated position: number of the block, then the seal up to its nonce.
  private byte[] place(long block, byte[] stored, int seal) {
    LONG.set(place, 0, block);
    System.arraycopy(stored, seal, place, 8, NONCE_AT + NONCE_BYTES);
    return place;
  }

  /// Decrypts a stored block into `plain`, which gets a whole block. Returns the length of the
  /// content, [#UNWRITTEN] or [#DAMAGED]. Zeros follow the content. [#FILLER] follows it if the
  /// last write to the block was torn or is damaged.
  ///
  /// @param stored has at least 16 bytes behind the block
  /// @param available the number of bytes of the block in the file
  int open(
      SecretKeySpec key, long block, byte[] stored, int at, int available, byte[] plain, int to) {
    doubtful = false;
    int newer = newerSeal(stored, at);
    for (int index : new int[] {newer, 1 - newer}) {
      int length = open(key, block, stored, at, at + index * SEAL_BYTES, available, plain, to);
      if (length > 0) {
        seal = index;
        Arrays.fill(plain, to + length, to + BLOCK_BYTES, doubtful ? FILLER : 0);
        return length;
      }
      doubtful = true;
    }
    boolean blank = Arrays.mismatch(stored, at, at + available, ZEROS, 0, available) < 0;
    doubtful = !blank;
    Arrays.fill(plain, to, to + BLOCK_BYTES, blank ? 0 : FILLER);
    return blank ? UNWRITTEN : DAMAGED;
  }

  private static int newerSeal(byte[] stored, int at) {
    int first = (int) INT.get(stored, at);
    int second = (int) INT.get(stored, at + SEAL_BYTES);
    return Integer.compareUnsigned(second, first) > 0 ? 1 : 0;
  }

  /// Returns the length of the content, or 0 if the seal is not valid.
  private int open(
      SecretKeySpec key,
      long block,
      byte[] stored,
      int at,
      int seal,
      int available,
      byte[] plain,
      int to) {
    int form = (int) INT.get(stored, seal + 4);
    int length = form >>> 16;
    int appended = form & 0xFFFF;
    if (length == 0 || length > BLOCK_BYTES || length > available - SEALS_BYTES || appended > 1) {
      return 0;
    }
    int end = at + SEALS_BYTES + length;
    try {
      var nonce = Arrays.copyOfRange(stored, seal + NONCE_AT, seal + TAG_NONCE_AT);
      if (appended == 1) {
        authenticate(Cipher.DECRYPT_MODE, key, block, stored, at, seal, length);
        gcm.doFinal(stored, seal + TAG_AT, TAG_BYTES, saved, 0);
        stream(key, nonce, 0);
        ctr.doFinal(stored, at + SEALS_BYTES, length, plain, to);
        return length;
      }
      gcm.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
      gcm.updateAAD(place(block, stored, seal), 0, 8 + NONCE_AT);
      System.arraycopy(stored, end, saved, 0, TAG_BYTES);
      System.arraycopy(stored, seal + TAG_AT, stored, end, TAG_BYTES);
      try {
        gcm.doFinal(stored, at + SEALS_BYTES, length + TAG_BYTES, plain, to);
      } finally {
        System.arraycopy(saved, 0, stored, end, TAG_BYTES);
      }
      return length;
    } catch (AEADBadTagException wrong) {
      return 0;
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("cannot decrypt", impossible);
    }
  }
}
