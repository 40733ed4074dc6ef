package io.concordkv.spring.config;

import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.BootstrapRegistry.InstanceSupplier;
import org.springframework.boot.bootstrap.BootstrapRegistry.Scope;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/// Starts an [ImportRound] just before Spring Boot loads the configuration files.
final class ImportPreparation implements EnvironmentPostProcessor, Ordered {
  /// The folders that each application has found. The application is the only object that its start
  /// and its refreshes share.
  private static final Map<SpringApplication, Set<String>> FOUND_FOLDERS = new WeakHashMap<>();

  private final ConfigurableBootstrapContext bootstrap;

  ImportPreparation(ConfigurableBootstrapContext bootstrap) {
    this.bootstrap = bootstrap;
  }

  @Override
  public void postProcessEnvironment(
      ConfigurableEnvironment environment, SpringApplication application) {
    Set<String> found;
    synchronized (FOUND_FOLDERS) {
      found = FOUND_FOLDERS.computeIfAbsent(application, first -> ConcurrentHashMap.newKeySet());
    }
    var round = new ImportRound(environment, application.getAdditionalProfiles(), found);
    environment.getPropertySources().addLast(round);
    // Only a prototype can be replaced by the next refresh.
    bootstrap.register(ImportRound.class, InstanceSupplier.of(round).withScope(Scope.PROTOTYPE));
  }

  @Override
  public int getOrder() {
    return ConfigDataEnvironmentPostProcessor.ORDER - 1;
  }
}
