package io.concordkv.spring.support;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;
import org.springframework.util.PropertyPlaceholderHelper;

/// Checks the properties that select a cluster, a keyspace or keys. Spring binds an empty value and
/// an unresolved placeholder without an error, and either would select other data.
public final class SelectingProperties {
  public static final List<String> CONNECTION = List.of("concord.endpoints", "concord.keyspace");

  private static final PropertyPlaceholderHelper PLACEHOLDERS =
      new PropertyPlaceholderHelper("${", "}", ":", '\\', true);

  private SelectingProperties() {}

  /// A text with its placeholders resolved, and the names of those that were set but empty.
  public record Resolution(String text, List<String> emptyPlaceholders) {
    public void refuseEmptyPlaceholders(String subject) {
      if (!emptyPlaceholders.isEmpty()) {
        throw new IllegalArgumentException(
            "%s uses %s, which is empty. Give it a value"
                .formatted(subject, emptyPlaceholders.get(0)));
      }
    }
  }

  public static Resolution resolve(String written, Function<String, @Nullable String> values) {
    var empty = new ArrayList<String>();
    var text =
        PLACEHOLDERS.replacePlaceholders(
            written,
            name -> {
              var value = values.apply(name);
              if (value != null && value.isBlank()) {
                empty.add(name);
              }
              return value;
            });
    return new Resolution(text, empty);
  }

  /// Whether a `@ConcordTest` replaces the configured cluster.
  public static boolean isTest(Binder binder) {
    return binder.bind("concord.test.endpoint", String.class).isBound();
  }

  public static void checkConnection(Environment environment) {
    if (!isTest(Binder.get(environment))) {
      CONNECTION.forEach(name -> check(environment, name));
    }
  }

  /// Accepts a property that is absent, or whose value and placeholders all have a text.
  ///
  /// @throws IllegalArgumentException for any other
  public static void check(Environment environment, String name) {
    var unresolved = new Binder(ConfigurationPropertySources.get(environment));
    // A list has no value under its own name.
    var written =
        unresolved
            .bind(name + "[0]", String.class)
            .map(first -> String.join(",", unresolved.bind(name, String[].class).get()))
            .orElseGet(() -> unresolved.bind(name, String.class).orElse(null));
    if (written == null) {
      return;
    }
    var resolution = resolve(written, placeholder -> valueOf(environment, placeholder));
    resolution.refuseEmptyPlaceholders(name);
    KeyNames.requireResolved(name, resolution.text());
    if (resolution.text().isBlank()) {
      throw new IllegalArgumentException(name + " is empty. Give it a value, or remove it");
    }
  }

  /// `getProperty` would throw for a value with an unresolved placeholder.
  private static @Nullable String valueOf(Environment environment, String name) {
    return environment.containsProperty(name)
        ? environment.resolvePlaceholders("${" + name + "}")
        : null;
  }
}
