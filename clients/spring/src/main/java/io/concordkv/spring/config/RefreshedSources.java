package io.concordkv.spring.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/// Completes a refresh, which only adds and replaces sources: removes the documents that have
/// ended, and moves those whose precedence has changed. It runs before the listeners that bind
/// beans again.
final class RefreshedSources implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
  private final ConfigurableApplicationContext context;
  private final MutablePropertySources sources;

  /// The prefix of each imported source that the application has, by the name of the source.
  private final Map<String, ImportedPrefix> origins = new HashMap<>();

  /// The round of the last event.
  private ImportRound handled;

  /// The locations that imported documents named in the last complete round.
  private List<ConfigDataLocation> nested;

  RefreshedSources(ConfigurableApplicationContext context) {
    this.context = context;
    sources = context.getEnvironment().getPropertySources();
    handled = ImportRound.of(context.getEnvironment());
    origins.putAll(handled.origins);
    nested = nestedLocations(handled);
  }

  @Override
  public void onApplicationEvent(EnvironmentChangeEvent event) {
    var changed = complete();
    if (!changed.isEmpty()) {
      context.publishEvent(new EnvironmentChangeEvent(context, changed));
    }
  }

  /// Returns the names of the properties in the removed and moved sources.
  @SuppressWarnings("ReferenceEquality") // The equals of a source compares only names.
  private synchronized Set<String> complete() {
    var round = ImportRound.of(context.getEnvironment());
    var changed = new HashSet<String>();
    if (round == handled) {
      return changed;
    }
    handled = round;
    origins.putAll(round.origins);
    // An import that could not be read keeps its documents, and these may still name others.
    if (!round.reads.isEmpty() && round.reads.values().stream().allMatch(Optional::isPresent)) {
      removeEnded(round, changed);
      restoreOrder(round, changed);
    }
    return changed;
  }

  private void removeEnded(ImportRound round, Set<String> changed) {
    var before = nested;
    nested = nestedLocations(round);
    for (var source : sources) {
      var name = source.getName();
      var origin = origins.get(name);
      // A refresh lacks the properties of a test, and thus their imports.
      boolean mayEnd =
          origin == null
              ? isFile(source) && !nested.containsAll(before)
              : origin.fromDocument || round.reads.containsKey(origin);
      if (mayEnd && !round.environment.getPropertySources().contains(name)) {
        sources.remove(name);
        origins.remove(name);
        addNames(source, changed);
      }
    }
  }

  private void restoreOrder(ImportRound round, Set<String> changed) {
    PropertySource<?> above = round;
    for (var source : round.environment.getPropertySources()) {
      if (origins.containsKey(source.getName()) || isFile(source)) {
        if (sources.precedenceOf(source) < sources.precedenceOf(above)) {
          sources.addAfter(above.getName(), source);
          addNames(source, changed);
        }
        above = source;
      }
    }
  }

  private static void addNames(PropertySource<?> source, Set<String> names) {
    if (source instanceof EnumerablePropertySource<?> enumerable) {
      names.addAll(List.of(enumerable.getPropertyNames()));
    }
  }

  private static List<ConfigDataLocation> nestedLocations(ImportRound round) {
    return WrittenImports.in(
        round.environment.getPropertySources().stream()
            .filter(source -> round.origins.containsKey(source.getName()))
            .toList());
  }

  /// Spring Boot gives these names to the files and folders that it imports.
  private static boolean isFile(PropertySource<?> source) {
    return source.getName().matches("Config (resource|tree) '.*");
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
