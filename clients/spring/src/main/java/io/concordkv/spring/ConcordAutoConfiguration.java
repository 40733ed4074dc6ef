package io.concordkv.spring;

import io.concordkv.client.ConcordClient;
import io.concordkv.spring.support.FollowedKeys;
import io.concordkv.spring.support.RefusedTasks;
import io.concordkv.spring.support.SelectingProperties;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/// The client, with its health and metrics.

@AutoConfiguration
@ConditionalOnBooleanProperty(name = "concord.enabled", matchIfMissing = true)
@EnableConfigurationProperties(ConcordProperties.class)
public final class ConcordAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  ConcordClient concordClient(
      ConcordProperties properties,
      Environment environment,
      ObjectProvider<SslBundles> bundles,
      ObjectProvider<ConcordChannelCustomizer> customizers) {
    SelectingProperties.checkConnection(environment);
    return ClientConnector.of(properties, bundles::getObject, Binder.get(environment))
        .open(customizers.orderedStream().toList());
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnEnabledHealthIndicator("concord")
  static final class WithHealth {
    @Bean
    @ConditionalOnMissingBean(name = "concordHealthIndicator")
    HealthIndicator concordHealthIndicator(
        ConcordClient client,
        ObjectProvider<FollowedKeys> followers,
        ObjectProvider<RefusedTasks> tasks) {
      return new ConcordHealthIndicator(client, followers, tasks);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static final class WithMetrics {
    @Bean
    ClientRequestTimers concordRequestTimers() {
      return new ClientRequestTimers();
    }
  }
}
