package io.concordkv.edge.health;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Runs expensive work that anybody can ask for, once at a time for each name. Requests that arrive
/// during a run share the next one, so no result is older than its request. Any thread may call it.
public final class SharedRuns<T> {
  private static final int MAX_WAITING = 1024;
  private static final int MAX_NAMES = 32;

  private final BiConsumer<String, Consumer<T>> work;
  private final T overload;

  /// For each running name, the requests for its next run. Guarded by this.
  private final Map<String, List<Consumer<T>>> waiting = new HashMap<>();

  /// @param overload the result for requests beyond the limits
  public SharedRuns(BiConsumer<String, Consumer<T>> work, T overload) {
    this.work = work;
    this.overload = overload;
  }

  public void run(String name, Consumer<T> then) {
    boolean first;
    synchronized (this) {
      var next = waiting.get(name);
      if (next != null && next.size() < MAX_WAITING) {
        next.add(then);
        return;
      }
      first = next == null && waiting.size() < MAX_NAMES;
      if (first) {
        waiting.put(name, new ArrayList<>());
      }
    }
    if (first) {
      start(name, List.of(then));
    } else {
      then.accept(overload);
    }
  }

  private void start(String name, List<Consumer<T>> requests) {
    work.accept(
        name,
        result -> {
          var next = next(name);
          if (!next.isEmpty()) {
            start(name, next);
          }
          requests.forEach(request -> request.accept(result));
        });
  }

  private synchronized List<Consumer<T>> next(String name) {
    var next = waiting.remove(name);
    if (next == null || next.isEmpty()) {
      return List.of();
    }
    waiting.put(name, new ArrayList<>());
    return next;
  }
}
