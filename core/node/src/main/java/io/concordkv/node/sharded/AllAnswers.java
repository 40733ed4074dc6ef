package io.concordkv.node.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Reply;
import java.util.Collection;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Joins several requests: it continues after all answers, or fails with the first error.
final class AllAnswers<T> implements Reply<T> {
  private final Runnable done;
  private final Consumer<ConcordException> failed;
  private int missing;

  private AllAnswers(int count, Runnable done, Consumer<ConcordException> failed) {
    missing = count;
    this.done = done;
    this.failed = failed;
  }

  /// Starts a request for each item. On the loop.
  static <I, T> void of(
      Collection<I> items,
      BiConsumer<I, Reply<T>> request,
      Runnable done,
      Consumer<ConcordException> failed) {
    if (items.isEmpty()) {
      done.run();
      return;
    }
    var all = new AllAnswers<T>(items.size(), done, failed);
    items.forEach(item -> request.accept(item, all));
  }

  @Override
  public void done(T answer) {
    if (--missing == 0) {
      done.run();
    }
  }

  @Override
  public void failed(ConcordException error) {
    if (missing > 0) {
      missing = 0;
      failed.accept(error);
    }
  }
}
