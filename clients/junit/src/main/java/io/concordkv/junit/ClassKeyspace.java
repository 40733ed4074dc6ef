package io.concordkv.junit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The keyspace of a test class and its nested classes, which is created at its first use. Spring
/// knows only the class of a test, so the keyspaces of the running classes are global.
final class ClassKeyspace implements AutoCloseable {
  private static final Map<Class<?>, ClassKeyspace> RUNNING = new ConcurrentHashMap<>();

  private final Supplier<TemporaryServer.OwnKeyspace> create;
  private final Set<Class<?>> springTests = ConcurrentHashMap.newKeySet();

  // The fields below are guarded by this.
  private final Deque<AutoCloseable> users = new ArrayDeque<>();
  private TemporaryServer.@Nullable OwnKeyspace keyspace;

  ClassKeyspace(Supplier<TemporaryServer.OwnKeyspace> create) {
    this.create = create;
  }

  /// Returns null unless the class runs as a [ConcordTest].
  static @Nullable ClassKeyspace of(Class<?> testClass) {
    return RUNNING.get(testClass);
  }

  void assignTo(Class<?> testClass) {
    RUNNING.put(testClass, this);
  }

  void markSpringTest(Class<?> testClass) {
    springTests.add(testClass);
  }

  boolean isSpringTest(Class<?> testClass) {
    return springTests.contains(testClass);
  }

  synchronized TemporaryServer.OwnKeyspace get() {
    if (keyspace == null) {
      keyspace = create.get();
      users.push(keyspace);
    }
    return keyspace;
  }

  /// Closes `user` before the keyspace is dropped.
  synchronized void addUser(AutoCloseable user) {
    users.push(user);
  }

  private synchronized @Nullable AutoCloseable lastUser() {
    return users.poll();
  }

  @Override
  public void close() throws Exception {
    RUNNING.values().removeIf(this::equals);
    for (var user = lastUser(); user != null; user = lastUser()) {
      user.close();
    }
  }
}
