package io.concordkv.storage.engine.ingest;

import io.concordkv.base.env.FileSystem;
import java.util.List;

/// An engine that adds prepared tables to its content as whole files. Called on the engine's loop.
public interface IngestingEngine {
  /// Starts the ingestion of files that `TableBuilder` wrote. A worker copies them, and [#take]
  /// ingests them.
  ///
  /// @param paths files with disjoint key ranges, in any order
  Intake intake(FileSystem from, List<String> paths);

  /// Ingests the copied tables above all earlier writes, durably and atomically, like a batch with
  /// this `mark`. Then runs `done` on the loop. No other write is allowed until then. Earlier views
  /// keep their content.
  void take(Intake copied, long mark, Runnable done);
}
