package io.concordkv.spring.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.StringUtils;

/// The properties below a prefix.
///
/// All keys and profiles are merged into one source. A refresh replaces sources by their names and
/// removes none, so the source of a deleted document would stay.
final class ImportedProperties extends MapPropertySource {
  private static final String ACTIVATION = "spring.config.activate.";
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
    override(singles);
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
      if (root(property).equals(root(ACTIVATION + "on-profile"))) {
        profiles.addAll(List.of(StringUtils.tokenizeToStringArray(value.toString(), ",")));
      } else if (property.startsWith(ACTIVATION)) {
        throw new IllegalArgumentException("only on-profile activates a document, not " + property);
      } else {
        values.put(property, value);
      }
    }
    if (profiles.isEmpty()
        || Profiles.of(profiles.toArray(String[]::new)).matches(origin.profiles::contains)) {
      override(values);
    }
  }

  /// As between two sources, a list replaces a whole list, and spellings of a name are equal.
  private void override(Map<String, Object> values) {
    var roots = values.keySet().stream().map(ImportedProperties::root).collect(Collectors.toSet());
    source.keySet().removeIf(property -> roots.contains(root(property)));
    source.putAll(values);
  }

  private static String root(String property) {
    return property.replaceFirst("\\[\\d+].*", "").replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
  }
}
