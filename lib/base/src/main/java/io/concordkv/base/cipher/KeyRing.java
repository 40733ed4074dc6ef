package io.concordkv.base.cipher;

import org.jspecify.annotations.Nullable;

/// The keys with which an [EncryptedFileSystem] wraps and unwraps the data keys of its files.
public interface KeyRing {
  /// The key of new files.
  EncryptionKey newest();

  /// The key with this id, or null if there is none.
  @Nullable EncryptionKey find(String id);

  /// The origin of the keys, for messages.
  String source();
}
