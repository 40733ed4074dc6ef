package io.concordkv.spring.config;

import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.support.FollowedKeys;
import io.concordkv.spring.support.RepeatedTask;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.endpoint.event.RefreshEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/// Refreshes the application when the copy of an import differs from its properties. It compares
/// states, so deletions, compactions, restores and outages need no further care.
final class ImportRefresher implements FollowedKeys {
  private final ConfigurableApplicationContext context;
  private final Map<ImportedPrefix, ImportFollower> followers = new ConcurrentHashMap<>();

  /// Has an element if a copy or the environment has changed since the last comparison.
  private final BlockingQueue<Boolean> changed = new ArrayBlockingQueue<>(1);

  private @Nullable RepeatedTask task;

  ImportRefresher(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /// Spring Cloud ignores refreshes until the application is ready.
  @EventListener
  synchronized void start(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC
        && task == null
        && !origins().isEmpty()) {
      task = new RepeatedTask("refresh of the imports", this::follow);
    }
  }

  /// A refresh can add and remove nested imports.
  @EventListener(EnvironmentChangeEvent.class)
  void wake() {
    var _ = changed.offer(true);
  }

  private void follow() throws InterruptedException {
    var origins = origins();
    followers.forEach((origin, follower) -> {
      if (!origins.contains(origin)) {
        followers.remove(origin);
        follower.close();
      }
    });
    var failures = new ArrayList<RuntimeException>();
    for (var origin : origins) {
      try {
        refreshIfChanged(origin);
      } catch (RuntimeException e) {
        failures.add(new IllegalStateException(origin + ": " + e.getMessage(), e));
      }
    }
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    changed.take();
  }

  private void refreshIfChanged(ImportedPrefix origin) {
    var follower =
        followers.computeIfAbsent(origin, same -> new ImportFollower(origin, this::wake));
    if (differs(follower, origin)) {
      var before = imported(origin);
      context.publishEvent(new RefreshEvent(this, origin.prefix, "changed keys in " + origin));
      if (imported(origin).equals(before) && differs(follower, origin)) {
        throw new IllegalStateException("the application has not read the new keys");
      }
    }
  }

  /// An import that a refresh has just removed does not differ.
  private boolean differs(ImportFollower follower, ImportedPrefix origin) {
    return origins().contains(origin)
        && follower
            .pairs()
            .filter(pairs -> !Optional.of(pairs).equals(imported(origin)))
            .isPresent();
  }

  private List<ImportedPrefix> origins() {
    return List.copyOf(ImportRound.of(context.getEnvironment()).reads.keySet());
  }

  /// Returns the keys of the last round, or nothing if it could not read them.
  private Optional<List<KeyValue>> imported(ImportedPrefix origin) {
    return ImportRound.of(context.getEnvironment()).reads.getOrDefault(origin, Optional.empty());
  }

  @Override
  public Map<String, RuntimeException> staleCopies() {
    var stale = new TreeMap<String, RuntimeException>();
    followers.forEach((origin, follower) ->
        follower.staleness().ifPresent(reason -> stale.put(origin.toString(), reason)));
    return stale;
  }

  @EventListener
  synchronized void stop(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context) && task != null) {
      task.close();
      followers.values().forEach(ImportFollower::close);
    }
  }
}
