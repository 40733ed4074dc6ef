package io.concordkv.node.copy;

import io.concordkv.backup.journal.Completion;
import io.concordkv.base.ConcordException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Makes a call for each of some items, a few at a time. A failure does not stop the other calls.
public final class ParallelCalls<T, R> {
  private static final int WIDTH = 32;

  private final Iterator<T> items;
  private final BiConsumer<T, Completion<R>> call;
  private final Completion<Map<T, R>> reply;
  private final boolean lenient;
  private final Map<T, R> results = new LinkedHashMap<>();
  private @Nullable ConcordException failure;
  private int running;
  private boolean starting;

  private ParallelCalls(
      List<T> items,
      BiConsumer<T, Completion<R>> call,
      boolean lenient,
      Completion<Map<T, R>> reply) {
    this.items = items.iterator();
    this.call = call;
    this.lenient = lenient;
    this.reply = reply;
  }

  /// Replies with all results, or with a failure.
  public static <T, R> void all(
      List<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    new ParallelCalls<>(items, call, false, reply).proceed();
  }

  /// Replies with the results of the calls that succeed.
  public static <T, R> void some(
      List<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    new ParallelCalls<>(items, call, true, reply).proceed();
  }

  private void proceed() {
    starting = true;
    while (running < WIDTH && items.hasNext()) {
      running++;
      var item = items.next();
      call.accept(
          item,
          Completion.of(
              result -> {
                results.put(item, result);
                ended();
              },
              error -> {
                failure = error;
                ended();
              }));
    }
    starting = false;
    if (running == 0 && failure != null && !lenient) {
      reply.failed(failure);
    } else if (running == 0) {
      reply.done(results);
    }
  }

  private void ended() {
    running--;
    if (!starting) {
      proceed();
    }
  }
}
