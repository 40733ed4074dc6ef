package io.concordkv.bench.engines;

import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/// A store to measure.
///
/// @param survives readable text: which acknowledged writes survive without a sync after the death
///   of the process (`kill -9`) and after a power cut
record TargetFactory(String name, Set<Trait> traits, String survives, Opener opener) {
  enum Trait {
    /// Supports scans.
    ORDERED,
    /// Stores its content in files and has it again after reopening.
    ON_DISK,
    /// Several threads may read concurrently.
    READERS,
    /// Can sync every write before it acknowledges it. Several threads may then write concurrently.
    SYNCS,
    /// Only synced writes are measured.
    ONLY_SYNCED
  }

  /// Options for opening a target.
  ///
  /// @param synced sync every write before it is acknowledged; otherwise stores sync once a second
  /// @param cacheBytes size of the block or page cache, if the target has one
  /// @param bufferBytes size of the write buffer in memory
  /// @param transactional whether [BenchTarget#exchange] is used
  record Way(boolean synced, long cacheBytes, long bufferBytes, boolean transactional) {

    Way durable() {
      return new Way(true, cacheBytes, bufferBytes, false);
    }
  }

  interface Opener {
    /// Opens or creates the store in `directory`, which exists and belongs to it alone.
    BenchTarget open(Path directory, Way way);
  }

  TargetFactory {
    traits = Collections.unmodifiableSet(traits);
  }

  static TargetFactory of(String name, String survives, Opener opener, Trait first, Trait... more) {
    return new TargetFactory(name, EnumSet.of(first, more), survives, opener);
  }

  boolean is(Trait trait) {
    return traits.contains(trait);
  }

  BenchTarget open(Path directory, Way way) {
    return opener.open(directory, way);
  }
}
