package io.concordkv.spring.config;

import java.util.Map;
import org.springframework.boot.bootstrap.BootstrapContext;
import org.springframework.boot.bootstrap.BootstrapRegistry.InstanceSupplier;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ResourceLoader;

/// The configuration of an application without its `concord:` imports.
///
/// Imported documents can define profiles, so they are read before Spring Boot activates any. But
/// the connection can depend on a profile, or on a file that Boot loads later. Therefore Boot first
/// loads all other locations into a copy of the environment.
final class LocalConfiguration {
  private LocalConfiguration() {}

  /// Whether Boot is filling the copy, in which the imports must be empty.
  static boolean isLoading(BootstrapContext bootstrap) {
    return bootstrap.isRegistered(LocalConfiguration.class);
  }

  static ConfigurableEnvironment load(ImportRound round, ResourceLoader files) {
    var copy = new AbstractEnvironment() {};
    var sources = copy.getPropertySources();
    round.environment.getPropertySources().stream()
        .filter(
            source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
        .forEach(sources::addLast);
    copy.setActiveProfiles(round.environment.getActiveProfiles());
    copy.setDefaultProfiles(round.environment.getDefaultProfiles());
    // The name of a location can come from an imported document.
    sources.addFirst(
        new MapPropertySource("lenient", Map.of("spring.config.on-not-found", "ignore")));
    var bootstrap = new DefaultBootstrapContext();
    bootstrap.register(LocalConfiguration.class, InstanceSupplier.of(new LocalConfiguration()));
    ConfigDataEnvironmentPostProcessor.applyTo(copy, files, bootstrap, round.additionalProfiles);
    ConfigurationPropertySources.attach(copy);
    return copy;
  }
}
