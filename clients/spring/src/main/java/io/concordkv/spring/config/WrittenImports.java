package io.concordkv.spring.config;

import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.PropertySource;

/// The locations that property sources name, with their placeholders unresolved.
final class WrittenImports {
  private static final List<String> PROPERTIES =
      List.of(
          "spring.config.import", "spring.config.location", "spring.config.additional-location");

  private WrittenImports() {}

  /// Returns each member of a location group on its own.
  static List<ConfigDataLocation> in(Iterable<PropertySource<?>> sources) {
    var locations = new ArrayList<ConfigDataLocation>();
    for (var source : sources) {
      var properties = ConfigurationPropertySource.from(source);
      if (properties == null) {
        continue;
      }
      for (var name : PROPERTIES) {
        for (var group :
            new Binder(properties).bind(name, String[].class).orElseGet(() -> new String[0])) {
          if (!group.isBlank()) {
            locations.addAll(List.of(ConfigDataLocation.of(group).split()));
          }
        }
      }
    }
    return locations;
  }
}
