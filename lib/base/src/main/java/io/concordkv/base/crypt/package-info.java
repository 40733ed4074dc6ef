/// Encryption at rest. [Encryption] encrypts the files that this process writes below a directory,
/// with the [EncryptionKeys] from a file or a command.
@NullMarked
package io.concordkv.base.crypt;

import org.jspecify.annotations.NullMarked;
