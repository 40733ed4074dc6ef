package io.concordkv.storage.engine.checkpoint;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;

/// The remains of a failed copy of an engine.
public final class UnfinishedCopy {
  private UnfinishedCopy() {}

  /// Removes the directory with its files as far as the disk allows; the error that stopped the
  /// copy may prevent that too. Blocks.
  ///
  /// @param why the error of the copy; receives removal errors as suppressed exceptions
  public static void remove(FileSystem files, String directory, FileException why) {
    try {
      if (files.exists(directory)) {
        files.list(directory).forEach(name -> files.delete(directory + "/" + name));
        files.syncDirectory(directory); // no file of it comes back without the directory
        files.delete(directory);
      }
    } catch (FileException left) {
      why.addSuppressed(left);
    }
  }
}
