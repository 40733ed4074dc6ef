package io.concordkv.node.command;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.txn.CommitAttempt;
import org.jspecify.annotations.Nullable;

/// The parts of the idempotency key of a commit. The commit protocol passes it on as bytes, and the
/// coordinator's shard reads it. This class is internal.
///
/// @param request 16 random bytes, the same in all copies of one request, or empty if the key names
///   no request
/// @param fingerprint a checksum of the users and the content, [#BLOCK], or 0 if it is unknown
/// @param claim null unless the application has chosen a key
public record CommitKey(Bytes request, int fingerprint, @Nullable Claim claim) {
  /// The fingerprint of all runs of a transaction's block, whose content may differ.
  public static final int BLOCK = 1;

  /// Limit of [Claim#result].
  public static final int MAX_RESULT_BYTES = 1024;

  private static final int REQUEST_BYTES = 16;
  private static final int CLAIMING_BYTES = CommitAttempt.UNCLAIMED_KEY_BYTES + 16 + 4 + 2 + 1;

  /// A chosen key. At most one of the commits with its id takes effect.
  ///
  /// @param keyspace the keyspace whose shard with `bucket` must coordinate. It is 0 if any shard
  ///   may, because all commits with this key have the same shards
  /// @param writes whether the commit writes. If not, it only looks the key up
  /// @param result the result that repetitions of the block get, or empty if it has none
  public record Claim(WriteId id, int keyspace, int bucket, boolean writes, Bytes result) {}

  static boolean isLength(int bytes) {
    return bytes == 0
        || bytes == REQUEST_BYTES
        || bytes == CommitAttempt.UNCLAIMED_KEY_BYTES
        || (bytes >= CLAIMING_BYTES && bytes <= CLAIMING_BYTES + MAX_RESULT_BYTES);
  }

  /// Whether `key` is valid, and not empty.
  public static boolean isKey(Bytes key) {
    return !key.isEmpty() && isLength(key.length());
  }

  /// Whether `key` has more than the random bytes. Such a key is stored by format 13 or later.
  public static boolean isExtended(Bytes key) {
    return key.length() > REQUEST_BYTES;
  }

  /// Whether `key` has the result of a block, which is stored by format 14 or later.
  public static boolean hasResult(Bytes key) {
    return key.length() > CLAIMING_BYTES;
  }

  public static CommitKey of(Bytes key) {
    if (!isExtended(key)) {
      return new CommitKey(key, 0, null);
    }
    var in = new ByteReader(key);
    return new CommitKey(
        in.raw(REQUEST_BYTES),
        in.u32(),
        in.remaining() == 0
            ? null
            : new Claim(WriteId.read(in), in.u32(), in.u16(), in.flag(), in.rest()));
  }

  public Bytes encode() {
    if (fingerprint == 0) {
      return request;
    }
    var out = new ByteWriter(CLAIMING_BYTES).raw(request).u32(fingerprint);
    if (claim != null) {
      claim
          .id
          .write(out)
          .u32(claim.keyspace)
          .u16(claim.bucket)
          .flag(claim.writes)
          .raw(claim.result);
    }
    return out.finish();
  }

  public CommitKey withoutClaim() {
    return new CommitKey(request, fingerprint, null);
  }
}
