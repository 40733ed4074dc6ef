package io.concordkv.spring.cache;

import io.concordkv.client.ConcordClient;
import io.concordkv.spring.ConcordAutoConfiguration;
import io.concordkv.spring.support.SelectingProperties;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/// The caches. They need a switch, since they would replace the local ones of an application.

@AutoConfiguration(
    after = ConcordAutoConfiguration.class,
    beforeName = "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration")
@ConditionalOnBean(ConcordClient.class)
@ConditionalOnBooleanProperty("concord.cache.enabled")
@EnableConfigurationProperties(ConcordCacheAutoConfiguration.CacheProperties.class)
public final class ConcordCacheAutoConfiguration {
  /// @param ttl the life of an entry, or 0 if entries never expire
  /// @param ttls the same for single caches
  /// @param trustedPackages the packages of values, beside that of the application
  @ConfigurationProperties("concord.cache")
  record CacheProperties(
      @DefaultValue("cache/") String prefix,
      @DefaultValue("10m") @DurationUnit(ChronoUnit.SECONDS) Duration ttl,
      @DefaultValue Map<String, String> ttls,
      @DefaultValue List<String> trustedPackages) {}

  @Bean
  @ConditionalOnMissingBean
  CacheManager cacheManager(
      ConcordClient client,
      CacheProperties properties,
      ObjectProvider<ConcordCacheCodec> codecs,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    SelectingProperties.check(environment, "concord.cache.prefix");
    var trusted = new ArrayList<>(properties.trustedPackages());
    if (AutoConfigurationPackages.has(beans)) {
      trusted.addAll(AutoConfigurationPackages.get(beans));
    }
    var loader = Objects.requireNonNull(beans.getBeanClassLoader());
    var codec = codecs.getIfAvailable(() -> new FieldCodec(trusted, loader));
    var caches = new ConcurrentHashMap<String, Cache>();
    properties
        .ttls()
        .keySet()
        .forEach(name ->
            caches.put(
                name, new ConcordCache(client, properties, name, codec, ttl(properties, name))));
    return new CacheManager() {
      @Override
      public Cache getCache(String name) {
        return caches.computeIfAbsent(
            name,
            absent -> new ConcordCache(client, properties, name, codec, ttl(properties, name)));
      }

      @Override
      public Collection<String> getCacheNames() {
        return List.copyOf(caches.keySet());
      }
    };
  }

  /// The name of a cache in a variable arrives in lower case.
  private static Duration ttl(CacheProperties properties, String name) {
    var own = properties.ttls();
    var text = own.getOrDefault(name, own.get(name.toLowerCase(Locale.ROOT)));
    return text == null
        ? properties.ttl()
        : DurationStyle.detectAndParse(text.strip(), ChronoUnit.SECONDS);
  }
}
