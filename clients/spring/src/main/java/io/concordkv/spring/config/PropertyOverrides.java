package io.concordkv.spring.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/// Merges later properties into earlier ones, so that one source binds as two would:
///
/// - A value replaces that of each spelling of its name. The spellings stay: `getProperty` finds
///   `maxWait` only by this text, and each spelling is a key of its own in a map.
/// - A list or a single value replaces a whole list. A list has the index 0; other numbers in
///   brackets may be the keys of a map.
final class PropertyOverrides {
  private static final Pattern INDEX = Pattern.compile("\\[\\d+]");
  private static final String FIRST = "[0]";

  private PropertyOverrides() {}

  /// Spring's name alone would ignore all letters beyond ASCII.
  private record Name(ConfigurationPropertyName relaxed, String letters) {
    static Name of(String property) {
      return new Name(
          ConfigurationPropertyName.adapt(property, '.'),
          property.replaceAll("[-_.\\[\\]]", "").toLowerCase(Locale.ROOT));
    }
  }

  static void apply(Map<String, Object> later, Map<String, Object> earlier) {
    var values = new HashMap<Name, Object>();
    var laterLists = new HashMap<Name, String>();
    later.forEach((property, value) -> {
      values.put(Name.of(property), value);
      lists(property).forEach(list -> laterLists.put(Name.of(list), list));
    });
    var replaced = new HashSet<Name>();
    earlier.keySet().forEach(each -> lists(each).forEach(list -> replaced.add(Name.of(list))));
    replaced.removeIf(list -> !laterLists.containsKey(list) && !values.containsKey(list));

    for (var property : List.copyOf(earlier.keySet())) {
      var name = Name.of(property);
      var value = values.get(name);
      var list = laterLists.get(name);
      if (value != null) {
        earlier.put(property, value);
      } else if (list != null) {
        // Spring prefers the single value to the elements.
        earlier.compute(property, (same, old) -> joined(list, later));
      } else if (INDEX
          .matcher(property)
          .results()
          .anyMatch(index -> replaced.contains(Name.of(property.substring(0, index.start()))))) {
        earlier.remove(property);
      }
    }
    earlier.putAll(later);
  }

  /// Returns the names of the lists whose first element contains a property.
  private static List<String> lists(String property) {
    var names = new ArrayList<String>();
    for (int at = property.indexOf(FIRST); at >= 0; at = property.indexOf(FIRST, at + 1)) {
      names.add(property.substring(0, at));
    }
    return names;
  }

  /// Returns a list as one value with commas, or null if this would change its elements.
  private static @Nullable String joined(String list, Map<String, Object> properties) {
    long size = properties.keySet().stream().filter(each -> each.startsWith(list + "[")).count();
    var elements = new ArrayList<String>();
    for (int index = 0; index < size; index++) {
      var text = properties.getOrDefault(list + "[" + index + "]", "").toString();
      if (text.isEmpty()
          || text.contains(",")
          || text.contains("${")
          || !text.equals(text.strip())) {
        return null;
      }
      elements.add(text);
    }
    return String.join(",", elements);
  }
}
