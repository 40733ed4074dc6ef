package io.concordkv.spring.discovery;

import io.concordkv.client.ConcordClient;
import io.concordkv.spring.ConcordAutoConfiguration;
import io.concordkv.spring.support.SelectingProperties;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/// The registration of this instance, and the discovery of others.

@AutoConfiguration(
    after = ConcordAutoConfiguration.class,
    beforeName = {
      "org.springframework.cloud.client.CommonsClientAutoConfiguration",
      "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration"
    })
@ConditionalOnClass(DiscoveryClient.class)
@ConditionalOnBean(ConcordClient.class)
@ConditionalOnBooleanProperty(
    name = {"concord.discovery.enabled", "spring.cloud.discovery.enabled"},
    matchIfMissing = true)
@EnableConfigurationProperties(ConcordDiscoveryProperties.class)
public final class ConcordDiscoveryAutoConfiguration {
  @Bean
  ConcordDiscoveryClient concordDiscoveryClient(
      ConcordClient client, ConcordDiscoveryProperties properties, Environment environment) {
    SelectingProperties.check(environment, "concord.discovery.prefix");
    return new ConcordDiscoveryClient(client, properties.prefix());
  }

  @Bean
  @ConditionalOnMissingBean
  ConcordServiceRegistry concordServiceRegistry(
      ConcordClient client, ConcordDiscoveryProperties properties, Environment environment) {
    SelectingProperties.check(environment, "concord.discovery.prefix");
    return new ConcordServiceRegistry(client, properties.prefix(), properties.ttl());
  }

  @Bean
  @ConditionalOnBooleanProperty(
      name = "spring.cloud.service-registry.auto-registration.enabled",
      matchIfMissing = true)
  OwnRegistration concordOwnRegistration(
      ApplicationContext context,
      ConcordServiceRegistry registry,
      ConcordDiscoveryProperties properties) {
    return new OwnRegistration(context, registry, properties);
  }

  /// Only a call before the first read blocks.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Flux.class)
  static final class WithReactor implements ReactiveDiscoveryClient {
    private final ConcordDiscoveryClient blocking;

    WithReactor(ConcordDiscoveryClient blocking) {
      this.blocking = blocking;
    }

    @Override
    public String description() {
      return blocking.description();
    }

    @Override
    public Flux<ServiceInstance> getInstances(String service) {
      return later(() -> blocking.getInstances(service));
    }

    @Override
    public Flux<String> getServices() {
      return later(blocking::getServices);
    }

    private static <T> Flux<T> later(Supplier<List<T>> items) {
      return Flux.defer(() -> Flux.fromIterable(items.get()))
          .subscribeOn(Schedulers.boundedElastic());
    }
  }
}
