package io.concordkv.client.contract;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// The methods of the client's supported API, as `Type.method`. Overloads share a name.
final class PublicCalls {
  private static final Pattern EXPORT = Pattern.compile("exports (\\S+);");
  private static final Set<String> OF_ALL_OBJECTS = Set.of("equals", "hashCode", "toString");

  private PublicCalls() {}

  static SortedSet<String> names() throws IOException, ClassNotFoundException {
    var sources = Path.of(System.getProperty("concord.root"), "clients/java/src/main/java");
    var descriptor = Files.readString(sources.resolve("module-info.java"));
    var names = new TreeSet<String>();
    for (var export : EXPORT.matcher(descriptor).results().toList()) {
      var name = export.group(1);
      for (var type : types(sources.resolve(name.replace('.', '/')))) {
        add(Class.forName(name + "." + type), names);
      }
    }
    return names;
  }

  private static List<String> types(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.matches("\\w+\\.java"))
          .map(file -> file.replace(".java", ""))
          .toList();
    }
  }

  /// Exceptions, enums and records are values.
  private static void add(Class<?> type, Set<String> names) {
    boolean value = Throwable.class.isAssignableFrom(type) || type.isEnum() || type.isRecord();
    if (Modifier.isPublic(type.getModifiers()) && !value) {
      for (var method : type.getDeclaredMethods()) {
        if (Modifier.isPublic(method.getModifiers())
            && !OF_ALL_OBJECTS.contains(method.getName())) {
          names.add(type.getSimpleName() + "." + method.getName());
        }
      }
    }
  }
}
