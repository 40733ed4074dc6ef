package io.concordkv.spring.config;

import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/// Removes the sources of imports that no document names any more. A refresh replaces the sources
/// that it loads, and leaves the others. This listener runs before those that bind beans again.
final class AbandonedImports implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
  private static final String IMPORT = "spring.config.import";

  private final ConfigurableApplicationContext context;

  /// The sources after the last refresh. Their `equals` compares only names.
  private final Set<PropertySource<?>> known = Collections.newSetFromMap(new IdentityHashMap<>());

  /// The locations that the imports named at the last removal.
  private List<String> nested;

  AbandonedImports(ConfigurableApplicationContext context) {
    this.context = context;
    context.getEnvironment().getPropertySources().forEach(known::add);
    nested = nestedLocations(imports());
  }

  @Override
  public void onApplicationEvent(EnvironmentChangeEvent event) {
    var removed = removeAbandoned();
    if (!removed.isEmpty()) {
      context.publishEvent(new EnvironmentChangeEvent(context, removed));
    }
  }

  /// Returns the names of the removed properties.
  private synchronized Set<String> removeAbandoned() {
    var sources = context.getEnvironment().getPropertySources();
    var loaded = imports().stream().filter(each -> !known.contains(each)).toList();
    var removed = new HashSet<String>();
    // An import that could not be read may still name the others.
    if (!loaded.isEmpty() && loaded.stream().noneMatch(ImportedProperties::isUnavailable)) {
      var before = nested;
      nested = nestedLocations(loaded);
      for (var source : sources) {
        if (known.contains(source)
            && source instanceof EnumerablePropertySource<?> old
            && (old instanceof ImportedProperties imported
                ? imported.origin.fromDocument
                : isFile(old) && !nested.containsAll(before))) {
          sources.remove(old.getName());
          removed.addAll(List.of(old.getPropertyNames()));
        }
      }
    }
    known.clear();
    sources.forEach(known::add);
    return removed;
  }

  private List<ImportedProperties> imports() {
    return ImportedProperties.in(context.getEnvironment());
  }

  private static List<String> nestedLocations(List<ImportedProperties> imports) {
    return imports.stream()
        .flatMap(each -> each.getSource().entrySet().stream())
        .filter(property -> property.getKey().startsWith(IMPORT))
        .map(property -> property.getValue().toString())
        .toList();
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
