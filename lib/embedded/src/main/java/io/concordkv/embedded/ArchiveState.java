package io.concordkv.embedded;

import io.concordkv.embedded.log.LogArchiver;
import java.util.Optional;

/// The state of the archive of a store's log.
///
/// @param commit the last commit in the archive
/// @param lagBytes how many bytes of the log the archive lacks; at
///   [BackupOptions#archiveLagBytes()] writes wait or fail
/// @param failure why the archive cannot be written at the moment
public record ArchiveState(long commit, long lagBytes, Optional<String> failure) {
  static ArchiveState of(LogArchiver.State state) {
    return new ArchiveState(state.commit(), state.lagBytes(), state.failure());
  }
}
