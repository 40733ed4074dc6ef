package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;

/// Checks a value file of a closed store: all checksums, and whether the values follow one another
/// without gaps.
public final class ValueFileVerifier {
  private ValueFileVerifier() {}

  /// Checks the valid copy of the file. Continues after a damaged value.
  public static void check(
      FileSystem files,
      String directory,
      ValueFileUsage use,
      FileCopies copies,
      Findings findings) {
    var path = ValueFileFormat.path(directory, use.file(), copies);
    var file = new ValueFile(files, path, use.file(), use.fileBytes());
    try {
      findings.file(use.fileBytes());
      var walk = file.walk();
      if (walk.next() > 0) {
        while (checkOne(walk, findings)) {
          // Each call checks one value.
        }
      }
    } catch (CorruptionError damaged) {
      // Without the lengths the positions of values are unknown.
      findings.damaged(damaged);
    } finally {
      file.close();
    }
  }

  private static boolean checkOne(ValueFile.Walk walk, Findings findings) {
    try {
      return walk.next() > 0;
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      return true;
    }
  }
}
