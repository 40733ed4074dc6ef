package io.concordkv.spring.config;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.endpoint.event.RefreshEventListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/// Follows the imports while the application runs.

@AutoConfiguration(afterName = "org.springframework.cloud.autoconfigure.RefreshAutoConfiguration")
@ConditionalOnClass(RefreshEventListener.class)
@ConditionalOnBean(RefreshEventListener.class)
public final class ConcordRefreshAutoConfiguration {
  /// It must know the sources before the first refresh.
  @Bean
  @Lazy(false)
  RefreshedSources concordRefreshedSources(ConfigurableApplicationContext context) {
    return new RefreshedSources(context);
  }

  @Bean
  @ConditionalOnBooleanProperty(name = "concord.refresh.enabled", matchIfMissing = true)
  ImportRefresher concordImportRefresher(ConfigurableApplicationContext context) {
    return new ImportRefresher(context);
  }
}
