package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.embedded.backup.ProgressMeter;
import java.util.function.Consumer;

/// The progress of a backup or a restore.
///
/// @param done the bytes processed so far; in a backup, with those that its base already has
/// @param bytes the bytes to process in all
public record BackupProgress(long done, long bytes) {
  static ProgressMeter.Listener to(Consumer<BackupProgress> listener) {
    requireNonNull(listener, "progress");
    return (done, total) -> listener.accept(new BackupProgress(done, total));
  }
}
