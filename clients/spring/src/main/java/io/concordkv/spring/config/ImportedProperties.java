package io.concordkv.spring.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.StringUtils;

/// The properties below a prefix.
///
/// All keys and profiles are merged into one source. So a refresh replaces them in one step.
final class ImportedProperties extends MapPropertySource {
  private static final String ACTIVATION = "spring.config.activate.";
  private static final Pattern ON_PROFILE =
      Pattern.compile("(?i)" + Pattern.quote(ACTIVATION) + "on[-_]?profile(\\[\\d+])?");
  private static final Pattern DOCUMENT = Pattern.compile("(?i).*\\.(ya?ml|properties)");

  final ImportedPrefix origin;
  final List<KeyValue> pairs;

  ImportedProperties(String name, ImportedPrefix origin, List<KeyValue> pairs) {
    super(name, new LinkedHashMap<>());
    this.origin = origin;
    this.pairs = pairs;
    addFolder(origin.prefix);
    origin.profiles.forEach(profile -> addFolder(origin.prefix + "@" + profile + "/"));
  }

  static List<ImportedProperties> in(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .filter(ImportedProperties.class::isInstance)
        .map(ImportedProperties.class::cast)
        .toList();
  }

  /// Whether this is the empty substitute for an optional import that could not be read.
  boolean isUnavailable() {
    return !getName().equals(origin.toString());
  }

  private void addFolder(String folder) {
    var singles = new LinkedHashMap<String, Object>();
    for (var pair : pairs) {
      var key = pair.getKey().toStringUtf8();
      if (!key.startsWith(folder) || key.startsWith(folder + "@") || key.endsWith("/")) {
        continue;
      }
      // Editors add a byte order mark, and `echo` a line end.
      var text = pair.getValue().toStringUtf8().replaceFirst("^\\x{FEFF}", "");
      if (DOCUMENT.matcher(key).matches()) {
        addDocuments(key, text);
      } else {
        singles.put(
            key.substring(folder.length()).replace('/', '.'), text.replaceFirst("\\r?\\n\\z", ""));
      }
    }
    PropertyOverrides.apply(singles, source);
  }

  private void addDocuments(String key, String text) {
    try {
      if (StringUtils.endsWithIgnoreCase(key, ".properties")) {
        for (var document : text.split("(?m)^[#!]---\\s*$")) {
          var properties = new Properties();
          properties.load(new StringReader(document));
          addIfActive(new PropertiesPropertySource(key, properties));
        }
      } else {
        new YamlPropertySourceLoader()
            .load(key, new ByteArrayResource(text.getBytes(UTF_8)))
            .forEach(document -> addIfActive((MapPropertySource) document));
      }
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException("correct the key " + key + ": " + e.getMessage(), e);
    }
  }

  private void addIfActive(MapPropertySource document) {
    var values = new LinkedHashMap<String, Object>();
    var profiles = new ArrayList<String>();
    for (var property : document.getPropertyNames()) {
      var value = Objects.requireNonNullElse(document.getProperty(property), "");
      if (ON_PROFILE.matcher(property).matches()) {
        profiles.addAll(List.of(StringUtils.tokenizeToStringArray(value.toString(), ",")));
      } else if (property.startsWith(ACTIVATION)) {
        throw new IllegalArgumentException("only on-profile activates a document, not " + property);
      } else {
        values.put(property, value);
      }
    }
    if (profiles.isEmpty()
        || Profiles.of(profiles.toArray(String[]::new)).matches(origin.profiles::contains)) {
      PropertyOverrides.apply(values, source);
    }
  }
}
