package io.concordkv.runner;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The classes that wait for a worker. Thread-safe.
///
/// Each new JVM loads and compiles the code of its module again. So a worker stays with a module
/// until that is done, and then takes the one with the most classes for each of its workers.
final class ClassQueue {
  private final Map<Path, ArrayDeque<TestClass>> waiting = new LinkedHashMap<>();
  private final Map<Path, Integer> workers = new HashMap<>();

  ClassQueue(List<TestClass> classes) {
    classes.forEach(
        each -> waiting.computeIfAbsent(each.module(), _ -> new ArrayDeque<>()).add(each));
  }

  /// Removes the next class for a worker.
  ///
  /// @param module the module of the worker's previous class; null for its first one
  synchronized Optional<TestClass> next(@Nullable Path module) {
    var same = waiting.get(module);
    if (same != null && !same.isEmpty()) {
      return Optional.of(same.remove());
    }
    var chosen =
        waiting.values().stream()
            .filter(classes -> !classes.isEmpty())
            .max(Comparator.comparingDouble(this::share))
            .map(ArrayDeque::remove);
    chosen.ifPresent(first -> workers.merge(first.module(), 1, Integer::sum));
    return chosen;
  }

  private double share(ArrayDeque<TestClass> classes) {
    return classes.size() / (1.0 + workers.getOrDefault(classes.element().module(), 0));
  }
}
