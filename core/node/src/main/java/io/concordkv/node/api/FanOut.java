package io.concordkv.node.api;

import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.Completion;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes one call per item in parallel, and replies once. A failure does not stop the other calls.
/// All calls and completions run on one loop.
public final class FanOut<T, R> {
  private static final int WIDTH = 32;

  private enum OnFailure {
    IGNORE,
    FAIL_AT_END,
    FAIL_FAST
  }

  private final Iterator<T> items;
  private final BiConsumer<T, ? super Reply<R>> call;
  private final Completion<Map<T, R>> reply;
  private final OnFailure onFailure;
  private final Map<T, R> results = new LinkedHashMap<>();

  /// The error of a failed call, or null.
  private @Nullable ConcordException failure;

  /// The number of calls in progress.
  private int running;

  /// Whether calls are being started, so that an immediate result does not recurse.
  private boolean starting;

  private FanOut(
      Collection<T> items,
      BiConsumer<T, ? super Reply<R>> call,
      OnFailure onFailure,
      Completion<Map<T, R>> reply) {
    this.items = items.iterator();
    this.call = call;
    this.onFailure = onFailure;
    this.reply = reply;
  }

  /// Runs [#WIDTH] calls at a time. After the last one, replies with all results or the last
  /// failure.
  public static <T, R> void all(
      Collection<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    new FanOut<>(items, call, OnFailure.FAIL_AT_END, reply).proceed();
  }

  /// Runs [#WIDTH] calls at a time. After the last one, replies with the results of the calls that
  /// have succeeded.
  public static <T, R> void some(
      Collection<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    new FanOut<>(items, call, OnFailure.IGNORE, reply).proceed();
  }

  /// Starts all calls at once. Runs `done` when all have succeeded, or `failed` at the first
  /// failure.
  public static <T, R> void failFast(
      Collection<T> items,
      BiConsumer<T, Reply<R>> call,
      Runnable done,
      Consumer<ConcordException> failed) {
    new FanOut<T, R>(items, call, OnFailure.FAIL_FAST, Completion.of(_ -> done.run(), failed))
        .proceed();
  }

  private void proceed() {
    starting = true;
    while ((running < WIDTH || onFailure == OnFailure.FAIL_FAST) && items.hasNext()) {
      running++;
      var item = items.next();
      call.accept(
          item,
          Reply.<R>from(
              result -> {
                results.put(item, result);
                ended();
              },
              this::failed));
    }
    starting = false;
    if (running > 0) {
      return;
    }
    if (failure == null || onFailure == OnFailure.IGNORE) {
      reply.done(results);
    } else if (onFailure == OnFailure.FAIL_AT_END) {
      reply.failed(failure);
    }
  }

  private void failed(ConcordException error) {
    boolean first = failure == null;
    failure = error;
    if (first && onFailure == OnFailure.FAIL_FAST) {
      reply.failed(error);
    }
    ended();
  }

  private void ended() {
    running--;
    if (!starting) {
      proceed();
    }
  }
}
