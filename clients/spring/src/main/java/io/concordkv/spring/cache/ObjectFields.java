package io.concordkv.spring.cache;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;

/// The fields of a class outside the JDK, with the inherited ones.
///
/// @param byName a hidden field has `super.` before its name
/// @param types the data classes in the type of each field, also those of its type arguments
/// @param base the nearest superclass of the JDK, whose fields cannot be read
record ObjectFields(Map<String, Field> byName, Map<Field, Set<Class<?>>> types, Class<?> base) {
  private static final ClassValue<ObjectFields> KNOWN =
      new ClassValue<>() {
        @Override
        protected ObjectFields computeValue(Class<?> type) {
          return inspect(type);
        }
      };

  static ObjectFields of(Class<?> type) {
    return KNOWN.get(type);
  }

  static boolean isOfJdk(Class<?> type) {
    var loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static ObjectFields inspect(Class<?> type) {
    if (type.isHidden()) {
      throw new IllegalArgumentException("a lambda has no state that can be stored");
    }
    var fields = new TreeMap<String, Field>();
    var level = type;
    for (; !isOfJdk(level); level = level.getSuperclass()) {
      for (var field : level.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          field.setAccessible(true);
          var name = field.getName();
          while (fields.putIfAbsent(name, field) != null) {
            name = "super." + name;
          }
        }
      }
    }
    var types = new HashMap<Field, Set<Class<?>>>();
    for (var field : fields.values()) {
      var named = new HashSet<Class<?>>();
      addClasses(ResolvableType.forField(field, type), named, new HashSet<>());
      named.removeIf(each -> !isData(each));
      types.put(field, named);
    }
    return new ObjectFields(Collections.unmodifiableMap(fields), types, level);
  }

  /// Whether the fields are the whole state.
  boolean isComplete() {
    return base == Object.class
        || base == Record.class
        || base == Number.class
        || base.getName().matches("java\\.util\\.Abstract[A-Za-z]+");
  }

  /// Returns `outer` with the data classes in the type of a field.
  Set<Class<?>> declared(Set<Class<?>> outer, Field field) {
    var own = types.getOrDefault(field, Set.of());
    if (outer.containsAll(own)) {
      return outer;
    }
    var all = new HashSet<>(outer);
    all.addAll(own);
    return all;
  }

  /// Only a trusted class is created without a constructor.
  private static boolean isData(Class<?> type) {
    return type.isEnum()
        || type == URL.class
        || (!isOfJdk(type)
            && Modifier.isFinal(type.getModifiers())
            && (type.isRecord()
                || Stream.of(type.getDeclaredConstructors())
                    .anyMatch(each -> each.getParameterCount() == 0)));
  }

  private static void addClasses(ResolvableType type, Set<Class<?>> all, Set<Object> visited) {
    if (type.isArray()) {
      addClasses(type.getComponentType(), all, visited);
    } else if (visited.add(type.getType())) {
      all.add(type.toClass());
      for (var argument : type.getGenerics()) {
        addClasses(argument, all, visited);
      }
    }
  }
}
