/// The format of encrypted files: a [io.concordkv.base.env.FileSystem] above another one that
/// encrypts the content of all files; see `docs/formats/encryption.md`.
///
/// [EncryptedFileSystem] maps names, [EncryptedFile] maps positions, [BlockCipher] encrypts blocks,
/// and [FileHeader] holds the wrapped data key of a file.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.cipher;

import org.jspecify.annotations.NullMarked;
