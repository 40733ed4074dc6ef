package io.concordkv.spring.config;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.endpoint.event.RefreshEventListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/// Follows the imports while the application runs.

@AutoConfiguration(afterName = "org.springframework.cloud.autoconfigure.RefreshAutoConfiguration")
@ConditionalOnClass(RefreshEventListener.class)
@ConditionalOnBean(RefreshEventListener.class)
@ConditionalOnBooleanProperty(name = "concord.refresh.enabled", matchIfMissing = true)
public final class ConcordRefreshAutoConfiguration {
  private final ConfigurableApplicationContext context;
  private final Map<ImportedPrefix, ImportFollower> followers = new ConcurrentHashMap<>();

  ConcordRefreshAutoConfiguration(ConfigurableApplicationContext context) {
    this.context = context;
  }

  @Bean
  AbandonedImports concordAbandonedImports() {
    return new AbandonedImports(context);
  }

  /// Spring Cloud ignores refreshes until the application is ready.
  @EventListener
  void start(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
      for (var source : context.getEnvironment().getPropertySources()) {
        if (source instanceof ImportedProperties imported) {
          followers.computeIfAbsent(imported.origin, origin -> new ImportFollower(context, origin));
        }
      }
    }
  }

  @EventListener
  void stop(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      followers.values().forEach(ImportFollower::close);
    }
  }
}
