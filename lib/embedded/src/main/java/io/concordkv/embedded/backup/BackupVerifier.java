package io.concordkv.embedded.backup;

import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Findings;
import java.util.SortedMap;
import java.util.function.LongConsumer;

/// Checks that the content of a backup is valid. A matching digest does not show damage that was
/// copied. Throws a [CorruptionError] for damage.
final class BackupVerifier {
  private BackupVerifier() {}

  /// Checks the checksums in a file of an engine that was just copied. It is read again, from the
  /// cache of the operating system.
  static void verifyFile(String engine, FileSystemDirectory directory, String name) {
    var findings = new Findings(_ -> {});
    Engines.installed()
        .provider(engine)
        .checkCopy(directory.files(), directory.path(), name, findings);
    if (findings.damageCount() > 0) {
      throw new CorruptionError(
          "the store is damaged, so there is no backup of it: in the copy of its file "
              + name
              + ", "
              + summary(findings));
    }
  }

  /// Reads an archived segment of the log of that store.
  static void verifySegment(FileSystemDirectory directory, ArchivedSegment segment, long store) {
    try (var reader = new ArchivedSegment.Reader(directory, segment, store)) {
      while (reader.next() != null) {
        // Reading verifies each group.
      }
    }
  }

  /// Checks the files of an engine as `concord engine verify` does. Some engines have no such
  /// check.
  ///
  /// @param directories the directory of each file
  /// @param read receives the number of bytes of each file that was read
  static void verifyEngine(
      String engine, SortedMap<String, FileSystemDirectory> directories, LongConsumer read) {
    var provider = Engines.installed().provider(engine);
    if (provider.hasCheck()) {
      var reported = new long[1];
      var findings =
          new Findings(bytes -> {
            read.accept(bytes - reported[0]);
            reported[0] = bytes;
          });
      var _ = provider.check(new UnionFileSystem(directories), StoreLayout.ENGINE, findings);
      if (findings.damageCount() > 0) {
        throw new CorruptionError("it is an exact copy of a damaged store: " + summary(findings));
      }
    }
  }

  private static String summary(Findings findings) {
    long more = findings.damageCount() - 1;
    return findings.damages().getFirst() + (more == 0 ? "" : " (and " + more + " more)");
  }
}
