package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import io.concordkv.embedded.store.ViewPublisher;
import io.concordkv.storage.engine.View;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/// The views that readers of a store use, and the number of transactions that may still commit.
public final class SharedViews implements ViewPublisher {
  public final SharedView.Latest latest;

  /// The number of open transactions that read an older view.
  public final AtomicInteger openTransactions = new AtomicInteger();

  private final LoopCalls calls;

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
    latest.replace(new SharedView(view, sequence, calls, closed));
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
