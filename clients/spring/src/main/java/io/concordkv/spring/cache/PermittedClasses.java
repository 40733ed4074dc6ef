package io.concordkv.spring.cache;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// The classes that a tree may name.
sealed interface PermittedClasses {
  /// Returns the name of a class, or refuses it.
  ///
  /// @param declared the data classes in the types of the fields around the object
  String name(Class<?> type, Set<Class<?>> declared);

  /// Returns the class of a name, or refuses it. It runs no code of the class.
  Class<?> load(String name, Set<Class<?>> declared);

  /// For keys, whose trees never come from outside: each class that was written before.
  final class Seen implements PermittedClasses {
    private final Map<String, Class<?>> classes = new HashMap<>();

    @Override
    public String name(Class<?> type, Set<Class<?>> declared) {
      classes.put(type.getName(), type);
      return type.getName();
    }

    @Override
    public Class<?> load(String name, Set<Class<?>> declared) {
      return Objects.requireNonNull(classes.get(name));
    }
  }

  /// For values, whose classes each writer of the keyspace can choose: plain classes of the JDK,
  /// those of trusted packages, and the data classes that their fields declare.
  record Trusted(List<String> packages, ClassLoader loader) implements PermittedClasses {
    private static final Pattern PLAIN =
        Pattern.compile(
            "\\[+[ZBCSIJFD]|java\\.(lang\\.(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double)"
                + "|(time|math)\\.\\w+|net\\.URI|sql\\.(Date|Time|Timestamp)"
                + "|util\\.(UUID|Date|Locale|Currency|Optional(Int|Long|Double)))");
    private static final Pattern ARRAY = Pattern.compile("\\[+L(.+);");

    /// No code runs for an array, and each element is checked.
    private static final Set<String> ELEMENTS =
        Set.of("java.lang.Object", "java.util.List", "java.util.Set", "java.util.Map");

    @Override
    public String name(Class<?> type, Set<Class<?>> declared) {
      require(type.getName(), declared);
      return type.getName();
    }

    @Override
    public Class<?> load(String name, Set<Class<?>> declared) {
      require(name, declared);
      try {
        return Class.forName(name, false, loader);
      } catch (ClassNotFoundException | LinkageError e) {
        throw new IllegalArgumentException("the class " + name + " is missing", e);
      }
    }

    private void require(String name, Set<Class<?>> declared) {
      var array = ARRAY.matcher(name);
      boolean isArray = array.matches();
      var element = isArray ? array.group(1) : name;
      if (!(isArray && ELEMENTS.contains(element))
          && !PLAIN.matcher(element).matches()
          && packages.stream().noneMatch(each -> element.startsWith(each + "."))
          && declared.stream().noneMatch(each -> each.getName().equals(element))) {
        throw new IllegalArgumentException(
            element + " is not a plain JDK class, and not in concord.cache.trusted-packages");
      }
    }
  }
}
