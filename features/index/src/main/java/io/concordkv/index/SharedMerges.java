package io.concordkv.index;

import io.concordkv.base.CorruptionError;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.MergeScheduler;
import org.apache.lucene.index.MergeTrigger;

/// Runs small merges at once, and large ones on a thread that all indexes share. So a large merge
/// neither delays queries nor lets small segments pile up.
final class SharedMerges extends MergeScheduler {
  private static final long SMALL_BYTES = 1 << 20;

  private final Executor large;

  SharedMerges(Executor large) {
    this.large = large;
  }

  @Override
  public void merge(MergeSource source, MergeTrigger trigger) throws IOException {
    for (var next = source.getNextMerge(); next != null; next = source.getNextMerge()) {
      var merge = next;
      if (merge.totalBytesSize() <= SMALL_BYTES) {
        source.merge(merge);
      } else {
        large.execute(() -> mergeLarge(source, merge));
      }
    }
  }

  private void mergeLarge(MergeSource source, MergePolicy.OneMerge merge) {
    try {
      source.merge(merge);
      merge(source, MergeTrigger.MERGE_FINISHED);
    } catch (IOException | RuntimeException | CorruptionError _) {
      // The writer keeps the cause, and throws it at its next use.
    }
  }

  @Override
  public void close() {}
}
