package io.concordkv.replica;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Sha256;
import org.jspecify.annotations.Nullable;

/// A part of a state in a transfer.
///
/// @param name identifies the same part in the state of a receiver; null if no receiver can have it
public record SnapshotPart(@Nullable Bytes name, Bytes content) {
  /// The SHA-256 of a content, which identifies it.
  public static Bytes digest(Bytes content) {
    var sha256 = Sha256.start();
    sha256.update(content.toByteBuffer());
    return Bytes.wrap(sha256.digest());
  }
}
