package io.concordkv.embedded;

import io.concordkv.embedded.store.EngineCopy;
import java.util.function.Consumer;

/// The progress of a migration to another engine.
///
/// @param copied the number of pairs copied so far; 0 also before the first
/// @param pairs the estimated number of pairs to copy
/// @param behind the number of commits made since the copy began that it still lacks
public record MigrationProgress(long copied, long pairs, int behind) {
  static EngineCopy.Progress to(Consumer<MigrationProgress> listener) {
    return (copied, pairs, behind) -> listener.accept(new MigrationProgress(copied, pairs, behind));
  }
}
