package io.concordkv.storage.engine.ingest;

import io.concordkv.storage.engine.KeyRange;
import java.util.List;

/// Prepared tables that are being ingested into an engine. Workers check and copy them in steps,
/// without any effect on readers; then [IngestingEngine#take] adds all of them atomically. Bad
/// files are found before that, and a crash before that leaves no trace.
public interface Intake {
  /// Checks and copies about one more megabyte. True when all tables are copied durably. Used by
  /// one worker at a time.
  ///
  /// Fails with a [io.concordkv.base.ConcordException] with [io.concordkv.base.ErrorCode#BAD_TABLE]
  /// for an unsuitable file, with a [io.concordkv.base.CorruptionError] for a damaged one, and with
  /// a [io.concordkv.base.env.FileException] for an unreadable one. The ingestion is abandoned
  /// then.
  boolean step();

  /// For each file the range from its first to its last key. Available after the last step.
  List<KeyRange> ranges();

  /// Discards the copies. Not allowed after [IngestingEngine#take].
  void abandon();
}
