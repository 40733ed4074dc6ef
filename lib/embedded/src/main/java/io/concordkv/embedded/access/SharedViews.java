package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import io.concordkv.embedded.store.ViewPublisher;
import io.concordkv.storage.engine.View;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The views that readers of a store use, and the number of transactions that may still commit.
public final class SharedViews implements ViewPublisher {
  private static final int GENERATION_COMMITS = 256;
  private static final int MIN_PRUNE_SIZE = 64;

  public final SharedView.Latest latest;

  /// The number of open transactions that read an older view.
  public final AtomicInteger openTransactions = new AtomicInteger();

  private final LoopCalls calls;

  /// The groups of published views that may have an open one, oldest first.
  private final ArrayDeque<Generation> generations = new ArrayDeque<>();

  /// The views that had readers when they were replaced, oldest first. Some may be closed since.
  private final ArrayDeque<SharedView> replaced = new ArrayDeque<>();

  /// The size of `replaced` at which its closed views are removed.
  private int pruneSize = MIN_PRUNE_SIZE;

  /// The view that was published last.
  private @Nullable SharedView published;

  /// The views of up to [#GENERATION_COMMITS] commits from `sequence` on.
  private record Generation(long sequence, AtomicInteger openViews) {}

  /// @param loop publishes the views
  /// @param closed makes the exception for a reader of a closed store
  public SharedViews(LoopCalls calls, Scheduler loop, Supplier<RuntimeException> closed) {
    this.calls = calls;
    latest =
        new SharedView.Latest(
            () -> {
              Boolean _ = calls.call(loop, answer -> answer.complete(true));
            },
            closed);
  }

  @Override
  public void publish(View view, long sequence, Runnable closed) {
    if (generations.isEmpty() || sequence - generations.getLast().sequence >= GENERATION_COMMITS) {
      generations.removeIf(each -> each.openViews.get() == 0);
      generations.add(new Generation(sequence, new AtomicInteger()));
    }
    var openViews = generations.getLast().openViews;
    openViews.incrementAndGet();
    Runnable counted =
        () -> {
          openViews.decrementAndGet();
          closed.run();
        };
    var before = published;
    published = new SharedView(view, sequence, calls, counted);
    latest.replace(published);
    if (before != null && before.isOpen()) {
      replaced.add(before);
      if (replaced.size() >= pruneSize) {
        prune();
      }
    }
  }

  private void prune() {
    replaced.removeIf(view -> !view.isOpen());
    pruneSize = Math.max(MIN_PRUNE_SIZE, 2 * replaced.size());
  }

  @Override
  public String oldestReader() {
    prune();
    return replaced.isEmpty()
        ? ViewPublisher.super.oldestReader()
        : replaced.getFirst().describeReader();
  }

  @Override
  public long oldestSequence() {
    return generations.getFirst().sequence;
  }

  @Override
  public boolean closeIfUnused() {
    return latest.closeIfUnused();
  }

  @Override
  public boolean hasOpenTransactions() {
    return openTransactions.get() > 0;
  }
}
