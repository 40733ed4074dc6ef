package io.concordkv.sim.store;

/// Faults and activities that a seed may enable.
public enum StoreFault {
  /// The process is killed or the power is cut, at once or at a file operation.
  CRASHES,
  /// A sync, read or write fails.
  BAD_DISK,
  FULL_DISK,
  /// Bits flip, or a write is misdirected or lost.
  ROT,
  /// The store is closed and opened again.
  RESTARTS,
  /// Backups are made, also in chains, and restored.
  BACKUPS,
  /// The log is archived.
  ARCHIVE,
  /// The store migrates to another engine while clients use it.
  MOVES,
  /// Rare code paths inside the engine are forced.
  BUGGIFY,
  /// Directories and archives are cloned and reverted, as in [CopiedStores].
  COPIES
}
