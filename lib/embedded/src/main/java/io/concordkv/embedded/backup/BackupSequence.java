package io.concordkv.embedded.backup;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.CommitHistory;
import java.util.ArrayList;
import java.util.List;

/// Orders the backups of a store by their commits, since their times may be wrong. Internal.
public final class BackupSequence {
  private record Known(String name, long store, long lastCommit, CommitHistory history) {
    boolean follows(Known other) {
      return store == other.store
          && lastCommit > other.lastCommit
          && history.continues(other.history);
    }
  }

  private BackupSequence() {}

  /// Moves each backup before those that continue its history, and keeps the order otherwise.
  /// Blocks.
  public static List<String> order(FileSystemDirectory parent, List<String> names) {
    var ordered = new ArrayList<Known>();
    for (var name : names) {
      var next = read(parent, name);
      ordered.add((int) ordered.stream().takeWhile(each -> !each.follows(next)).count(), next);
    }
    return ordered.stream().map(Known::name).toList();
  }

  private static Known read(FileSystemDirectory parent, String name) {
    try {
      var manifest = BackupManifest.read(parent, name);
      var origin = BackupOrigin.of(parent, new BackupManifest.Named(name, manifest));
      return new Known(name, manifest.store(), manifest.to(), origin.history());
    } catch (ConcordException | CorruptionError | FileException _) {
      return new Known(name, 0, 0, CommitHistory.UNKNOWN);
    }
  }
}
