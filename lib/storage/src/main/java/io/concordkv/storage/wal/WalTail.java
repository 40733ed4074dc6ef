package io.concordkv.storage.wal;

/// The state of the end of the log at opening.
public enum WalTail {
  /// The last group is complete.
  CLEAN,
  /// The last group was interrupted while it was written. It was never acknowledged, so nothing is
  /// lost.
  TORN,
  /// The last group is damaged although the marker says that it was acknowledged, or the marker is
  /// unreadable. The node must fetch the records from its peers; a single node must not open.
  LOST
}
