package io.concordkv.storage.engine.lsm;

import io.concordkv.storage.engine.lsm.compaction.GarbageSurvey;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Finds the garbage of a deterministic engine. Such an engine merges only at flush points, so its
/// owner passes the plan to [LsmEngine#rotateMemtable(ReclaimPlan)] of all replicas. On the loop.
public final class LsmGarbage {
  private final LsmEngine engine;
  private final TreeMap<Long, GarbageSurvey.Estimate> estimates = new TreeMap<>();

  public LsmGarbage(LsmEngine engine) {
    this.engine = engine;
  }

  /// Passes the merges that are due to `then`, now or later. One survey runs at a time. It reads
  /// only for tables with tombstones that the previous one has not seen, and for memtables with
  /// tombstones.
  public void survey(GarbageSurvey.Threshold threshold, Consumer<GarbageSurvey.Finding> then) {
    var levels = engine.levels();
    var survey =
        new GarbageSurvey(levels, engine.memtables.all(), engine.options, threshold, estimates);
    if (survey.isComplete()) {
      then.accept(survey.step().orElseThrow());
      return;
    }
    var held = levels.retain();
    engine.live.runSteps(
        () -> engine.store.isClosed() ? Optional.of(GarbageSurvey.Finding.NOTHING) : survey.step(),
        finding -> {
          engine.live.release(held);
          then.accept(finding);
        });
  }

  /// Whether a worker has yet to delete replaced files.
  public boolean isDeleting() {
    return engine.live.deletingBytes() > 0;
  }

  /// The size of all writes since the engine was opened.
  public long writtenBytes() {
    return engine.throttle.writtenBytes();
  }

  /// The sum of all decreases of the files since the engine was opened.
  public long freedBytes() {
    return engine.live.freedBytes();
  }

  /// The size of the files that merges replace at the next flush point. Both are on the disk till
  /// then.
  public long replacedBytes() {
    return engine.compactions.intervalBytes();
  }
}
